# Reads and changes the membership of a stacked or an external etcd, without costing it its quorum. etcdctl talks to the members directly,
# so this works while the API server is down, and from a host that is not a member yet.
# A "voter" is a full member, and a "learner" a new member without a vote. A member "serves" if it answers a read that needs quorum.
# majority_without is the basic test of the quorum. Three rules build on it: refuse_majority_loss checks all removals of a run in advance,
# `removable` checks one removal just before it happens, and can_restart checks a restart.
# The step provides HOST_NAME and ADDRESS of this host, and ETCD_HOSTS: a line `NAME ADDRESS` for each host that may have a member.
# `pick LAYOUT COLUMNS CONDITION...` prints columns of the matching lines of a list. The layout `host` names the columns of ETCD_HOSTS, and
# `etcd` those of etcd_members. `among` keeps the lines that have one of some words in a column, and `except` drops them (lib/records.sh).
# Uses etcd/snapshots.sh (snapshot_before), etcd/voters.sh (correct_checkpoint, refuse_lost_voters), lib/commands.sh (RUN_AGAIN, attempt).
# Uses lib/lib.sh (LIBRARY, LOG, PKI, die, note), lib/paths.sh (ETCD_DATA), lib/ports.sh (tcp_open), lib/records.sh (among, except, pick).
# Uses lib/wait.sh (wait_until).

# has_data: succeeds if the member has a write-ahead log. Directories prove nothing, because even an etcd that fails to start creates them.
has_data() {
  compgen -G "$ETCD_DATA/member/wal/*.wal" >/dev/null
}

# etcdctl_at ADDRESS[:PORT] ARGUMENTS...: runs etcdctl against this member. A caller may change the time limits, with ETCDCTL_SECONDS for
# the whole call, and READ_SECONDS for the connection.
etcdctl_at() {
  local address=$1
  shift
  [[ $address == *:* ]] || address+=:2379
  timeout "${ETCDCTL_SECONDS:-20}" "$LIBRARY/etcdctl" --endpoints="https://$address" --dial-timeout="${READ_SECONDS:-2}s" --command-timeout=5s \
    --cacert="$PKI/etcd/ca.crt" --cert="$PKI/etcd/client.crt" --key="$PKI/etcd/client.key" "$@" </dev/null
}

# serves ADDRESS: succeeds if this member answers a read, which needs quorum. A learner never does. `endpoint health` is not used,
# because it also fails when the store is full.
serves() {
  tcp_open "$1" 2379 && etcdctl_at "$1" get kubeadm-ha/cluster --keys-only >>"$LOG" 2>&1
}

# find_healthy_member [EXCEPT-ADDRESS]: sets HEALTHY_MEMBER to the address of a member that serves, or fails. Most functions below talk to
# that member, so a step calls this first.
find_healthy_member() {
  local address
  for address in $(pick host address address!="${1:-}" <<<"$ETCD_HOSTS"); do
    if serves "$address"; then
      HEALTHY_MEMBER=$address
      return
    fi
  done
  return 1
}

# etcd_record FIELD: prints the value of kubeadm-ha's own key `kubeadm-ha/FIELD` in etcd, or nothing if it is not set.
etcd_record() {
  etcdctl_at "$HEALTHY_MEMBER" get "kubeadm-ha/$1" --print-value-only
}

# etcd_members [OPTION]: prints `id status name peer client learner` for each member. `peer` and `client` are URLs, and `learner` a boolean.
# A member that has never started has - for its name and its client URL.
# shellcheck disable=SC2120 # voters.sh passes an option
etcd_members() {
  etcdctl_at "$HEALTHY_MEMBER" member list "$@" |
    awk -F', ' '{ print $1, $2, ($3 == "" ? "-" : $3), $4, ($5 == "" ? "-" : $5), $6 }'
}

