# Decides whether etcd keeps its quorum without some of its members. poll_voters asks the voters once, and prints a POLL. A RULE, such as
# has_quorum or can_restart, is a function that judges a POLL.
# Uses etcd/etcdctl.sh (etcd_members, host_of, serves), lib/records.sh (pick).

# poll_voters ASKED ID...: prints a line for each voter: `serves`, or `out` if it does not serve or has one of these ids. It prints nothing
# if etcd does not list its members, as in an election.
poll_voters() {
  local members id peer
  members=$(etcd_members "$1") || return 0
  # The address comes from the peer URL. The client URL will not do: before its takeover, a member may advertise any, even localhost.
  while read -r id peer; do
    if [[ " ${*:2} " != *" $id "* ]] && serves "$(host_of "$peer")"; then echo serves; else echo out; fi
  done < <(pick etcd 'id peer' learner=false <<<"$members")
}

# judge_voters RULE ASKED ID...: prints a poll without these members, and succeeds if the rule accepts it.
judge_voters() {
  local poll
  poll=$(poll_voters "${@:2}")
  echo "$poll"
  "$1" "$poll"
}

# voters_in POLL: prints the number of all voters.
voters_in() {
  grep -c . <<<"$1" || true
}

# serving_in POLL: prints the number of voters that serve.
serving_in() {
  grep -c ^serves <<<"$1" || true
}

# quorum_in POLL: prints how many voters must serve.
quorum_in() {
  echo $(($(voters_in "$1") / 2 + 1))
}

# describe_shortage POLL WHEN: prints the poll's numbers for a message. WHEN is a phrase such as `without cp1`.
describe_shortage() {
  echo "etcd has $(voters_in "$1") voting members and needs $(quorum_in "$1"); $2 only $(serving_in "$1") would be healthy"
}

# describe_need POLL: prints the same numbers for the message of a repair.
describe_need() {
  echo "it needs $(quorum_in "$1") of $(voters_in "$1") members, and only $(serving_in "$1") others work"
}

# has_quorum POLL: succeeds if the voters that serve are a quorum.
has_quorum() {
  (($(serving_in "$1") >= $(quorum_in "$1")))
}

# all_serve POLL: succeeds if every voter serves.
all_serve() {
  has_quorum "$1" && (($(serving_in "$1") == $(voters_in "$1")))
}

# can_restart POLL: succeeds with a quorum, and also if etcd has one voter, or two of which the other serves. Such a small etcd pauses at
# any restart, so waiting would not help. A larger etcd can be that small while members join or are replaced.
can_restart() {
  local voters
  voters=$(voters_in "$1")
  has_quorum "$1" || ((voters == 1 || (voters == 2 && $(serving_in "$1") == 1)))
}

# can_shrink POLL: succeeds if the voters that serve are a majority after one voter's removal. So even one of two members can leave.
can_shrink() {
  (($(serving_in "$1") > ($(voters_in "$1") - 1) / 2))
}
