# Answers the questions that `kubeadm-ha plan --live` and `kubeadm-ha upgrade` ask a host before a run (cli/shared/gaps/). Most are about
# the host's "route" to its downloads: whether it can get packages and images through its proxy and mirrors. `apis` is about the cluster.
# The step changes nothing. It is sent with all the functions that it uses, so it also works on a new host.
# QUESTION is one of the following, and ITEMS has a line for each thing that is asked about:
# - `host`: ITEMS are packages. Prints the lines `architecture NAME` and `containerd VERSION`, a line `has NAME` for each image and etcd
#   release on the host, and the result of a simulated installation of the packages.
# - `packages`: ITEMS are names of packages. Prints `NAME VERSION` for each version that apt's sources offer.
# - `http`: ITEMS are `URL CA AUTHORIZATION`, the last two in Base64 or `-`. Prints the number of each line, and the response in Base64.
# - `images`: ITEMS are `IMAGE any` or `IMAGE own`. Prints the images that containerd finds in their registries. An image with `own` is only
#   tried if its registry has the user's own hosts.toml (containerd's configuration of a registry), and not one from kubeadm-ha.
# - `apis`: ITEMS is a version of Kubernetes. Prints the APIs that clients have used and that this version lacks.
# apt's sources are lines `deb …`: either APT_SOURCE for a mirror, whose key is APT_KEY, or SOURCES for the repositories of Kubernetes.
# Uses api/cluster-record.sh (cluster_record), cluster/check-upgrade.sh (removed_apis).
# Uses containerd/containerd-version.sh (containerd_version), containerd/registry-client.sh (ask_registry, proxy_for, proxy_login).
# Uses containerd/registry-files.sh (CERTS_D), lib/lib.sh (WITHOUT_LOCK, die), lib/proxy.sh (use_proxy).
# Uses os/debian-trial.sh (docker_entry_for, download_trial_lists, offered_packages, try_installation).
# Uses os/debian-updates.sh (unfinished_updates), os/debian.sh (is_installed, missing_packages), os/packages.sh (present_containerd).
: "${HOST_NAME:?}" "${QUESTION:?}" "${ITEMS?}" "${PROXY_EXCEPTIONS:?}"
: "${APT_SOURCE:=}" "${APT_KEY:=}" "${SOURCES:=}" "${CONTAINERD_PACKAGE:=}"

export WITHOUT_LOCK=yes
SCRATCH=$(mktemp -d)
trap 'rm -rf "$SCRATCH"' EXIT

main() {
  [[ $QUESTION == apis ]] || use_proxy
  # shellcheck disable=SC2086 # a list of names
  case $QUESTION in
    host) describe_installed && try_packages ;;
    packages) download_lists && offered_packages "$SCRATCH" $ITEMS ;;
    http) for_each_item answer_of ;;
    images) for_each_item found_by_containerd ;;
    apis) used_apis ;;
  esac
}

# download_lists [own]: downloads the package lists of the stack's sources. With `own`, or if the stack has none, the host's are added.
download_lists() {
  local entries=$APT_SOURCE$SOURCES own=${1:-}
  [[ -n $entries ]] || own=own
  download_trial_lists "$SCRATCH" "$entries"$'\n'"$(docker_entry_for "$CONTAINERD_PACKAGE")" "$APT_KEY" "$own"
}

describe_installed() {
  uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/; s/^/architecture /'
  containerd_version | sed 's/^/containerd /'
  {
    timeout 20 ctr -n k8s.io images ls -q || true
    ls /opt/etcd || true
  } 2>/dev/null | sed 's/^/has /'
}

# try_packages: simulates the installation of ITEMS and of containerd, or prints `unchecked REASON`. Nothing is tried if all packages are
# installed and there is no mirror.
try_packages() {
  local runtime=''
  [[ -n $ITEMS ]] || return 0
  [[ -z $CONTAINERD_PACKAGE ]] || runtime=$(present_containerd "$CONTAINERD_PACKAGE")
  # shellcheck disable=SC2086 # lists of names
  if [[ -n $(unfinished_updates) ]]; then
    echo "unchecked an installation is unfinished there"
  elif [[ -z $APT_SOURCE && -n $SOURCES ]] && ! is_installed ca-certificates; then
    echo "unchecked the run first installs ca-certificates there"
  elif [[ -n $APT_SOURCE || -n $(missing_packages $ITEMS $CONTAINERD_PACKAGE) ]]; then
    download_lists own
    # Only a switch to another package of containerd may remove any package.
    try_installation "$SCRATCH" '' $ITEMS $runtime
    [[ $runtime == "$CONTAINERD_PACKAGE" ]] || try_installation "$SCRATCH" 'containerd(\.io)?|runc' "$CONTAINERD_PACKAGE"
  fi
}

