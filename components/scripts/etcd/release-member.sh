# Prepares a stacked or an external etcd for the stop of one of its members.
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, host_of, leads, member_ids, serves), etcd/quorum.sh (describe_shortage, judge_voters).
# Uses etcd/voters.sh (correct_checkpoint, refuse_lost_voters), lib/commands.sh (RUN_AGAIN, attempt), lib/lib.sh (LOG, die, note).
# Uses lib/records.sh (pick), lib/wait.sh (wait_for_output, wait_until).

# release_member ASKED HOSTS RULE [despite-lost-voters]: makes it safe to stop the member on this host; every planned stop begins here.
# 1. It waits until RULE (quorum.sh) accepts the voters without this member.
# 2. It tries to get a checkpoint that lacks no voter (voters.sh). If that fails, the step ends, unless the last argument is given. HOSTS
#    only gives that message the name of the lost voter, and may be empty.
# 3. If this member leads, it hands the leadership to another.
release_member() {
  local asked=$1 hosts=$2 rule=$3 despite_lost_voters=${4:-} id poll peer peers
  id=$(member_ids "$asked" "$ADDRESS")
  poll=$(wait_for_output 120 "etcd's other members" judge_voters "$rule" "$asked" "$id") ||
    die "$(describe_shortage "$poll" "while $HOST_NAME restarts")" \
      "bring the others back, as \`kubeadm-ha status\` says, then $RUN_AGAIN; nothing was restarted"
  correct_checkpoint "$asked"
  [[ -n $despite_lost_voters ]] || refuse_lost_voters "$hosts"
  leads "$ADDRESS" || return 0
  peers=$(etcd_members "$asked" | pick etcd peer id!="$id")
  hand_over_leadership "$asked" "$id" "$ADDRESS"
  # This host cannot read the other members' checkpoints. But if the new leader has lost a voter, it ignores that member, which then stops
  # serving. So the rule is checked again.
  if wait_until 30 "etcd's members to follow the new leader" judge_voters "$rule" "$asked" "$id"; then return; fi
  # Too few members serve under the new leader, so this member takes the leadership back.
  for peer in $peers; do
    if leads "$(host_of "$peer")"; then attempt etcdctl_at "$(host_of "$peer")" move-leader "$id"; fi
  done
  die "too few etcd members serve under another leader than $HOST_NAME, so etcd may have lost a voter; nothing was restarted" \
    "run the repair that \`kubeadm-ha status\` names, then $RUN_AGAIN"
}

# hand_over_leadership ASKED ID ADDRESS: lets another member lead if the one with this id and address does, so that clients need not wait
# for an election when it stops.
hand_over_leadership() {
  local asked=$1 id=$2 leaving=$3 successor
  leads "$leaving" || return 0
  successor=$(healthy_successor "$asked" "$id")
  [[ -n $successor ]] || return 0
  note "handing the leadership to $successor"
  etcdctl_at "$leaving" move-leader "$successor" >>"$LOG" 2>&1 || note "not handed over; there will be an election"
}

# healthy_successor ASKED ID: prints the id of another voter that serves, or nothing.
healthy_successor() {
  local id peer
  while read -r id peer; do
    if [[ -n $id ]] && serves "$(host_of "$peer")"; then
      printf '%s' "$id"
      return
    fi
  done <<<"$(etcd_members "$1" | pick etcd 'id peer' id!="$2" learner=false)"
}
