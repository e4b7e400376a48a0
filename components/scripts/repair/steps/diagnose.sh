# Finds out why a part of this host does not work, for `kubeadm-ha status` and `kubeadm-ha repair`, and changes nothing. It examines the
# parts from the bottom up, and prints a line `PART CODE TEXT ERROR`, with tabs, for the deepest one that fails (findings.sh). A function
# examine_* prints such a line and fails, or succeeds silently, so `a && b` stops at the first fault. A healthy host has no such line.
# A finding mainly shows the part's own error, and a check only recognizes a cause if its remedy differs. Logs only prove damage if the part
# has crashed, because a slow etcd also logs words such as `data_corruption`.
# With WAIT_SECONDS the parts first get that long to start. MEMBERS lists the hosts with an etcd member, and is empty if this host has none.
# NOW is the caller's time, for examine_clock. CLUSTER_ID is for examine_machine.
# Uses lib/wait.sh (wait_until), repair/binaries.sh (examine_binaries).
# Uses repair/diagnose-control-plane.sh (examine_certificates, examine_static_pods).
# Uses repair/diagnose-etcd.sh (examine_etcd, examine_member_certificates).
# Uses repair/diagnose-host.sh (examine_clock, examine_disks, examine_load_balancer, examine_machine).
# Uses repair/diagnose-node.sh (examine_containerd, examine_kubelet, examine_node, report_empty_dirs), repair/findings.sh (report_cause).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${MEMBERS?}" "${NOW:?}" "${CLUSTER_ID:=}" "${WAIT_SECONDS:=}"

# The step does not take the host's lock, and each request to etcd gets 3 s. A control plane node with a member has a stacked etcd.
export WITHOUT_LOCK=yes ETCDCTL_SECONDS=3 ETCD_TOPOLOGY=${MEMBERS:+stacked}

main() {
  local found
  wait_until "${WAIT_SECONDS:-0}" "the host's parts" has_settled || true
  [[ -z $found ]] || printf '%s\n' "$found"
  # The file REPAIR names the remedies of a repair that was interrupted.
  [[ ! -f $REPAIR ]] || printf 'unfinished\t%s\n' "$(xargs <"$REPAIR")"
  # A kubelet that works again deletes the emptyDir volumes of pods that were evicted meanwhile. The command warns of that with this list.
  if [[ -n $found && $ROLE == @(control-plane|worker) ]]; then report_empty_dirs; fi
}

# has_settled: sets the caller's `found` to a new diagnosis, and succeeds if that is final. Otherwise it pauses, if the caller waits.
has_settled() {
  found=$(diagnose) || true
  if [[ -z $found ]] || is_lasting "$found"; then return 0; fi
  [[ -z $WAIT_SECONDS ]] || sleep 2
  return 1
}

# is_lasting FINDINGS: succeeds if waiting would not change these findings.
is_lasting() {
  if [[ $1 == *$'\t'@(stopped|damaged|binary|credential|certificate|second-manifest|disk-*|clock|pressure|maintenance|expired)$'\t'* ]]; then return 0; fi
  # A healthy etcd elects a leader in seconds.
  [[ $1 == $'etcd\tno-quorum'* ]] && ((SECONDS > 45))
}

diagnose() {
  local found
  examine_disks && examine_machine && examine_binaries || return
  # The load balancer and the services do not depend on each other, so each may have a finding.
  found=$(
    examine_load_balancer
    examine_services
  )
  # A maintenance stops services on purpose, so stopped services do not count then. Other findings do, because the host may have come back
  # damaged from its reboot. Without any, the unfinished maintenance is the finding.
  if [[ -e $IN_MAINTENANCE ]]; then
    found=$(grep -v $'\tstopped\t' <<<"$found") || true
    [[ -n $found ]] || report_cause host maintenance "its maintenance has not ended" || return
  fi
  # A wrong clock only counts if something fails, because the caller's clock may be the wrong one. It then replaces the other findings.
  [[ -z $found ]] || { examine_clock && printf '%s\n' "$found"; }
}

examine_services() {
  case $ROLE in
    worker) examine_containerd && examine_kubelet && examine_node ;;
    etcd) examine_member_certificates && examine_etcd ;;
    control-plane)
      examine_containerd && examine_kubelet && examine_certificates || return
      [[ -z $MEMBERS ]] || examine_etcd || return
      examine_static_pods && examine_node
      ;;
  esac
}