# for_each_item FUNCTION: calls the function with the number and the words of each line of ITEMS. Eight calls run at a time, because each
# may wait for a server that does not answer.
for_each_item() {
  local words number=0
  while read -ra words; do
    "$1" "$number" "${words[@]}" >"$SCRATCH/$number" </dev/null &
    number=$((number + 1))
    (($(jobs -pr | wc -l) < 8)) || wait -n || true
  done <<<"$ITEMS"
  wait
  cat "$SCRATCH"/*
}

# answer_of NUMBER URL CA AUTHORIZATION: requests a registry's manifest or token, or the first byte of a package or an archive. It prints
# NUMBER and the response in Base64. curl is only the last resort, because a new host may lack it.
answer_of() {
  local number=$1 url=$2 ca='' authorization='' header answer="openssl is not installed"
  [[ $3 == - ]] || ca=$(base64 -d <<<"$3")
  [[ $4 == - ]] || authorization=$(base64 -d <<<"$4")
  header="Accept: $(printf 'application/vnd.%s+json, ' oci.image.{index,manifest}.v1 docker.distribution.manifest{.list,}.v2)*/*"
  [[ ${url%%\?*} != *.@(deb|tar.gz) ]] || header="Range: bytes=0-0"
  if [[ $url == http://* ]]; then
    answer=$(ask_without_tls "$url" "$header" 2>&1 | head -c 262144 | tr -d '\0\r' || true)
  elif command -v openssl >/dev/null; then
    answer=$(ask_registry "$url" "$ca" "$authorization" "$header")
  fi
  # If there is a proxy and no HTTP response has come, the proxy may be of a kind that only curl can use. No login is sent without TLS.
  if [[ -n ${https_proxy:-}${http_proxy:-} && $'\n'$answer != *$'\nHTTP/1.'* ]]; then
    [[ $url == https://* ]] || authorization=''
    answer=$(ask_with_curl "$url" "$ca" "$header" ${authorization:+"Authorization: $authorization"} 2>&1 |
      head -c 262144 | tr -d '\0\r' || true)
  fi
  printf '%s %s\n' "$number" "$(printf %s "$answer" | base64 -w 0)"
}

# ask_with_curl URL CA HEADER...: prints the answer. Unlike openssl, curl can use a proxy with TLS or SOCKS.
ask_with_curl() {
  local ca=$SCRATCH/.ca-$BASHPID
  command -v curl >/dev/null || { echo "curl is not installed, and the proxy may need it" && return; }
  printf %s "$2" >"$ca"
  # The headers and the URL reach curl as configuration files (-K), so that `ps` shows no login.
  printf 'header = "%s"\n' "${@:3}" |
    curl -qsSig --http1.1 --raw --suppress-connect-headers -m 15 ${2:+--cacert "$ca" --capath /etc/ssl/certs} -K - -K <(printf 'url = "%s"\n' "$1")
}

# ask_without_tls URL HEADER: prints the response to a plain HTTP request. It uses bash's /dev/tcp, because a new host may have no curl.
ask_without_tls() {
  local server=${1#http://} target address proxy login headers=("$2")
  server=${server%%/*}
  target=${1#"http://$server"} address=$server
  [[ $address == *:* ]] || address+=:80
  proxy=$(proxy_for "${address%:*}" "${address##*:}" "${http_proxy:-}")
  if [[ -n $proxy ]]; then
    target=$1 address=$proxy login=$(proxy_login "$http_proxy")
    [[ -z $login ]] || headers+=("Proxy-Authorization: Basic $(printf %s "$login" | base64 -w 0)")
  fi
  # shellcheck disable=SC2016 # the inner shell expands it
  printf '%s\r\n' "GET $target HTTP/1.1" "Host: $server" "User-Agent: kubeadm-ha" "Connection: close" "${headers[@]}" "" |
    timeout 15 bash -c 'exec 3<>"/dev/tcp/$1" && cat >&3 && exec cat <&3' - "${address/://}"
}

# found_by_containerd NUMBER IMAGE any|own: prints the image if containerd can resolve it.
found_by_containerd() {
  [[ $3 == any ]] || has_users_hosts_file "${2%%/*}" || return 0
  if timeout 40 ctr -n k8s.io content fetch-object --hosts-dir "$CERTS_D" "$2" &>/dev/null; then printf '%s\n' "$2"; fi
}

# has_users_hosts_file REGISTRY: succeeds if containerd has a hosts.toml for the registry that kubeadm-ha has not written.
has_users_hosts_file() {
  [[ -n $(grep -sL 'Written by kubeadm-ha' "$CERTS_D"/{"$1","${1/:/_}_"}/hosts.toml || true) ]]
}

# used_apis: answers the question `apis`. `members` is the list of nodes in the cluster's record, a ConfigMap.
used_apis() {
  local members
  members=$(cluster_record members 2>/dev/null || true)
  [[ -n $members ]] || die "not checked: whether clients use APIs that $ITEMS lacks, because the Kubernetes API does not answer" \
    "see \`kubeadm-ha status\`, repair the cluster, then try again"
  removed_apis "$ITEMS" "$members"
}
