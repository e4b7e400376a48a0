# Sends requests to the API with curl, because starting kubectl takes several times as long as a whole request. That matters where a step
# makes many requests: a node's turn (turns/turn.sh) makes twenty.
# Uses api/kube.sh (ADMIN_CONF, embedded, kube, with_final_errors), lib/lib.sh (PKI), lib/paths.sh (KUBELET_CERTIFICATE, KUBELET_CONF).

# curl_api PATH CURL-OPTION...: sends a request with the kubeconfig that `kube` uses. curl gets the key through a pipe, or from the
# kubelet's file.
curl_api() {
  # The match below finds the server's URL.
  local file=${ADMIN_CONF:-$KUBELET_CONF} text request
  [[ -f $file ]] && text=$(<"$file") && [[ $text =~ \ server:\ ([^[:space:]]+) ]] || return 1
  # The API server would indent its answers for the user agent `curl`.
  request=(curl -q -gsf -A kubeadm-ha --cacert "$PKI/ca.crt" "${@:2}" "${BASH_REMATCH[1]}$1")
  case $text in
    *" client-key: $KUBELET_CERTIFICATE"*) "${request[@]}" --cert "$KUBELET_CERTIFICATE" ;;
    *' client-key-data: '*) "${request[@]}" --cert <(embedded certificate "$file") --key <(embedded key "$file") ;;
    *) return 1 ;;
  esac
}

# quick_request PATH [CURL-OPTION...]: prints a whole answer in JSON, or fails without any output.
quick_request() {
  local answer
  answer=$(curl_api "$@" --compressed --connect-timeout 1 -m 5) && [[ $answer == '{'* ]] && printf '%s\n' "$answer"
}

# api_get PATH: prints an object or a list. If curl fails, kubectl repeats the request, waits for a starting API server, and explains the
# error.
api_get() {
  quick_request "$1" || kube get --raw "$1"
}

# patch_node NODE PATCH: applies a merge patch. If curl fails, kubectl repeats the request, but does not wait for an API server.
patch_node() {
  quick_request "/api/v1/nodes/$1?fieldManager=kubectl-patch" -X PATCH -H 'Content-Type: application/merge-patch+json' --data-raw "$2" >/dev/null ||
    with_final_errors . kube patch node "$1" --type merge -p "$2"
}
