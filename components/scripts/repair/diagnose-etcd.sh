# The part of the step diagnose for the etcd member on this host. ROLE is `etcd` for an external member, which is a systemd service, and
# `control-plane` for a stacked member, which is a static pod. MEMBERS lists all hosts with a member, and ADDRESS is this host's address.
# Each function examine_* succeeds silently, or reports a fault and fails. `report_cause PART CODE TEXT [ERROR]` prints the report, and
# always fails. service_finding and static_pod_finding look for the cause themselves, and report it in the same way.
# Uses control-plane/static-pods.sh (running_containers), etcd/etcd-release.sh (RELEASES, release_works).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, find_healthy_member, has_data, member_ids, own_membership, serves).
# Uses lib/lib.sh (LIBRARY, LOG), lib/paths.sh (COMPLETE_DATA, ETCD_PKI), lib/ports.sh (tcp_open).
# Uses repair/diagnose-control-plane.sh (static_pod_finding), repair/diagnose-node.sh (certificate_problem).
# Uses repair/findings.sh (best_error_line, pod_log, report_cause, service_finding, service_log, service_state).
# Reads the parameters MEMBERS.

# etcd logs these words if it cannot start with its data. A member whose VM was reset to an older snapshot panics (`tocommit`).
DAMAGED_MEMBER='^panic: |^unexpected fault address|"level":"panic"|wal: |walpb: |snap: |crc mismatch|invalid database|checksum error'
DAMAGED_MEMBER+='|failed to (recover|open|read|find) (v3 backend|database|WAL)|already been bootstrapped|unexpected EOF'

examine_etcd() {
  local error damage has_quorum=yes
  if [[ -z $("$LIBRARY/etcdctl" version 2>>"$LOG") ]]; then
    report_cause etcdctl damaged "$LIBRARY/etcdctl does not work, so etcd cannot be asked"
    return
  fi
  # A member serves if it answers a read. HEALTHY_MEMBER is the address that the functions of etcdctl.sh ask.
  if serves "$ADDRESS"; then
    HEALTHY_MEMBER=$ADDRESS
    if is_reported_corrupt; then report_cause etcd damaged "etcd reports that the data of this member are corrupt (alarm CORRUPT)"; fi
    return
  fi
  # LIBRARY, the directory of kubeadm-ha's programs, has links to an external member's binaries, which are in RELEASES.
  if [[ $ROLE == etcd ]] && ! release_works "$LIBRARY"; then
    report_cause etcd binary "the binary of etcd in $RELEASES is missing or corrupt"
    return
  fi
  # This member does not serve. If another member does, etcd has quorum. The argument is the address to skip.
  ETCD_HOSTS=$MEMBERS find_healthy_member "$ADDRESS" || has_quorum=no
  if [[ $ROLE == etcd ]]; then error=$(service_log etcd | best_error_line); else error=$(pod_log etcd | best_error_line); fi
  damage=$(member_damage "$error" "$has_quorum")
  if [[ -n $damage ]]; then
    report_cause etcd damaged "$damage" "$error"
  elif [[ $has_quorum == no ]] && tcp_open "$ADDRESS" 2380; then
    # The member listens on its peer port, so it runs. It only lacks quorum, which is reported below.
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

# examine_member_certificates: reports an expired certificate of an external etcd, which only Pulumi can issue again. Other problems of the
# certificate are ignored here: the comparison of the host's files with their baseline finds damaged ones.
examine_member_certificates() {
  local problem
  # The arguments are the name for the message, the certificate, and the key.
  problem=$(certificate_problem "$ETCD_PKI/peer.crt" "$ETCD_PKI"/peer.{crt,key})
  [[ $problem != *" has expired" ]] || report_cause certificates expired "$problem"
}

# member_damage ERROR HAS-QUORUM: prints why this member has to join again, or nothing. ERROR is the most telling line of etcd's log.
member_damage() {
  if ! has_data; then
    echo "the etcd member has no data"
  elif [[ $1 =~ $DAMAGED_MEMBER ]] && has_crashed; then
    echo "the data of the etcd member are damaged"
  elif [[ $2 == yes ]] && etcd_members &>/dev/null && [[ $(own_membership "$(member_ids "$ADDRESS")") != voter ]]; then
    # The other members have answered, and their list lacks this host, or has it as a learner.
    echo "this host is no voting member of etcd"
  elif [[ $ROLE == control-plane && ! -f $COMPLETE_DATA ]]; then
    # A stacked member gets the file COMPLETE_DATA in its data directory when it has joined. Data without that file are a fresh start.
    echo "the etcd member has lost its data, and has started with new ones"
  fi
}

# has_crashed: succeeds if the service keeps failing, or the static pod has no running container. Only then does an error prove damage.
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
