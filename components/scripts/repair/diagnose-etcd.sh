# The part of the step diagnose for the etcd member on this host, stacked or external. MEMBERS lists all hosts with a member. Each function
# examine_* reports the cause of a fault with report_cause (findings.sh), which always fails, or succeeds silently.
# Uses control-plane/static-pods.sh (running_containers), etcd/etcd-release.sh (release_works).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, find_healthy_member, has_data, member_ids, own_membership, serves).
# Uses lib/ports.sh (tcp_open), repair/diagnose-control-plane.sh (static_pod_finding), repair/diagnose-node.sh (certificate_problem).
# Uses repair/findings.sh (best_error_line, pod_log, report_cause, service_finding, service_log, service_state).

# etcd logs these words for data with which it cannot start. A member that was rolled back to a hypervisor's snapshot panics (`tocommit`).
DAMAGED_MEMBER='^panic: |^unexpected fault address|"level":"panic"|wal: |walpb: |snap: |crc mismatch|invalid database|checksum error'
DAMAGED_MEMBER+='|failed to (recover|open|read|find) (v3 backend|database|WAL)|already been bootstrapped|unexpected EOF'

examine_etcd() {
  local error damage has_quorum=yes
  if [[ -z $("$LIBRARY/etcdctl" version 2>>"$LOG") ]]; then
    report_cause etcdctl damaged "$LIBRARY/etcdctl does not work, so etcd cannot be asked"
    return
  fi
  if serves "$ADDRESS"; then
    HEALTHY_MEMBER=$ADDRESS
    if is_reported_corrupt; then report_cause etcd damaged "etcd reports that the data of this member are corrupt (alarm CORRUPT)"; fi
    return
  fi
  if [[ $ROLE == etcd ]] && ! release_works "$LIBRARY"; then
    report_cause etcd binary "the binary of etcd in $RELEASES is missing or corrupt"
    return
  fi
  # This member does not serve. The other members tell whether etcd has quorum without it.
  ETCD_HOSTS=$MEMBERS find_healthy_member "$ADDRESS" || has_quorum=no
  if [[ $ROLE == etcd ]]; then error=$(service_log etcd | best_error_line); else error=$(pod_log etcd | best_error_line); fi
  damage=$(member_damage "$error" "$has_quorum")
  if [[ -n $damage ]]; then
    report_cause etcd damaged "$damage" "$error"
  elif [[ $has_quorum == no ]] && tcp_open "$ADDRESS" 2380; then
    # The member runs, and only lacks quorum, which is reported below.
    :
  elif [[ $ROLE == etcd ]]; then
    service_finding etcd "does not serve"
  else
    static_pod_finding etcd "$error"
  fi
  # A missing quorum is reported in addition to the member's own fault.
  [[ $has_quorum == yes ]] || report_cause etcd no-quorum "no etcd member that this host reaches has quorum"
  return 1
}

# examine_member_certificates: reports an expired certificate of an external etcd, which only Pulumi can issue again. Damaged certificates
# are found by the comparison with the baseline.
examine_member_certificates() {
  local problem
  problem=$(certificate_problem "$ETCD_PKI/peer.crt" "$ETCD_PKI"/peer.{crt,key})
  [[ $problem != *" has expired" ]] || report_cause certificates expired "$problem"
}

# member_damage ERROR HAS-QUORUM: prints why this member has to join again, or nothing.
member_damage() {
  if ! has_data; then
    echo "the etcd member has no data"
  elif [[ $1 =~ $DAMAGED_MEMBER ]] && has_crashed; then
    echo "the data of the etcd member are damaged"
  elif [[ $2 == yes ]] && etcd_members &>/dev/null && [[ $(own_membership "$(member_ids "$ADDRESS")") != voter ]]; then
    echo "this host is no voting member of etcd"
  elif [[ $ROLE == control-plane && ! -f $COMPLETE_DATA ]]; then
    # COMPLETE_DATA is a file that a stacked member gets beside its data when it has joined.
    echo "the etcd member has lost its data, and has started with new ones"
  fi
}

# has_crashed: succeeds if etcd has crashed. The errors of a member that runs, or that somebody has stopped, prove no damage.
has_crashed() {
  if [[ $ROLE == etcd ]]; then [[ $(service_state etcd) == fails ]]; else [[ -z $(running_containers etcd) ]]; fi
}

# is_reported_corrupt: succeeds if etcd has the alarm CORRUPT for the member on this host.
is_reported_corrupt() {
  local id
  id=$(member_ids "$ADDRESS" 2>>"$LOG") && [[ -n $id ]] || return 1
  # An alarm has the id in decimal digits, and the list of members has it in hexadecimal ones.
  [[ $(etcdctl_at "$HEALTHY_MEMBER" alarm list 2>>"$LOG") =~ memberID:$(printf %u "0x$id")\ +alarm:CORRUPT ]]
}
