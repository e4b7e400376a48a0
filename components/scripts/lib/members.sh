# Compares the members that the stack file wants (MEMBERS) with those that the cluster has recorded. Both are lists of the layout `member`.
# An identity changes when the machine is replaced. In MEMBERS it is - for a host in maintenance.
# Uses lib/records.sh (among, except, index_by_name, pick).

# A machine that still runs also counts as replaced if only its identity has changed. Switched off, it would fail the next run.
IF_SAME_MACHINE="if it was not replaced, leave it on, and revert its \`generation\`, \`address\` or /etc/machine-id"

# wanted_members RECORD: prints MEMBERS with the recorded line for each host in maintenance. One that has never joined is left out.
wanted_members() {
  local name identity line
  local -A recorded_lines=()
  index_by_name recorded_lines member line "$1"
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
    [[ ${identities[$name]-$identity} == "$identity" ]] || printf '%s\n' "$name"
  done
}

# removed_members RECORD [NAMES]: prints the recorded lines of the members that are not among these names. Default: those in MEMBERS.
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

# recorded_address NAME RECORD
recorded_address() {
  pick member address name="$1" <<<"$2"
}
