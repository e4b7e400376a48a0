# Compares the members that the stack file wants (WANTED) with those that the cluster has recorded (RECORD). A member is a node or an etcd
# host. Both lists have a line `name address identity role ipv6` for each member. The identity changes when the machine is replaced.
# Uses lib/lib.sh (die), lib/records.sh (among, except, index_by_name, pick).

# Other scripts advise switching a replaced machine off, and append this text. A machine also looks replaced after a mere change of its
# identity, such as a new /etc/machine-id. If the user switched such a machine off, the next run would fail.
IF_SAME_MACHINE="if it was not replaced, leave it on, and revert its \`generation\`, \`address\` or /etc/machine-id"

# wanted_members RECORD STACK-FILE-LINES: prints WANTED. The stack file's line for a host in maintenance has the identity `-`, so that host
# gets its recorded line. If it has never joined, it has none, and is left out.
wanted_members() {
  local name identity line
  local -A recorded_lines=()
  index_by_name recorded_lines member line "$1"
  pick member 'name identity line' <<<"$2" | while read -r name identity line; do
    [[ $identity != - ]] || line=${recorded_lines[$name]:-}
    [[ -z $line ]] || printf '%s\n' "$line"
  done
}

# replaced_members RECORD WANTED: prints the names of the members whose wanted identity differs from the recorded one.
replaced_members() {
  local name identity
  local -A identities=()
  index_by_name identities member identity "$1"
  pick member 'name identity' <<<"$2" | while read -r name identity; do
    # A member that is not recorded yet is compared with itself, and so does not count as replaced.
    [[ ${identities[$name]-$identity} == "$identity" ]] || printf '%s\n' "$name"
  done
}

# removed_members RECORD WANTED: prints the recorded lines of the members that are not wanted. Only the first column of WANTED counts.
removed_members() {
  except member name "$(pick member name <<<"$2")" <<<"$1"
}

# refuse_unknown_members RECORD-LINES NAMES: ends the step if one of these members, which the stack file lacks, is not among the NAMES that
# the user has removed from it. Such a member has joined after the run's copy of Pulumi's state was made.
refuse_unknown_members() {
  local unknown
  unknown=$(except member name "$2" <<<"$1" | pick member 'name address' | sed 's/ \(.*\)/ (\1)/' | paste -sd ,)
  [[ -z $unknown ]] ||
    die "the cluster has members that neither the stack file nor Pulumi's state knows, so the state is an old copy: ${unknown//,/, }" \
      "to keep them, add their entries to the stack file. To remove one, add its entry for one run, and then delete it; if its machine is\
 lost, add it with \`gone: true\` (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost)"
}

# superseded_members RECORD WANTED: prints the names of the removed members whose address belongs to a wanted member now.
superseded_members() {
  removed_members "$1" "$2" | among member address "$(pick member address <<<"$2")" | pick member name
}

# staying_members RECORD WANTED: prints the names of the wanted members whose machine was not replaced.
staying_members() {
  except member name "$(replaced_members "$1" "$2")" <<<"$2" | pick member name
}

# new_record RECORD WANTED: prints the new record: all wanted members, and the removed ones, which stay in it until they have left the
# cluster. The caller must store it before any host joins. Otherwise, after an interruption, the next run would compare a machine that has
# just joined with the old record, and take it for a stale one.
new_record() {
  printf '%s\n' "${2%$'\n'}"
  removed_members "$1" "$2"
}

# recorded_address NAME RECORD: prints the address that the record has for this member.
recorded_address() {
  pick member address name="$1" <<<"$2"
}
