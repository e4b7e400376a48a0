# Declares that the machine of NODE is off, or ends that, for `kubeadm-ha out-of-service`. The step runs on a control plane node. With the
# taint out-of-service, Kubernetes deletes the node's pods without waiting for its kubelet, and detaches their volumes. ACTION is one of
# these:
# - `check` prints the pods that the taint would free, as NAMESPACE/NAME.
# - `begin` sets the taint, and `end` removes it.
# Uses api/kube.sh (kube), api/leases.sh (readiness_of), cluster/stuck-pods.jq (JQ_STUCK_PODS), lib/lib.sh (WITHOUT_LOCK, die).
# Uses lib/ports.sh (is_silent).
: "${HOST_NAME:?}" "${ACTION:?}" "${NODE:?}" "${NODE_ADDRESS:?}"

# A run that waits for one of these pods may be holding this host's lock.
export WITHOUT_LOCK=yes

OUT_OF_SERVICE=node.kubernetes.io/out-of-service

main() {
  local taints
  case $ACTION in
    check)
      refuse_living_node
      kube get pods -A --field-selector "spec.nodeName=$NODE" -o json | jq -r "$JQ_STUCK_PODS"'.items[] | stuck_pod | .name'
      ;;
    begin)
      refuse_living_node
      kube taint node "$NODE" --overwrite "$OUT_OF_SERVICE=nodeshutdown:NoExecute" >/dev/null
      ;;
    end)
      taints=$(kube get node "$NODE" -o 'jsonpath={.spec.taints[*].key}')
      [[ $taints != *"$OUT_OF_SERVICE"* ]] || kube taint node "$NODE" "$OUT_OF_SERVICE-" >/dev/null
      ;;
  esac
}

refuse_living_node() {
  local ready fix="switch the machine off first, or repair it with \`kubeadm-ha repair $NODE\`"
  ready=$(readiness_of "$NODE")
  [[ -n $ready ]] || die "the cluster has no Node $NODE; nothing was changed" "see \`kubectl get nodes\`"
  # 10250 is the kubelet's port. Even a refused connection shows that the machine runs.
  if ping -n -q -c 1 -W 2 "$NODE_ADDRESS" &>/dev/null || ! is_silent "$NODE_ADDRESS" 10250; then
    die "$NODE answers at $NODE_ADDRESS, so its pods may still run; nothing was changed" "$fix"
  fi
  [[ $ready == Unknown ]] || die "Kubernetes has heard from $NODE within the last minute; nothing was changed" \
    "if the machine has only just died, try again in a minute; otherwise $fix"
}