# recorded_etcd_members: prints the lines of an external etcd's record whose members etcd has. The record of a restored snapshot also lists
# members that have left since.
recorded_etcd_members() {
  local recorded members
  { recorded=$(etcd_record members) && members=$(etcd_members); } || return 1
  among member name "$(pick etcd name <<<"$members")" <<<"$recorded"
}

# member_ids ADDRESS...: prints the ids of the members with these peer addresses.
member_ids() {
  etcd_members | among etcd peer "$(printf 'https://%s:2380 ' "$@")" | pick etcd id
}

# leaving_ids STAYING ADDRESS...: prints the ids of the members with these peer addresses, except those whose names are in the list STAYING.
# The address alone is not enough, because a host that stays may have been given the address of a member that leaves.
leaving_ids() {
  etcd_members | except etcd name "$1" | among etcd peer "$(printf 'https://%s:2380 ' "${@:2}")" | pick etcd id
}

# own_membership ID: prints `voter` or `learner`, or nothing if etcd has no such member with this host's address.
own_membership() {
  etcd_members | pick etcd learner id="$1" peer="https://${ADDRESS:?}:2380" | sed 's/true/learner/; s/false/voter/'
}

# learner_started ID: succeeds once the new member has contacted the cluster.
learner_started() {
  [[ $(etcd_members | pick etcd status id="$1") == started ]]
}

# promote ID: makes a learner a voter. Only the leader knows whether the learner has all data, so callers repeat this until it succeeds.
promote() {
  [[ $(own_membership "$1") == voter ]] || etcdctl_at "$HEALTHY_MEMBER" member promote "$1"
}

# initial_cluster: prints the value of --initial-cluster for this host's new member. etcd requires that the number of members and their
# addresses match its own list. The names only need to differ from each other, so a member without a name gets its id.
initial_cluster() {
  local id name peer
  etcd_members | pick etcd 'id name peer' | while read -r id name peer; do
    [[ $name != - ]] || name=$id
    [[ $peer != "https://$ADDRESS:2380" ]] || name=$HOST_NAME
    printf '%s=%s\n' "$name" "$peer"
  done | paste -sd,
}

# peer_urls < ADDRESSES: prints the peer URL for each address.
peer_urls() {
  sed 's|.*|https://&:2380|'
}

