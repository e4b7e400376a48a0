# The part of the step diagnose for the etcd member on this host. ROLE is `etcd` for an external member, which is a systemd service, and
# `control-plane` for a stacked member, which is a static pod.
# Uses control-plane/static-pods.sh (running_containers), etcd/etcd-release.sh (RELEASES, release_works).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, has_data, healthy_member, member_ids, own_membership, serves), lib/lib.sh (LIBRARY, LOG).
# Uses lib/paths.sh (COMPLETE_DATA, ETCD_PKI), lib/ports.sh (tcp_open), repair/diagnose-control-plane.sh (static_pod_finding).
# Uses repair/diagnose-node.sh (certificate_problem).
# Uses repair/findings.sh (best_error_line, pod_log, report_cause, service_finding, service_log, service_state).

# etcd logs these words if it cannot start with its data. A member whose VM was reset to an older snapshot panics (`tocommit`).
DAMAGED_MEMBER='^panic: |^unexpected fault address|"level":"panic"|wal: |walpb: |snap: |crc mismatch|invalid database|checksum error'
DAMAGED_MEMBER+='|failed to (recover|open|read|find) (v3 backend|database|WAL)|already been bootstrapped|unexpected EOF'

# examine_etcd HOSTS: reports why the member does not work.
examine_etcd() {
  local error damage asked
  if [[ -z $("$LIBRARY/etcdctl" version 2>>"$LOG") ]]; then
    report_cause etcdctl damaged "$LIBRARY/etcdctl does not work, so etcd cannot be asked"
    return
  fi
  if serves "$ADDRESS"; then
    if is_reported_corrupt "$ADDRESS"; then
      report_cause etcd damaged "etcd reports that the data of this member are corrupt (alarm CORRUPT)"
    fi
    return
  fi
  # LIBRARY, the directory of kubeadm-ha's programs, has links to an external member's binaries, which are in RELEASES.
  if [[ $ROLE == etcd ]] && ! release_works "$LIBRARY"; then
    report_cause etcd binary "the binary of etcd in $RELEASES is missing or corrupt"
    return
  fi
  # This member does not serve. If another member does, etcd has quorum. Otherwise `asked` stays empty.
  asked=$(healthy_member "$1" "$ADDRESS") || true
  if [[ $ROLE == etcd ]]; then error=$(service_log etcd | best_error_line); else error=$(pod_log etcd | best_error_line); fi
  damage=$(member_damage "$error" "$asked")
  if [[ -n $damage ]]; then
    report_cause etcd damaged "$damage" "$error"
  elif [[ -z $asked ]] && tcp_open "$ADDRESS" 2380; then
    # The member listens on its peer port, so it runs. It only lacks quorum, which is reported below.
    :
  elif [[ $ROLE == etcd ]]; then
    service_finding etcd "does not serve"
  else
    static_pod_finding etcd "$error"
  fi
  # A missing quorum is reported in addition to the member's own fault.
  [[ -n $asked ]] || report_cause etcd no-quorum "no etcd member that this host reaches has quorum"
  return 1
}

# examine_member_certificates: reports an expired certificate of an external etcd, which only Pulumi can issue again. Other problems of the
# certificate are ignored here: the comparison of the host's files with their baseline finds damaged ones.
examine_member_certificates() {
  local problem
  problem=$(certificate_problem "$ETCD_PKI/peer.crt" "$ETCD_PKI"/peer.{crt,key})
  [[ $problem != *" has expired" ]] || report_cause certificates expired "$problem"
}

# member_damage ERROR ASKED: prints why this member has to join again, or nothing. ERROR is the most telling line of etcd's log.
# ASKED is empty if etcd has no quorum.
member_damage() {
  if ! has_data; then
    echo "the etcd member has no data"
  elif [[ $1 =~ $DAMAGED_MEMBER ]] && has_crashed; then
    echo "the data of the etcd member are damaged"
  elif [[ -n $2 ]] && etcd_members "$2" &>/dev/null && [[ $(own_membership "$2" "$(member_ids "$2" "$ADDRESS")") != voter ]]; then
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

# is_reported_corrupt ASKED: succeeds if etcd has the alarm CORRUPT for the member on this host.
is_reported_corrupt() {
  local id
  id=$(member_ids "$1" "$ADDRESS" 2>>"$LOG") && [[ -n $id ]] || return 1
  # An alarm has the id in decimal digits, and the list of members has it in hexadecimal ones.
  [[ $(etcdctl_at "$1" alarm list 2>>"$LOG") =~ memberID:$(printf %u "0x$id")\ +alarm:CORRUPT ]]
}
