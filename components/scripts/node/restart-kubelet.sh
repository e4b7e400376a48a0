# Restarts the kubelet of a node that has joined, and takes the change back if the kubelet does not work with it. Every step that restarts a
# kubelet uses this file. Containers keep running. The pods that the new kubelet would reject have been moved away before (turns/turn.sh).
# Uses lib/commands.sh (run_logged), lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (die, note).
# Uses node/node-smoke-test.sh (check_restarted_kubelet, remember_pods), turns/turn-record.sh (return_this_node).

# After so many seconds, a new kubelet has admitted its pods again and probed them.
SETTLES_SECONDS=10

# restart_kubelet [SECONDS]: succeeds if the new kubelet stays up for so long, reports to the API, and has kept the pods that ran at
# remember_pods. Otherwise FAULT says why.
restart_kubelet() {
  start_kubelet restart
  check_restarted_kubelet "${1:-$SETTLES_SECONDS}"
}

# start_kubelet start|restart: also removes the marker that asks for a restart with new keys, because a kubelet reads its keys at every
# start.
start_kubelet() {
  run_logged systemctl "$1" kubelet
  end_work "$KUBELET_RESTART"
}

# change_kubelet WHAT FIX RESTART UNDO: runs the function RESTART. If that fails, the function UNDO gives the node its previous files back,
# RESTART runs again, and the step ends. WHAT names the change in the message, and FIX says what to correct.
change_kubelet() {
  local restart=$3 undo=$4 why
  remember_pods
  if "$restart"; then return; fi
  why=$FAULT
  note "$why; rolling back to the previous settings"
  "$undo" "$why"
  remember_pods
  "$restart" || die "the node does not work with $1: $why"$'\n'"    nor with its previous settings, which it has back: $FAULT" \
    "see journalctl -u kubelet -u containerd on this host, then $RUN_AGAIN; the next nodes were not changed"
  # The node works again, so it is uncordoned before the step ends.
  return_this_node
  die "the node does not work with $1: $why" "$2, then $RUN_AGAIN; this node has its previous settings back, and the next ones were not changed"
}

# remember_access: keeps the files with which the kubelet reaches the API, for restart_with_new_access.
remember_access() {
  FORMER_KUBECONFIG=$(<"$KUBELET_CONF") FORMER_CAS=$(cat "$KUBEADM_PKI/ca.crt" 2>>"$LOG") || true
}

# restart_with_new_access WHAT FIX: restarts the kubelet after a change of those files. The checks use the kubelet's own credential.
restart_with_new_access() {
  # `kube` takes its kubeconfig from ADMIN_CONF, also in the functions that this one calls.
  local ADMIN_CONF=$KUBELET_CONF
  note "restarting the kubelet with $1"
  change_kubelet "$1" "$2" restart_kubelet restore_previous_access
}

restore_previous_access() {
  # An empty DRAFT keeps these files out of the step's baseline (lib/baseline.sh).
  DRAFT='' write_if_changed "$KUBELET_CONF" 0600 "$FORMER_KUBECONFIG"
  [[ -z $FORMER_CAS ]] || DRAFT='' write_if_changed "$KUBEADM_PKI/ca.crt" "$(stat -c %a "$KUBEADM_PKI/ca.crt")" "$FORMER_CAS"
}
