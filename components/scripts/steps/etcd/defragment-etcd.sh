# shellcheck disable=SC2034 # shared scripts use what seems unused here
# Frees the unused space in etcd's databases, for `kubeadm-ha etcd defragment`, and prints a line for each result. A member does not answer
# while it is defragmented. So only one member is defragmented at a time, and only while all are healthy.
# etcd raises the alarm NOSPACE when a database reaches its quota, and then refuses writes until the alarm is disarmed.
# cli/commands/etcd/defragment.ts runs this step several times, each time with one ACTION:
#   begin   compacts the history if NOSPACE is raised, and prints `member ID ADDRESS NAME` for each member, in the order of their turns
#   member  defragments the member with MEMBER_ID
#   end     disarms the alarm NOSPACE
# MEMBERS has a line for each host with an etcd member: name address. STACKED is set if the members run on control plane nodes.
# Uses api/kube.sh (api_answers).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, find_healthy_member, hand_over_leadership, host_of, quota_of, require_etcdctl, serves).
# Uses etcd/etcdctl.sh (status_field), lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, as_number, die, note, warn), lib/records.sh (pick).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${MEMBERS:?}" "${ACTION:?}" "${MEMBER_ID:=}" "${STACKED:=}"

RUN_AGAIN="run \`kubeadm-ha etcd defragment\` again"
# find_healthy_member looks among ETCD_HOSTS, and sets HEALTHY_MEMBER to the address of a member that answers reads.
ETCD_HOSTS=$MEMBERS
SEE_MEMBERS="\`kubeadm-ha etcd members\` shows their state; repair etcd, then $RUN_AGAIN"

main() {
  local alarms
  require_etcdctl
  find_healthy_member || die "etcd has no quorum, or no member can be reached" "$SEE_MEMBERS"
  [[ $ACTION == end ]] || require_all_healthy
  alarms=$(current_alarms)
  case $ACTION in
    begin)
      if [[ -n $alarms ]]; then compact_history; fi
      list_members_in_order
      ;;
    member) defragment_in_turn ;;
    end) if [[ -n $alarms ]]; then disarm_if_room; fi ;;
  esac
}

list_members_in_order() {
  local members id peer name
  members=$(leader_last)
  while read -r id peer name; do
    printf 'member %s %s %s\n' "$id" "$(host_of "$peer")" "$name"
  done <<<"$members"
}

# defragment_in_turn: defragments MEMBER_ID, and waits until all members answer reads again.
# With stacked etcd, the API server on the member's node uses only this member, so the load balancer may drop that API server meanwhile.
# The function therefore waits for it too, but only if it was ready before. During NOSPACE it may not be ready at all.
defragment_in_turn() {
  local member name peer client api_server=''
  # etcd_members prints a line for each member. `pick etcd` selects columns of those lines: here the name, the peer URL and the client URL.
  member=$(etcd_members | pick etcd 'name peer client' id="$MEMBER_ID")
  [[ -n $member ]] || die "etcd no longer has the member $MEMBER_ID" "$RUN_AGAIN"
  read -r name peer client <<<"$member"
  if [[ -n $STACKED ]] && api_answers "$(host_of "$peer"):6443" /readyz; then api_server=$(host_of "$peer"):6443; fi
  defragment_member "$MEMBER_ID" "$name" "$(host_of "$client")"
  # After a timeout, require_all_healthy ends the step with the names of the unhealthy members.
  wait_until 120 "etcd's members" every_member_serves || require_all_healthy
  [[ -z $api_server ]] || wait_until 120 "the API server of $name" api_answers "$api_server" /readyz ||
    warn "the API server of $name is not ready again after 120 s" "see \`kubeadm-ha status\`"
}

# every_member_serves: succeeds if all members answer a read, which a learner never does. Sets UNHEALTHY to the names of those that do not.
every_member_serves() {
  local members name peer
  # This value stays if even the list of members cannot be read.
  UNHEALTHY="the member at $HEALTHY_MEMBER"
  members=$(etcd_members 2>>"$LOG") || return 1
  UNHEALTHY=''
  while read -r name peer; do
    # A member that has never started has the name `-`, and is named by its address.
    serves "$(host_of "$peer")" || UNHEALTHY+="${UNHEALTHY:+, }${name/#-/$(host_of "$peer")}"
  done < <(pick etcd 'name peer' <<<"$members")
  [[ -z $UNHEALTHY ]]
}

