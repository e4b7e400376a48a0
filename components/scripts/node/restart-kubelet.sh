# Restarts the kubelet of a node that has joined, and reports a change that the kubelet does not work with. Every step that restarts a
# kubelet uses this file. Containers keep running. Pods that the new kubelet would reject were moved away earlier, by turns/turn.sh.
# Uses lib/baseline.sh (without_baseline), lib/commands.sh (RUN_AGAIN, run_logged), lib/fault.sh (FAULT), lib/files.sh (write_if_changed).
# Uses lib/flush.sh (end_work), lib/lib.sh (LOG, die, note), lib/paths.sh (KUBEADM_PKI, KUBELET_CONF), node/key-files.sh (KUBELET_RESTART).
# Uses node/node-smoke-test.sh (check_restarted_kubelet, remember_pods), turns/turn-record.sh (return_this_node).

# This is how many seconds a restarted kubelet needs to admit its pods again, and to probe them.
SETTLES_SECONDS=10
# The kubelet's kubeconfig and the CAs, as remember_access has found them.
FORMER_KUBECONFIG='' FORMER_CAS=''

# restart_kubelet SECONDS [upgrade]: succeeds if the new kubelet stays up for SECONDS, reports to the API, and has kept its pods. The pods
# are compared with the list that remember_pods has made before the change.
restart_kubelet() {
  start_kubelet restart
  check_restarted_kubelet "$@"
}

# start_kubelet start|restart: starts or restarts the kubelet. It also removes the marker KUBELET_RESTART, which says that the kubelet has
# yet to read its new keys: a kubelet reads them at every start.
start_kubelet() {
  run_logged systemctl "$1" kubelet
  end_work "$KUBELET_RESTART"
}

# fail_despite_rollback WHAT WHY: ends the step of a node that has failed with the change WHAT, and then with its previous settings too.
fail_despite_rollback() {
  die "the node does not work with $1: $2"$'\n'"    nor with its previous settings, which it has back: $FAULT" \
    "see journalctl -u kubelet -u containerd on this host, then $RUN_AGAIN; the next nodes were not changed"
}

# fail_after_rollback WHAT WHY FIX: ends the step of a node that works again without the change WHAT, and so is uncordoned first.
fail_after_rollback() {
  return_this_node
  die "the node does not work with $1: $2" \
    "$3, then $RUN_AGAIN; this node has its previous settings back, and the next ones were not changed"
}

# remember_access: saves the kubelet's kubeconfig and the CAs in variables. Call it before changing those files, so that
# restart_with_new_access can roll them back.
remember_access() {
  FORMER_KUBECONFIG=$(<"$KUBELET_CONF") FORMER_CAS=$(cat "$KUBEADM_PKI/ca.crt" 2>>"$LOG") || true
}

# restart_with_new_access WHAT FIX: restarts the kubelet after a change of its kubeconfig or the CAs. If the kubelet fails, it gets the
# previous files back, and the step ends. In that error, WHAT names the change, and FIX says what to correct.
restart_with_new_access() {
  # The checks after the restart use the kubelet's own credential.
  local ADMIN_CONF=$KUBELET_CONF why
  note "restarting the kubelet with $1"
  remember_pods
  if restart_kubelet "$SETTLES_SECONDS"; then return; fi
  why=$FAULT
  note "$why; rolling back to the previous settings"
  restore_previous_access
  remember_pods
  restart_kubelet "$SETTLES_SECONDS" || fail_despite_rollback "$1" "$why"
  fail_after_rollback "$1" "$why" "$2"
}

restore_previous_access() {
  without_baseline write_if_changed "$KUBELET_CONF" 0600 "$FORMER_KUBECONFIG"
  [[ -z $FORMER_CAS ]] || without_baseline write_if_changed "$KUBEADM_PKI/ca.crt" "$(stat -c %a "$KUBEADM_PKI/ca.crt")" "$FORMER_CAS"
}
