# Points this node's kubeconfigs at the new endpoint, and restarts the components whose kubeconfig has changed. Containers of pods keep
# running. The components of a control plane get its own API server instead, as newer releases of kubeadm arrange it.
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ROLE:?}" "${ADDRESS:?}" "${ENDPOINT:?}"

main() {
  if uses_endpoint; then return; fi
  note "moving to $ENDPOINT"
  if [[ $ROLE == worker ]]; then move_component kubelet "$ENDPOINT"; else move_control_plane; fi
  if grep -qsx kubelet "$MOVING"; then restart_moved_kubelet; fi
  rm -f "$MOVING"
}

restart_moved_kubelet() {
  local since
  run_logged systemctl restart kubelet
  since=$(date -u +%FT%T.%6NZ)
  # Such a kubelet did not work before either. A restore, the node's update or its join repairs it.
  if kubelet_certificate_expired || { [[ $ROLE == control-plane ]] && ! trusted_api_answers "$ADDRESS:6443"; }; then return; fi
  wait_until 90 "the kubelet to report" has_reported_since "$since" ||
    die "the kubelet does not report to the API at $(server_in /etc/kubernetes/kubelet.conf)" \
      "see journalctl -u kubelet on this host, then $RUN_AGAIN; or set the stack file back. The next nodes have not moved"
}
