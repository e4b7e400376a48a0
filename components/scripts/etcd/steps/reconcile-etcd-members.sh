# Runs after the joins of an external etcd, on one of its hosts. It removes the members that the stack file has dropped, verifies the rest,
# and prints them. MEMBERS has a line `NAME ADDRESS ID MODE` for each wanted member (the layout `joined-etcd` of lib/records.sh).
# Uses etcd/etcd-member.sh (refuse_alarms, require_majority, write_etcd_record).
# Uses etcd/etcdctl.sh (etcd_members, etcd_record, etcdctl_at, peer_urls, remove_members_at), lib/commands.sh (repair_advice).
# Uses lib/lib.sh (die), lib/members.sh (removed_members), lib/ports.sh (is_silent), lib/records.sh (except, pick).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${MEMBERS:?}"

main() {
  require_majority
  refuse_alarms
  wait_until 120 "every member to be healthy" all_healthy ||
    die "not every etcd member is healthy: $(unhealthy | paste -sd ' ')" \
      "for each of them, $(repair_advice NAME); no member was removed"
  remove_unwanted_members
  verify_members
  report_etcd_members
}

all_healthy() {
  [[ -z $(unhealthy) ]]
}

# unhealthy: prints the members that run and are not healthy. A member whose host is down (is_silent: not even a refusal comes back) does
# no harm, because etcd has quorum without it.
unhealthy() {
  local name address
  # The loop reads the name and address of each member that is not in maintenance.
  while read -r name address; do
    reports_health "$address" || is_silent "$address" 2379 || printf '%s\n' "$name"
  done < <(pick joined-etcd 'name address' mode!=maintenance <<<"$MEMBERS")
}

reports_health() {
  etcdctl_at "$1" endpoint health >>"$LOG" 2>&1
}

# report_etcd_members: prints a line for each member: `ID` if it is healthy, `ID NAME` if it is down, and `ID NAME maintenance`.
report_etcd_members() {
  local name address id mode
  while read -r name address id mode; do
    if [[ $mode == maintenance ]]; then
      printf '%s %s %s\n' "$id" "$name" "$mode"
    elif reports_health "$address"; then
      printf '%s\n' "$id"
    else
      printf '%s %s\n' "$id" "$name"
    fi
  done < <(pick joined-etcd 'name address id mode' id!=- <<<"$MEMBERS")
}

# remove_unwanted_members: removes the recorded members that the stack file no longer has. A member that somebody else has added is not in
# the record, and verify_members reports it.
remove_unwanted_members() {
  local recorded removed name address
  recorded=$(etcd_record members)
  removed=$(removed_members "$recorded" "$(pick joined-etcd name <<<"$MEMBERS")")
  while read -r name address; do
    remove_members_at "$address" "$name" "$(pick joined-etcd name <<<"$MEMBERS")"
    recorded=$(pick member line name!="$name" <<<"$recorded")
    write_etcd_record members "$recorded"
  done < <(pick member 'name address' <<<"$removed")
}

# verify_members: ends the step unless etcd has exactly the wanted members. Hosts in maintenance are not compared: etcd may have been
# restored without such a host, and what an interrupted join left is no member yet.
verify_members() {
  local id name address wanted away there
  # These are the lines that etcd_members prints for voters that have started: id, status, name, peer URL, client URL, and "is a learner".
  wanted=$(pick joined-etcd 'id name address' mode!=maintenance <<<"$MEMBERS" | while read -r id name address; do
    echo "$id started $name https://$address:2380 https://$address:2379 false"
  done | sort)
  away=$(pick joined-etcd address mode=maintenance <<<"$MEMBERS" | peer_urls)
  there=$(etcd_members | except etcd peer "$away" | sort)
  [[ $wanted == "$there" ]] || die "etcd's members are not those of the stack file:
$(diff <(printf '%s\n' "$wanted") <(printf '%s\n' "$there") | sed -n 's/^< /    wanted: /p; s/^> /    found:  /p')" \
    "for a member that is missing or differs, $(repair_advice NAME), or set \`maintenance: true\` if its host is down;\
 remove a surplus member: etcdctl member remove ID (kubeadm-ha/docs/operate/etcd.md, \"Run etcdctl\")"
}
