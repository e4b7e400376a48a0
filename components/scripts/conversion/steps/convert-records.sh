# Writes the keys' folder and the endpoint into the cluster's ConfigMaps, when all nodes are converted. It runs on a control plane.
: "${HOST_NAME:?}" "${KEYS_FOLDER?}" "${ENDPOINT?}"
# shellcheck disable=SC2034 # kube reads it.
ADMIN_CONF=/etc/kubernetes/admin.conf

main() {
  install -d -m 0700 "$STATE"
  (use_proxy && install_packages jq) || exit
  if [[ -n $KEYS_FOLDER ]]; then
    edit_config_map kubelet-config kubelet with_usual_keys
    # This one is last, because the next run takes KEYS_FOLDER from it.
    edit_config_map kubeadm-config ClusterConfiguration with_usual_keys
  fi
  [[ -n $ENDPOINT ]] || return 0
  set_server_in_map kube-public cluster-info kubeconfig '{}'
  move_kube_proxy
  [[ -z $(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o name) ]] ||
    run_or_die "kube-proxy has not restarted on all nodes" "see \`kubectl -n kube-system get pods -l k8s-app=kube-proxy\`, then $RUN_AGAIN" \
      kube -n kube-system rollout status daemonset/kube-proxy --timeout=30m
  edit_config_map kubeadm-config ClusterConfiguration sed -e '/^controlPlaneEndpoint:/d' -e "/^kind:/i controlPlaneEndpoint: $ENDPOINT"
}

# edit_config_map NAME KEY FILTER...: the API refuses the edit if somebody else has made one meanwhile.
edit_config_map() {
  local object text
  object=$(kube -n kube-system get configmap "$1" -o json)
  text=$(jq -er --arg key "$2" '.data[$key]' <<<"$object" | "${@:3}")
  object=$(jq --arg key "$2" --rawfile text <(printf '%s\n' "$text") '.data[$key] = $text' <<<"$object")
  run_logged kube replace -f - <<<"$object"
}