# host_of URL: prints the host of an https URL, or of the first URL in a list.
host_of() {
  local host=${1#https://}
  printf '%s' "${host%%[:,]*}"
}

# majority_without ID...: succeeds if the voters that serve would still be a quorum without these members. It sets three counts: VOTERS (all
# voters), NEEDED (their quorum) and LEFT (the other voters that serve). If etcd does not list its members, as in an election, VOTERS is 0.
majority_without() {
  local list id peer
  VOTERS=0 NEEDED=1 LEFT=0
  list=$(etcd_members) || return 1
  # The address comes from the peer URL. The client URL will not do: before its takeover, a member may advertise any, even localhost.
  while read -r id peer; do
    VOTERS=$((VOTERS + 1))
    if [[ " $* " != *" $id "* ]] && serves "$(host_of "$peer")"; then LEFT=$((LEFT + 1)); fi
  done < <(pick etcd 'id peer' learner=false <<<"$list")
  NEEDED=$((VOTERS / 2 + 1))
  ((LEFT >= NEEDED))
}

# refuse_majority_loss ID...: ends the step if etcd would have no quorum without these voters.
# The caller sets ONE_AT_A_TIME if the members can keep serving until each is removed. The quorum then shrinks with each removal, so more
# members can leave: a user can go back from three members to one. A replaced machine rules that out, because its member may be down.
refuse_majority_loss() {
  local names advice
  if (($# == 0)) || majority_without "$@"; then return; fi
  ((VOTERS > 0)) || die "the etcd member at $HEALTHY_MEMBER stopped answering" "$RUN_AGAIN"
  # With ONE_AT_A_TIME it is enough that at least one voter stays, and that all serve now.
  if [[ -n ${ONE_AT_A_TIME:-} ]] && ((VOTERS > $#)) && all_serve; then return; fi
  names=$(etcd_members | among etcd id "$*" | pick etcd name | paste -sd,)
  if ((VOTERS - $# >= NEEDED)); then
    # Enough members would stay, but some of them are down.
    advice="bring the other members back, then $RUN_AGAIN"
  elif ((VOTERS > NEEDED)); then
    advice="put the entries back as they were, and replace or remove at most $((VOTERS - NEEDED)) of these hosts in each run"
  else
    advice="put the entries back as they were, and first add hosts until etcd has three members"
  fi
  die "etcd has $VOTERS voting members and needs $NEEDED; without $names only $LEFT would be healthy" \
    "$advice; no member was removed"
}

# all_serve: succeeds if every voter serves. It keeps the three counts of majority_without local, because the caller still needs its own.
all_serve() {
  local VOTERS NEEDED LEFT
  majority_without && ((LEFT == VOTERS))
}

# remove_etcd_member ID NAME: removes the member, unless that would cost etcd its quorum. A snapshot is taken before a voter is removed.
remove_etcd_member() {
  wait_until 60 "quorum without $2" removable "$1" ||
    die "etcd has $VOTERS voting members and needs $NEEDED; without $2 only $LEFT would be healthy" \
      "bring the others back first, then $RUN_AGAIN"
  is_learner "$1" || snapshot_before "the removal of $2"
  note "removing the etcd member $2 ($1)"
  # etcd refuses this until the other members have been connected for five seconds.
  wait_until 60 "etcd to remove $2" member_removed "$1" ||
    die "etcd does not remove the member $2: $(tail -n 1 "$LOG" | cut -c 1-300)" "check etcd's logs on its members"
}

# member_removed ID: tries to remove the member, and succeeds if it is gone, even if etcdctl has failed. After an election, for example,
# etcd may carry out a request that it did not confirm in time.
member_removed() {
  local left
  if etcdctl_at "$HEALTHY_MEMBER" member remove "$1"; then return; fi
  left=$(etcd_members) && [[ -n $left && -z $(pick etcd id id="$1" <<<"$left") ]]
}

# is_learner ID: succeeds if the member has no vote yet.
is_learner() {
  [[ $(etcd_members | pick etcd learner id="$1") == true ]]
}

# removable ID: succeeds if etcd has quorum after this member's removal. A learner can always go. A voter can go if the others that serve
# are a majority of the voters that remain. So even one of two members can leave.
removable() {
  is_learner "$1" || majority_without "$1" ||
    ((VOTERS > 0 && LEFT > (VOTERS - 1) / 2))
}

# remove_members_at ADDRESS NAME [STAYING]: removes every member with this address, unless its name is in the list STAYING. NAME is for
# messages. A leader that still runs first hands over its leadership.
remove_members_at() {
  local id ids
  ids=$(leaving_ids "${3:-}" "$1")
  for id in $ids; do
    if tcp_open "$1" 2379; then hand_over_leadership "$id" "$1"; fi
    remove_etcd_member "$id" "$2"
  done
}

# release_member [CONDITION [despite-lost-voters]]: makes it safe to stop the member on this host; every planned stop begins here.
# 1. It waits until CONDITION, a function that gets the member's id, succeeds. The default demands quorum without this member. An update
#    passes a weaker condition, such as can_restart.
# 2. It guards against "lost voters" (voters.sh). A member starts from its checkpoint, raft's snapshot file, which lists the voters. etcd
#    3.6 can save a checkpoint that lacks a voter, and then ignores that voter after a restart. correct_checkpoint tries to get a correct
#    checkpoint. If that fails, the step ends, unless the second argument is given.
# 3. If this member leads, it hands the leadership to another.
release_member() {
  local id peer peers condition=${1:-majority_without} despite_lost_voters=${2:-}
  id=$(member_ids "$ADDRESS")
  wait_until 120 "etcd's other members" "$condition" "$id" ||
    die "etcd has $VOTERS voting members and needs $NEEDED; while $HOST_NAME restarts only $LEFT would be healthy" \
      "bring the others back, as \`kubeadm-ha status\` says, then $RUN_AGAIN; nothing was restarted"
  correct_checkpoint
  [[ -n $despite_lost_voters ]] || refuse_lost_voters
  leads "$ADDRESS" || return 0
  peers=$(etcd_members | pick etcd peer id!="$id")
  hand_over_leadership "$id" "$ADDRESS"
  # This host cannot read the other members' checkpoints. But if the new leader has lost a voter, it ignores that member, which then stops
  # serving. So the condition is checked again.
  if wait_until 30 "etcd's members to follow the new leader" "$condition" "$id"; then return; fi
  # Too few members serve under the new leader, so this member takes the leadership back.
  for peer in $peers; do
    if leads "$(host_of "$peer")"; then attempt etcdctl_at "$(host_of "$peer")" move-leader "$id"; fi
  done
  die "too few etcd members serve under another leader than $HOST_NAME, so etcd may have lost a voter; nothing was restarted" \
    "run the repair that \`kubeadm-ha status\` names, then $RUN_AGAIN"
}

# can_restart ID: succeeds if a quorum serves without this member. It also succeeds if etcd has one voter, or two of which the other serves.
# Such a small etcd pauses at any restart, so waiting would not help. A larger etcd can be that small while members join or are replaced.
can_restart() {
  majority_without "$1" || ((VOTERS == 1 || (VOTERS == 2 && LEFT == 1)))
}

# hand_over_leadership ID ADDRESS: lets another member lead if this one does, so that clients need not wait for an election when it stops.
hand_over_leadership() {
  local successor
  leads "$2" || return 0
  successor=$(healthy_successor "$1")
  [[ -n $successor ]] || return 0
  note "handing the leadership to $successor"
  etcdctl_at "$2" move-leader "$successor" >>"$LOG" 2>&1 || note "not handed over; there will be an election"
}

# leads ADDRESS: succeeds if this member is the leader.
leads() {
  local status
  status=$(etcdctl_at "$1" endpoint status -w fields 2>>"$LOG") &&
    [[ $(status_field MemberID <<<"$status") == "$(status_field Leader <<<"$status")" ]]
}

# healthy_successor ID: prints the id of another voter that serves, or nothing.
healthy_successor() {
  local id peer
  while read -r id peer; do
    if [[ -n $id ]] && serves "$(host_of "$peer")"; then
      printf '%s' "$id"
      return
    fi
  done <<<"$(etcd_members | pick etcd 'id peer' id!="$1" learner=false)"
}

# status_field NAME < STATUS: reads the output of `endpoint status -w fields`. It prints VALUE of the line `"NAME" : VALUE`, without quotes.
status_field() {
  sed -n "s/^\"$1\" : \"\{0,1\}\([^\"]*\)\"\{0,1\}\$/\1/p" | tail -n 1
}

# quota_of ADDRESS: prints the member's storage quota in bytes. It reads a metric, because `endpoint status` lacks the quota before 3.6.
quota_of() {
  etcd_metric "$1" etcd_server_quota_backend_bytes
}

# etcd_metric ADDRESS NAME: prints that metric of the member as a whole number, or nothing if the member does not answer.
etcd_metric() {
  curl -sf -m 5 --cacert "$PKI/etcd/ca.crt" --cert "$PKI/etcd/client.crt" --key "$PKI/etcd/client.key" "https://$1:2379/metrics" |
    awk -v name="$2" '$1 == name { printf "%.0f", $2 }' || true
}

# require_etcdctl: ends the step if etcdctl or its key is missing, as when a user starts a command after a first run that failed.
require_etcdctl() {
  [[ -x $LIBRARY/etcdctl && -f $PKI/etcd/client.key ]] || die "etcd is not set up on this host yet" "run \`pulumi up\`"
}
