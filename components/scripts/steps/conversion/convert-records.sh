# The last step of `kubeadm-ha convert`, which prepares a cluster of another installer for adoption. It runs on a control plane node,
# updates the cluster's ConfigMaps, and restarts the pods that read the API's endpoint from them. The parameters are:
# - KEYS_FOLDER: the directory in which the other installer kept the keys; empty if that was /etc/kubernetes/pki already.
# - ENDPOINT: the API's new host:port; empty if the endpoint stays.
# - MOVES_CALICO: `yes` if Calico's ConfigMap must get the endpoint too, or else `no`.
# Uses api/kube.sh (ADMIN_CONF, kube), control-plane/control-plane-servers.sh (move_kube_proxy, set_server_in_map).
# Uses conversion/layout.sh (with_usual_keys), lib/commands.sh (RUN_AGAIN, run_logged, run_or_die), lib/lib.sh (STATE, note, warn).
: "${HOST_NAME:?}" "${KEYS_FOLDER?}" "${ENDPOINT?}" "${MOVES_CALICO:?}"
# shellcheck disable=SC2034 # kube reads it.
ADMIN_CONF=/etc/kubernetes/admin.conf

main() {
  install -d -m 0700 "$STATE"
  if [[ -n $KEYS_FOLDER ]]; then
    edit_config_map kubelet-config kubelet with_usual_keys
    # A repeated `convert` learns KEYS_FOLDER from kubeadm-config. That edit therefore comes last, so that an interruption skips neither.
    edit_config_map kubeadm-config ClusterConfiguration with_usual_keys
  fi
  [[ -n $ENDPOINT ]] || return 0
  # These two calls point the kubeconfigs of cluster-info and of kube-proxy at ENDPOINT. The '{}' adds no annotations.
  set_server_in_map kube-public cluster-info kubeconfig '{}'
  move_kube_proxy
  [[ -z $(kube -n kube-system get daemonset kube-proxy --ignore-not-found -o name) ]] ||
    run_or_die "kube-proxy has not restarted on all nodes" "see \`kubectl -n kube-system get pods -l k8s-app=kube-proxy\`, then $RUN_AGAIN" \
      kube -n kube-system rollout status daemonset/kube-proxy --timeout=30m
  [[ $MOVES_CALICO == no ]] || move_calico
  # sed drops the old controlPlaneEndpoint, if there is one, and inserts the new one before the line `kind:`.
  edit_config_map kubeadm-config ClusterConfiguration sed -e '/^controlPlaneEndpoint:/d' -e "/^kind:/i controlPlaneEndpoint: $ENDPOINT"
}

# move_calico: writes the endpoint into Calico's ConfigMap, and restarts the pods, which only read it when they start. The restart is caused
# by an annotation with the endpoint in the pod template. Unlike `rollout restart`, that restarts nothing when this step runs again.
move_calico() {
  local map=kubernetes-services-endpoint patch users user
  patch=$(jq -nc --arg host "${ENDPOINT%:*}" --arg port "${ENDPOINT##*:}" \
    '{data: {KUBERNETES_SERVICE_HOST: $host, KUBERNETES_SERVICE_PORT: $port}}')
  run_logged kube -n kube-system patch configmap "$map" --type merge -p "$patch"
  # `users` gets KIND/NAME of each DaemonSet and Deployment that takes environment variables from the ConfigMap.
  users=$(kube -n kube-system get daemonsets,deployments -o json | jq -r --arg map "$map" '.items[]
    | select(any(.spec.template.spec | .. | objects | .configMapRef, .configMapKeyRef; .name == $map)) | "\(.kind)/\(.metadata.name)"')
  patch=$(jq -nc --arg endpoint "$ENDPOINT" '{spec: {template: {metadata: {annotations: {"kubeadm-ha/endpoint": $endpoint}}}}}')
  for user in $users; do
    note "restarting $user"
    run_logged kube -n kube-system patch "$user" --type merge -p "$patch"
    if [[ $(kube -n kube-system get "$user" -o 'jsonpath={.spec.updateStrategy.type}') == OnDelete ]]; then
      warn "$user has the strategy OnDelete, so its pods still use the previous address" \
        "delete its pods one at a time, and keep the proxies on localhost until then"
      continue
    fi
    run_or_die "$user does not run with the endpoint $ENDPOINT on all nodes" \
      "keep the proxies on localhost; see \`kubectl -n kube-system describe $user\` and the logs of its pods, then $RUN_AGAIN" \
      kube -n kube-system rollout status "$user" --timeout=10m
  done
}

# edit_config_map NAME KEY FILTER...: replaces the text of one key of a ConfigMap with what the command FILTER makes of it. The API refuses
# the edit if somebody has changed the ConfigMap since it was read.
edit_config_map() {
  local object text
  object=$(kube -n kube-system get configmap "$1" -o json)
  text=$(jq -er --arg key "$2" '.data[$key]' <<<"$object" | "${@:3}")
  object=$(jq --arg key "$2" --rawfile text <(printf '%s\n' "$text") '.data[$key] = $text' <<<"$object")
  run_logged kube replace -f - <<<"$object"
}
