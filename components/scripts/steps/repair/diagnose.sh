# Finds out why a part of this host does not work, for `kubeadm-ha status` and `kubeadm-ha repair`, and changes nothing.
# The parts are examined from the bottom up: disks, binaries, containerd, the kubelet, and so on. The first that fails gives a finding: a
# line `PART CODE TEXT ERROR`, with tabs. cli/shared/health/diagnosis.ts explains the codes. A healthy host has no finding.
# A finding mostly just quotes the part's own error. A cause only has a code of its own if it needs another remedy.
# A log only counts as proof of damage if the part has crashed, because a slow etcd also logs words such as `data_corruption`.
# WAIT_SECONDS is the time that the parts get to start. MEMBERS lists the hosts with an etcd member, and is empty if this host has none.
# NOW is the time on the user's machine, for examine_clock. With CLUSTER_ID, examine_machine checks that the host is the stack's.
# Uses etcd/etcdctl.sh (limit_etcdctl), host/maintenance.sh (IN_MAINTENANCE), lib/lib.sh (WITHOUT_LOCK), lib/wait.sh (wait_for_output).
# Uses repair/binaries.sh (examine_binaries), repair/diagnose-control-plane.sh (examine_certificates, examine_static_pods).
# Uses repair/diagnose-etcd.sh (examine_etcd, examine_member_certificates).
# Uses repair/diagnose-host.sh (REPAIR, examine_clock, examine_disks, examine_load_balancer, examine_machine, examine_standing).
# Uses repair/diagnose-node.sh (examine_containerd, examine_kubelet, examine_node, report_empty_dirs), repair/findings.sh (report_cause).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${MEMBERS?}" "${NOW:?}" "${CLUSTER_ID:=}" "${WAIT_SECONDS:=}"

# The step does not take the host's lock. ETCD_TOPOLOGY is `stacked` if this host has an etcd member.
export WITHOUT_LOCK=yes ETCD_TOPOLOGY=${MEMBERS:+stacked}
limit_etcdctl 3

main() {
  local found
  found=$(wait_for_output "${WAIT_SECONDS:-0}" "the host's parts" has_settled) || true
  [[ -z $found ]] || printf '%s\n' "$found"
  # The file REPAIR names the remedies of a repair that was interrupted.
  [[ ! -f $REPAIR ]] || printf 'unfinished\t%s\n' "$(xargs <"$REPAIR")"
  # When a repaired kubelet works again, it deletes the emptyDir volumes of pods that were evicted meanwhile. These volumes are listed, so
  # that `kubeadm-ha repair` can warn of the loss.
  if [[ -n $found && $ROLE == @(control-plane|worker) ]]; then report_empty_dirs; fi
}

# has_settled: diagnoses the host, and prints the findings. It succeeds if there are none, or if waiting would not change them. Otherwise it
# fails, after a pause if WAIT_SECONDS allows another try.
has_settled() {
  local found
  found=$(diagnose) || true
  echo "$found"
  if [[ -z $found ]] || is_lasting "$found"; then return 0; fi
  [[ -z $WAIT_SECONDS ]] || sleep 2
  return 1
}

# is_lasting FINDINGS: succeeds if waiting would not change these findings. The pattern matches a finding's CODE.
is_lasting() {
  if [[ $1 == *$'\t'@(stopped|damaged|binary|credential|certificate|second-manifest|disk-*|clock|pressure|maintenance|expired)$'\t'* ]]; then return 0; fi
  # A healthy etcd elects a leader in seconds, so a lack of quorum is final once this step has run for 45 s.
  [[ $1 == $'etcd\tno-quorum'* ]] && ((SECONDS > 45))
}

diagnose() {
  local found
  examine_disks "$MEMBERS" && examine_machine && examine_binaries && examine_standing "$MEMBERS" || return
  # The load balancer and the services do not depend on each other, so each may have a finding.
  found=$(
    examine_load_balancer
    examine_services
  )
  # IN_MAINTENANCE exists while `kubeadm-ha maintenance` has the host out of service. Stopped services are then intended, and do not count.
  # Other findings do count, because the reboot may have damaged the host. If none is left, the unfinished maintenance is the finding.
  if [[ -e $IN_MAINTENANCE ]]; then
    found=$(grep -v $'\tstopped\t' <<<"$found") || true
    [[ -n $found ]] || report_cause host maintenance "its maintenance has not ended" || return
  fi
  # The clock is only examined if something fails, because the user's clock may be the wrong one. A wrong clock replaces the other findings.
  [[ -z $found ]] || { examine_clock && printf '%s\n' "$found"; }
}

examine_services() {
  case $ROLE in
    worker) examine_containerd && examine_kubelet && examine_node ;;
    etcd) examine_member_certificates && examine_etcd "$MEMBERS" ;;
    control-plane)
      examine_containerd && examine_kubelet && examine_certificates || return
      [[ -z $MEMBERS ]] || examine_etcd "$MEMBERS" || return
      examine_static_pods && examine_node
      ;;
  esac
}
