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
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, etcdctl_within, healthy_member, host_of, quota_of, require_etcdctl, serves, status_field).
# Uses etcd/release-member.sh (hand_over_leadership), lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, as_number, die, note, warn).
# Uses lib/records.sh (pick), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${MEMBERS:?}" "${ACTION:?}" "${MEMBER_ID:=}" "${STACKED:=}"

RUN_AGAIN="run \`kubeadm-ha etcd defragment\` again"
SEE_MEMBERS="\`kubeadm-ha etcd members\` shows their state; repair etcd, then $RUN_AGAIN"

main() {
  local asked alarms
  require_etcdctl
  asked=$(healthy_member "$MEMBERS") || die "etcd has no quorum, or no member can be reached" "$SEE_MEMBERS"
  [[ $ACTION == end ]] || require_all_healthy "$asked"
  alarms=$(current_alarms "$asked")
  case $ACTION in
    begin)
      if [[ -n $alarms ]]; then compact_history "$asked"; fi
      list_members_in_order "$asked"
      ;;
    member) defragment_in_turn "$asked" ;;
    end) if [[ -n $alarms ]]; then disarm_if_room "$asked"; fi ;;
  esac
}

# list_members_in_order ASKED: prints `member ID ADDRESS NAME` for each member.
list_members_in_order() {
  local members id peer name
  members=$(leader_last "$1")
  while read -r id peer name; do
    printf 'member %s %s %s\n' "$id" "$(host_of "$peer")" "$name"
  done <<<"$members"
}

# defragment_in_turn ASKED: defragments MEMBER_ID, and waits until all members answer reads again.
# With stacked etcd, the API server on the member's node uses only this member, so the load balancer may drop that API server meanwhile.
# The function therefore waits for it too, but only if it was ready before. During NOSPACE it may not be ready at all.
defragment_in_turn() {
  local member name peer client api_server=''
  member=$(etcd_members "$1" | pick etcd 'name peer client' id="$MEMBER_ID")
  [[ -n $member ]] || die "etcd no longer has the member $MEMBER_ID" "$RUN_AGAIN"
  read -r name peer client <<<"$member"
  if [[ -n $STACKED ]] && api_answers "$(host_of "$peer"):6443" /readyz; then api_server=$(host_of "$peer"):6443; fi
  defragment_member "$1" "$MEMBER_ID" "$name" "$(host_of "$client")"
  # After a timeout, require_all_healthy ends the step with the names of the unhealthy members.
  wait_until 120 "etcd's members" every_member_serves "$1" || require_all_healthy "$1"
  [[ -z $api_server ]] || wait_until 120 "the API server of $name" api_answers "$api_server" /readyz ||
    warn "the API server of $name is not ready again after 120 s" "see \`kubeadm-ha status\`"
}

# every_member_serves ASKED: succeeds if all members answer a read, which a learner never does. It prints the names of those that do not.
every_member_serves() {
  local members name peer unhealthy=''
  if ! members=$(etcd_members "$1" 2>>"$LOG"); then
    echo "the member at $1"
    return 1
  fi
  while read -r name peer; do
    # A member that has never started has the name `-`, and is named by its address.
    serves "$(host_of "$peer")" || unhealthy+="${unhealthy:+, }${name/#-/$(host_of "$peer")}"
  done < <(pick etcd 'name peer' <<<"$members")
  printf '%s' "$unhealthy"
  [[ -z $unhealthy ]]
}

# require_all_healthy ASKED: ends the step unless all members serve.
require_all_healthy() {
  local unhealthy
  unhealthy=$(every_member_serves "$1") ||
    die "members are only defragmented while all are healthy, and these are not: $unhealthy" "$SEE_MEMBERS"
}

# current_alarms ASKED: prints the alarms NOSPACE, and ends the step if there is another alarm, because etcdctl can only disarm all alarms.
current_alarms() {
  local alarms others
  alarms=$(etcdctl_at "$1" alarm list 2>>"$LOG") || die "etcd does not list its alarms" "$SEE_MEMBERS"
  others=$(grep -v NOSPACE <<<"$alarms") || true
  [[ -z $others ]] || die "etcd reports ${others//$'\n'/, }" "do what \`kubeadm-ha status\` says about that alarm, then $RUN_AGAIN"
  printf '%s' "$alarms"
}

# own_status ADDRESS FIELD: prints a field of `etcdctl endpoint status`, as the member at this address reports it about itself.
own_status() {
  etcdctl_at "$1" endpoint status -w fields 2>>"$LOG" | status_field "$2"
}

# leader_last ASKED: prints `id peer name` for each member, with the leader last, so that the leadership changes only once.
leader_last() {
  local leader members
  # The status has the id in decimal digits, and the list of members has it in hexadecimal ones.
  leader=$(printf %x "$(own_status "$1" Leader)")
  members=$(etcd_members "$1")
  pick etcd 'id peer name' id!="$leader" <<<"$members"
  pick etcd 'id peer name' id="$leader" <<<"$members"
}

# compact_history ASKED: drops the old revisions of all keys. The API servers do that every five minutes, but not while etcd refuses writes.
compact_history() {
  local revision said
  revision=$(own_status "$1" Revision)
  # The limit of the process is 20 s more than etcdctl's own ten minutes, so that etcdctl can report its timeout.
  # The error "has been compacted" means that nothing was left to do.
  said=$(etcdctl_within 620 "$1" --command-timeout=10m compact --physical "$revision" 2>&1) ||
    [[ $said == *"has been compacted"* ]] || die "etcd does not compact its history: ${said##*$'\n'}" "$SEE_MEMBERS"
  printf 'compacted the history up to revision %s\n' "$revision"
}

# defragment_member ASKED ID NAME ADDRESS: defragments the member, and prints its size before and after.
defragment_member() {
  local asked=$1 id=$2 name=$3 address=$4 before said
  before=$(own_status "$address" DBSize | as_number)
  hand_over_leadership "$asked" "$id" "$address"
  note "defragmenting $name"
  said=$(etcdctl_within 620 "$address" --command-timeout=10m defrag 2>&1) ||
    die "$name was not defragmented: ${said##*$'\n'}" \
      "its disk needs room for a copy of the data; see \`kubeadm-ha logs $name etcd\`, then $RUN_AGAIN"
  printf '%s: %s MiB before, %s MiB now\n' "$name" $((before >> 20)) $(($(own_status "$address" DBSize | as_number) >> 20))
}

# disarm_if_room ASKED: disarms the alarm NOSPACE if every member has a tenth of its quota free. With less, the alarm would soon return.
disarm_if_room() {
  local members name client size quota
  members=$(etcd_members "$1" | pick etcd 'name client')
  while read -r name client; do
    size=$(own_status "$(host_of "$client")" DBSize | as_number)
    quota=$(quota_of "$(host_of "$client")" | as_number)
    [[ -n $quota ]] || die "$name does not report its quota, so the alarm NOSPACE stays" "$SEE_MEMBERS"
    ((size * 10 <= quota * 9)) || die "$name still uses $((size >> 20)) of its $((quota >> 20)) MiB, so the alarm NOSPACE stays" \
      "delete what fills etcd, or raise its quota (\"No space left\" in kubeadm-ha/docs/operate/etcd.md), then $RUN_AGAIN"
  done <<<"$members"
  etcdctl_at "$1" alarm disarm >>"$LOG" 2>&1 || die "etcd does not disarm the alarm NOSPACE" "$SEE_MEMBERS"
  printf 'disarmed the alarm NOSPACE: etcd accepts writes again\n'
}
