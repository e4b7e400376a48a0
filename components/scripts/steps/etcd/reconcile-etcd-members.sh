# Runs after the joins of an external etcd, on one of its hosts. It removes the members that the stack file has dropped, verifies the rest,
# and prints them. MEMBERS has a line `NAME ADDRESS ID MODE` for each wanted member (the layout `joined-etcd`). MODE is `maintenance` for a
# host in maintenance, and ID is `-` if such a host has never joined.
# Uses etcd/etcd-member.sh (await_healthy_member, die_without_majority, refuse_alarms, refuse_another_etcd, refuse_unknown_etcd_members).
# Uses etcd/etcd-member.sh (write_etcd_record), etcd/etcdctl.sh (etcd_members, etcd_record, etcdctl_at, peer_urls).
# Uses etcd/remove-members.sh (remove_members_at), lib/commands.sh (repair_advice), lib/lib.sh (LOG, die), lib/members.sh (removed_members).
# Uses lib/ports.sh (is_silent), lib/records.sh (except, pick), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${MEMBERS:?}" "${REMOVED:=}"

main() {
  local asked
  asked=$(await_healthy_member "$MEMBERS") || die_without_majority "$MEMBERS"
  refuse_another_etcd "$asked"
  refuse_unknown_etcd_members "$asked" "$(pick joined-etcd name <<<"$MEMBERS") $REMOVED"
  refuse_alarms "$asked"
  wait_until 120 "every member to be healthy" all_healthy ||
    die "not every etcd member is healthy: $(unhealthy | paste -sd ' ')" \
      "for each of them, $(repair_advice NAME); no member was removed"
  remove_unwanted_members "$asked"
  verify_members "$asked"
  report_etcd_members
}

all_healthy() {
  [[ -z $(unhealthy) ]]
}

# unhealthy: prints the names of the members that are not healthy although their host is up. A member whose host is down is tolerated,
# because etcd has quorum without it. is_silent recognizes such a host: it neither accepts nor refuses a connection.
unhealthy() {
  local name address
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

# remove_unwanted_members ASKED: removes the members that the stack file no longer has. kubeadm-ha keeps a record of its members in etcd,
# and only removes those. A member that somebody else has added is not in the record, and verify_members reports it.
remove_unwanted_members() {
  local recorded removed name address
  recorded=$(etcd_record "$1" members)
  removed=$(removed_members "$recorded" "$MEMBERS")
  while read -r name address; do
    remove_members_at "$1" "$address" "$name" "$(pick joined-etcd name <<<"$MEMBERS")"
    recorded=$(pick member line name!="$name" <<<"$recorded")
    write_etcd_record "$1" members "$recorded"
  done < <(pick member 'name address' <<<"$removed")
}

# verify_members ASKED: ends the step unless etcd has exactly the wanted members. Hosts in maintenance are not compared, because etcd may
# have been restored without such a host, or the host's join may have been interrupted.
verify_members() {
  local id name address wanted away there
  # `wanted` has the lines that etcd_members should print, with the columns id, status, name, peer URL, client URL, and "is a learner".
  wanted=$(pick joined-etcd 'id name address' mode!=maintenance <<<"$MEMBERS" | while read -r id name address; do
    echo "$id started $name https://$address:2380 https://$address:2379 false"
  done | sort)
  # `away` has the peer URLs of the hosts in maintenance. `there` has etcd's actual members, except those with one of these URLs.
  away=$(pick joined-etcd address mode=maintenance <<<"$MEMBERS" | peer_urls)
  there=$(etcd_members "$1" | except etcd peer "$away" | sort)
  [[ $wanted == "$there" ]] || die "etcd's members are not those of the stack file:
$(diff <(printf '%s\n' "$wanted") <(printf '%s\n' "$there") | sed -n 's/^< /    wanted: /p; s/^> /    found:  /p')" \
    "for a member that is missing or differs, $(repair_advice NAME), or set \`maintenance: true\` if its host is down;\
 remove a surplus member: etcdctl member remove ID (kubeadm-ha/docs/operate/etcd.md, \"Run etcdctl\")"
}
