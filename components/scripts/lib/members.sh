# Compares the members that the stack file wants (MEMBERS) with those that the cluster has recorded (the argument RECORD). A member is a
# node or an etcd host. Both lists have a line `name address identity role ipv6` for each member (records.sh). The identity changes when the
# machine is replaced. In MEMBERS, a host in maintenance has the identity `-`.
# Uses lib/records.sh (among, except, index_by_name, pick).

# Part of a fix: a running machine whose identity has changed also counts as replaced. If the user switched it off, the next run would fail.
IF_SAME_MACHINE="if it was not replaced, leave it on, and revert its \`generation\`, \`address\` or /etc/machine-id"

# wanted_members RECORD: prints MEMBERS, with the recorded line for each host in maintenance. Such a host is left out if it has never
# joined.
wanted_members() {
  local name identity line
  local -A recorded_lines=()
  index_by_name recorded_lines member line "$1"
  # `pick` selects each member's name, its identity, which is `-` in maintenance, and its whole line.
  pick member 'name identity line' <<<"$MEMBERS" | while read -r name identity line; do
    [[ $identity != - ]] || line=${recorded_lines[$name]:-}
    [[ -z $line ]] || printf '%s\n' "$line"
  done
}

# replaced_members RECORD: prints the names of the members whose machine is not the recorded one.
replaced_members() {
  local name identity
  local -A identities=()
  index_by_name identities member identity "$1"
  pick member 'name identity' <<<"$MEMBERS" | while read -r name identity; do
    # A member that is not recorded yet is compared with itself, and so does not count as replaced.
    [[ ${identities[$name]-$identity} == "$identity" ]] || printf '%s\n' "$name"
  done
}

# removed_members RECORD [NAMES]: prints the recorded lines of the members that are not among NAMES, by default the names in MEMBERS.
removed_members() {
  except member name "${2-$(pick member name <<<"$MEMBERS")}" <<<"$1"
}

# superseded_members RECORD: prints the names of the removed members whose address belongs to a wanted member now.
superseded_members() {
  removed_members "$1" | among member address "$(pick member address <<<"$MEMBERS")" | pick member name
}

# staying_members RECORD: prints the names of the wanted members whose machine was not replaced.
staying_members() {
  except member name "$(replaced_members "$1")" <<<"$MEMBERS" | pick member name
}

# new_record RECORD: prints the record that must be written before the joins. Otherwise the next run would take a machine that has just
# joined for a stale entry. Removed members stay in the record until they have left the cluster.
new_record() {
  printf '%s\n' "${MEMBERS%$'\n'}"
  removed_members "$1"
}

# recorded_address NAME RECORD: prints the address that the record has for this member.
recorded_address() {
  pick member address name="$1" <<<"$2"
}