require_all_healthy() {
  every_member_serves || die "members are only defragmented while all are healthy, and these are not: $UNHEALTHY" "$SEE_MEMBERS"
}

# current_alarms: prints the alarms NOSPACE, and ends the step if there is another alarm, because etcdctl can only disarm all alarms.
current_alarms() {
  local alarms others
  alarms=$(etcdctl_at "$HEALTHY_MEMBER" alarm list 2>>"$LOG") || die "etcd does not list its alarms" "$SEE_MEMBERS"
  others=$(grep -v NOSPACE <<<"$alarms") || true
  [[ -z $others ]] || die "etcd reports ${others//$'\n'/, }" "do what \`kubeadm-ha status\` says about that alarm, then $RUN_AGAIN"
  printf '%s' "$alarms"
}

# own_status ADDRESS FIELD: prints a field of `etcdctl endpoint status`, as the member at this address reports it about itself.
own_status() {
  etcdctl_at "$1" endpoint status -w fields 2>>"$LOG" | status_field "$2"
}

# leader_last: prints `id peer name` for each member, with the leader last, so that the leadership changes only once.
leader_last() {
  local leader members
  # The status has the id in decimal digits, and the list of members has it in hexadecimal ones.
  leader=$(printf %x "$(own_status "$HEALTHY_MEMBER" Leader)")
  members=$(etcd_members)
  pick etcd 'id peer name' id!="$leader" <<<"$members"
  pick etcd 'id peer name' id="$leader" <<<"$members"
}

# compact_history: drops the old revisions of all keys. The API servers do that every five minutes, but not while etcd refuses writes.
compact_history() {
  local revision said
  revision=$(own_status "$HEALTHY_MEMBER" Revision)
  # ETCDCTL_SECONDS limits the process. It is 20 s more than etcdctl's own ten minutes, so that etcdctl can report its timeout.
  # The error "has been compacted" means that nothing was left to do.
  said=$(ETCDCTL_SECONDS=620 etcdctl_at "$HEALTHY_MEMBER" --command-timeout=10m compact --physical "$revision" 2>&1) ||
    [[ $said == *"has been compacted"* ]] || die "etcd does not compact its history: ${said##*$'\n'}" "$SEE_MEMBERS"
  printf 'compacted the history up to revision %s\n' "$revision"
}

# defragment_member ID NAME ADDRESS: defragments the member, and prints its size before and after.
defragment_member() {
  local before said
  before=$(own_status "$3" DBSize | as_number)
  hand_over_leadership "$1" "$3"
  note "defragmenting $2"
  said=$(ETCDCTL_SECONDS=620 etcdctl_at "$3" --command-timeout=10m defrag 2>&1) ||
    die "$2 was not defragmented: ${said##*$'\n'}" "its disk needs room for a copy of the data; see \`kubeadm-ha logs $2 etcd\`, then $RUN_AGAIN"
  printf '%s: %s MiB before, %s MiB now\n' "$2" $((before >> 20)) $(($(own_status "$3" DBSize | as_number) >> 20))
}

# disarm_if_room: disarms the alarm NOSPACE if every member has a tenth of its quota free. With less, the alarm would soon return.
disarm_if_room() {
  local members name client size quota
  members=$(etcd_members | pick etcd 'name client')
  while read -r name client; do
    size=$(own_status "$(host_of "$client")" DBSize | as_number)
    quota=$(quota_of "$(host_of "$client")" | as_number)
    [[ -n $quota ]] || die "$name does not report its quota, so the alarm NOSPACE stays" "$SEE_MEMBERS"
    ((size * 10 <= quota * 9)) || die "$name still uses $((size >> 20)) of its $((quota >> 20)) MiB, so the alarm NOSPACE stays" \
      "delete what fills etcd, or raise its quota (\"No space left\" in kubeadm-ha/docs/operate/etcd.md), then $RUN_AGAIN"
  done <<<"$members"
  etcdctl_at "$HEALTHY_MEMBER" alarm disarm >>"$LOG" 2>&1 || die "etcd does not disarm the alarm NOSPACE" "$SEE_MEMBERS"
  printf 'disarmed the alarm NOSPACE: etcd accepts writes again\n'
}
