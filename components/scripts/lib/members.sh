# Compares the members that the stack file wants with the recorded ones. Both MEMBERS and the record have a line for each:
# `name address identity …`. The identity changes when the machine is replaced; it is - for a host in maintenance.

# wanted_members RECORD: MEMBERS, with the recorded line for a host in maintenance. One that has never joined is left out.
wanted_members() {
  awk 'NR == FNR { recorded[$1] = $0; next } $3 != "-" { print; next } $1 in recorded { print recorded[$1] }' \
    <(printf '%s\n' "$1") <(printf '%s\n' "$MEMBERS")
}

# replaced_members RECORD: the names of those whose machine is not the recorded one.
replaced_members() {
  awk 'NR == FNR { recorded[$1] = $3; next } ($1 in recorded) && recorded[$1] != $3 { print $1 }' \
    <(printf '%s\n' "$1") <(printf '%s\n' "$MEMBERS")
}

# removed_members RECORD: the recorded lines of those that the stack file no longer has.
removed_members() {
  awk 'NR == FNR { wanted[$1] = 1; next } NF && !($1 in wanted)' <(printf '%s\n' "$MEMBERS") <(printf '%s\n' "$1")
}

# new_record RECORD: written before the joins, or the next run would take a machine that has just joined for a stale entry.
# Removed members stay in the record until they have left the cluster.
new_record() {
  printf '%s\n' "${MEMBERS%$'\n'}"
  removed_members "$1"
}

# recorded_address NAME RECORD
recorded_address() {
  awk -v name="$1" '$1 == name { print $2 }' <<<"$2"
}
