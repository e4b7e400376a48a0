# After the joins, on one etcd host: makes etcd's members equal to the stack file, verifies them, and prints their ids, with the
# name behind the id of one that is down or in maintenance. MEMBERS has a line for each wanted member: name address id mode; the id
# is - for a host in maintenance that has never joined.
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${MEMBERS:?}"

main() {
  require_majority
  refuse_alarms
  wait_until 120 "every member to be healthy" all_healthy ||
    die "not every etcd member is healthy: $(unhealthy | paste -sd ' ')" \
      "journalctl -u etcd there; if etcd does not know it any more: \`pulumi up --replace '**Command::*-NAME-*'\`; no member was removed"
  remove_members
  verify_members
  print_members
}

all_healthy() {
  [[ -z $(unhealthy) ]]
}

# Members that run and are not healthy. One whose host is down does no harm: there is a majority without it.
unhealthy() {
  local name address mode
  while read -r name address _ mode; do
    [[ $mode == maintenance ]] || is_healthy "$address" || is_silent "$address" 2379 || printf '%s\n' "$name"
  done <<<"${MEMBERS%$'\n'}"
}

is_healthy() {
  etcdctl_at "$1" endpoint health >>"$LOG" 2>&1
}

print_members() {
  local name address id mode
  while read -r name address id mode; do
    if [[ $id == - ]]; then continue; fi
    if [[ $mode == maintenance ]]; then
      printf '%s %s %s\n' "$id" "$name" "$mode"
    elif is_healthy "$address"; then
      printf '%s\n' "$id"
    else
      printf '%s %s\n' "$id" "$name"
    fi
  done <<<"${MEMBERS%$'\n'}"
}

# Members that the stack file no longer has. One that somebody else added is not in the record: verify_members reports it.
remove_members() {
  local recorded name address
  recorded=$(etcd_record members)
  while read -r name address _; do
    if [[ -z $name ]]; then continue; fi
    remove_members_at "$address" "$name"
    recorded=$(awk -v name="$name" '$1 != name' <<<"$recorded")
    write_etcd_record members "$recorded"
  done <<<"$(removed_members "$recorded")"
}

# Hosts in maintenance are not compared: etcd may have been restored without one, and what an interrupted join left is no member yet.
verify_members() {
  local wanted there
  wanted=$(awk 'NF && $4 != "maintenance" { print $3, "started", $1, "https://" $2 ":2380", "https://" $2 ":2379", "false" }' <<<"$MEMBERS")
  wanted=$(sort <<<"$wanted")
  there=$(etcd_members | awk 'NR == FNR { if ($4 == "maintenance") away["https://" $2 ":2380"] = 1; next } !($4 in away)' \
    <(printf '%s\n' "$MEMBERS") - | sort)
  [[ $wanted == "$there" ]] || die "etcd's members are not those of the stack file:
$(diff <(printf '%s\n' "$wanted") <(printf '%s\n' "$there") | sed -n 's/^< /    wanted: /p; s/^> /    found:  /p')" \
    "raise the generation of a missing host; remove a surplus member: etcdctl member remove ID (docs/etcd.md, \"Run etcdctl\")"
}
