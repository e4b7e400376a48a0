# Finds out why a part of this host does not work, for `kubeadm-ha status` and `kubeadm-ha repair`, and changes nothing. It examines the
# parts from the bottom up, and prints a finding (findings.sh) for the deepest one that fails. It prints nothing for a healthy host.
# With WAIT_SECONDS it first gives the parts that long to start.
# A finding mainly shows the part's own error, and a check only recognizes a cause if its remedy differs. Logs only prove damage if the part
# has crashed, because a slow etcd also logs words such as `data_corruption`.
# Uses lib/wait.sh (wait_until), repair/binaries.sh (examine_binaries).
# Uses repair/diagnose-control-plane.sh (examine_certificates, examine_static_pods).
# Uses repair/diagnose-etcd.sh (examine_etcd, examine_member_certificates).
# Uses repair/diagnose-host.sh (examine_clock, examine_disks, examine_load_balancer, examine_machine).
# Uses repair/diagnose-node.sh (examine_containerd, examine_kubelet, examine_node, report_empty_dirs), repair/findings.sh (report_cause).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${MEMBERS?}" "${NOW:?}" "${CLUSTER_ID:=}" "${WAIT_SECONDS:=}"

export WITHOUT_LOCK=yes ETCDCTL_SECONDS=3 ETCD_TOPOLOGY=${MEMBERS:+stacked}

main() {
  local found
  wait_until "${WAIT_SECONDS:-0}" "the host's parts" has_settled || true
  [[ -z $found ]] || printf '%s\n' "$found"
  [[ ! -f $REPAIR ]] || printf 'unfinished\t%s\n' "$(xargs <"$REPAIR")"
  if [[ -n $found && $ROLE == @(control-plane|worker) ]]; then report_empty_dirs; fi
}

# has_settled: sets the caller's `found` to a new diagnosis, and fails if waiting may still change it. A missing quorum is final after
# 45 s, because a healthy etcd elects a leader in seconds.
has_settled() {
  found=$(diagnose) || true
  [[ -z $found || $found == *$'\t'@(stopped|damaged|binary|credential|certificate|second-manifest|disk-*|clock|pressure|maintenance|expired)$'\t'* ]] ||
    { [[ $found == $'etcd\tno-quorum'* ]] && ((SECONDS > 45)); } || { [[ -z $WAIT_SECONDS ]] || sleep 2 && false; }
}

diagnose() {
  local found
  examine_disks && examine_machine && examine_binaries || return
  found=$(
    examine_load_balancer
    examine_services
  )
  # A maintenance stops services on purpose. But the host may also have come back damaged from its reboot.
  if [[ -e $IN_MAINTENANCE ]]; then
    found=$(grep -v $'\tstopped\t' <<<"$found") || true
    [[ -n $found ]] || report_cause host maintenance "its maintenance has not ended" || return
  fi
  # A wrong clock only counts as a cause if something fails, because the caller's clock may be the wrong one.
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
