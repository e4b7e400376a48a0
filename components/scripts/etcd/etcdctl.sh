# etcd's members, stacked or external. etcdctl talks to them directly, so this works while the API server is down, and from a host
# that is not a member yet. ETCD_HOSTS has a line for each host that may have a member, beginning with its name and address.

ETCD_DATA=/var/lib/etcd
# Beside the data of a stacked member that has joined. On a new disk etcd may create useless ones.
COMPLETE_DATA=$ETCD_DATA/member/complete
# On the hosts of an external etcd, `cluster-id member-id`: which member's data this host holds.
ETCD_MEMBER=$STATE/etcd-member

# An etcd that failed to start has made folders; data begin with a log.
has_data() {
  compgen -G "$ETCD_DATA/member/wal/*.wal" >/dev/null
}

# etcdctl_at ADDRESS[:PORT] ARGUMENTS...: for up to ETCDCTL_SECONDS.
etcdctl_at() {
  local address=$1
  shift
  [[ $address == *:* ]] || address+=:2379
  timeout "${ETCDCTL_SECONDS:-20}" "$LIBRARY/etcdctl" --endpoints="https://$address" --dial-timeout=2s --command-timeout=5s \
    --cacert="$PKI/etcd/ca.crt" --cert="$PKI/etcd/client.crt" --key="$PKI/etcd/client.key" "$@" </dev/null
}

# serves ADDRESS: does this member read with a majority behind it? (`endpoint health` also fails when the store is full; a learner
# never serves.)
serves() {
  tcp_open "$1" 2379 && etcdctl_at "$1" get kubeadm-ha/cluster --keys-only >>"$LOG" 2>&1
}

# find_healthy_member [EXCEPT-ADDRESS]: sets HEALTHY_MEMBER, the address that the functions below ask.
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

# etcd_members: a line for each member: id status name peer-url client-url learner(true|false). One that has never started has
# no name yet.
etcd_members() {
  etcdctl_at "$HEALTHY_MEMBER" member list |
    awk -F', ' '{ print $1, $2, ($3 == "" ? "-" : $3), $4, ($5 == "" ? "-" : $5), $6 }'
}

# member_ids ADDRESS...: the ids of the members with these peer addresses.
member_ids() {
  etcd_members | among etcd peer "$(printf 'https://%s:2380 ' "$@")" | pick etcd id
}

# own_entry ID: voter or learner; nothing where etcd's list does not have it with this host's address.
own_entry() {
  etcd_members | pick etcd learner id="$1" peer="https://${ADDRESS:?}:2380" | sed 's/true/learner/; s/false/voter/'
}

# learner_started ID
learner_started() {
  [[ $(etcd_members | pick etcd status id="$1") == started ]]
}

# promote ID: only the leader knows whether a learner has all data, so this is retried until it agrees.
promote() {
  [[ $(own_entry "$1") == voter ]] || etcdctl_at "$HEALTHY_MEMBER" member promote "$1"
}

# initial_cluster: for a new member. etcd compares this list with its members: their number and addresses must match. Names only need to
# differ.
initial_cluster() {
  local id name peer
  etcd_members | pick etcd 'id name peer' | while read -r id name peer; do
    [[ $name != - ]] || name=$id
    [[ $peer != "https://$ADDRESS:2380" ]] || name=$HOST_NAME
    printf '%s=%s\n' "$name" "$peer"
  done | paste -sd,
}

# peer_urls < ADDRESSES: prints the URL at which etcd's other members reach each of them.
peer_urls() {
  sed 's|.*|https://&:2380|'
}

# host_of URL
host_of() {
  local host=${1#https://}
  printf '%s' "${host%%[:,]*}"
}

# majority_without ID...: would a majority of today's voters serve without these? Sets VOTERS, NEEDED and LEFT. Without the members'
# list, as during an election, VOTERS is 0.
majority_without() {
  local list id client
  VOTERS=0 NEEDED=1 LEFT=0
  list=$(etcd_members) || return 1
  while read -r id client; do
    VOTERS=$((VOTERS + 1))
    if [[ " $* " != *" $id "* ]] && serves "$(host_of "$client")"; then LEFT=$((LEFT + 1)); fi
  done < <(pick etcd 'id client' learner=false <<<"$list")
  NEEDED=$((VOTERS / 2 + 1))
  ((LEFT >= NEEDED))
}

# refuse_majority_loss ID...: before these voters are removed.
refuse_majority_loss() {
  local names
  if (($# == 0)) || majority_without "$@"; then return; fi
  ((VOTERS > 0)) || die "the etcd member at $HEALTHY_MEMBER stopped answering" "$RUN_AGAIN"
  names=$(etcd_members | among etcd id "$*" | pick etcd name | paste -sd,)
  die "etcd has $VOTERS voting members and needs $NEEDED; without $names only $LEFT would be healthy" \
    "change fewer hosts at a time, or bring the others back first; nothing was changed"
}

# remove_etcd_member ID NAME: never at the price of the majority. A learner has no vote.
remove_etcd_member() {
  wait_until 60 "a majority without $2" removable "$1" ||
    die "etcd has $VOTERS voting members and needs $NEEDED; without $2 only $LEFT would be healthy" \
      "bring the others back first, then $RUN_AGAIN"
  is_learner "$1" || snapshot_before "the removal of $2"
  note "removing the etcd member $2 ($1)"
  # A member that has been connected for less than five seconds does not count for etcd yet.
  wait_until 60 "etcd to remove $2" member_removed "$1" ||
    die "etcd does not remove the member $2: $(tail -n 1 "$LOG" | cut -c 1-300)" "check etcd's logs on its members"
}

# After an election, for example, etcd may do what it did not confirm in time. The next time it knows no such member.
member_removed() {
  local left
  if etcdctl_at "$HEALTHY_MEMBER" member remove "$1"; then return; fi
  left=$(etcd_members) && [[ -n $left && -z $(pick etcd id id="$1" <<<"$left") ]]
}

# is_learner ID
is_learner() {
  [[ $(etcd_members | pick etcd learner id="$1") == true ]]
}

# The others must be a majority of those that are left: one of two members can leave.
removable() {
  is_learner "$1" || majority_without "$1" ||
    ((VOTERS > 0 && LEFT > (VOTERS - 1) / 2))
}

# remove_members_at ADDRESS NAME: whatever etcd knows there. A leader that still runs hands over first.
remove_members_at() {
  local id ids
  ids=$(member_ids "$1")
  for id in $ids; do
    if tcp_open "$1" 2379; then hand_over_leadership "$id" "$1"; fi
    remove_etcd_member "$id" "$2"
  done
}

# release_member [CONDITION]: before the member on this host stops for a while, the others must be a majority, and one of them leads. An
# update accepts less, and has a condition of its own, which gets the member's id.
release_member() {
  local id
  id=$(member_ids "$ADDRESS")
  wait_until 120 "etcd's other members" "${1:-majority_without}" "$id" ||
    die "etcd has $VOTERS voting members and needs $NEEDED; while $HOST_NAME restarts only $LEFT would be healthy" \
      "bring the others back, then $RUN_AGAIN; nothing was restarted"
  hand_over_leadership "$id" "$ADDRESS"
}

# can_restart ID: a majority serves without it. One or two members, which etcd also has while others join or are replaced, cannot restart
# without a short outage: the other one must be healthy.
can_restart() {
  majority_without "$1" || ((VOTERS == 1 || (VOTERS == 2 && LEFT == 1)))
}

# hand_over_leadership ID ADDRESS: before a leader stops, so that clients do not wait for an election.
hand_over_leadership() {
  local status successor
  status=$(etcdctl_at "$2" endpoint status -w fields 2>>"$LOG") || return 0
  [[ $(status_field MemberID <<<"$status") == "$(status_field Leader <<<"$status")" ]] || return 0
  successor=$(healthy_successor "$1")
  [[ -n $successor ]] || return 0
  note "handing the leadership to $successor"
  etcdctl_at "$2" move-leader "$successor" >>"$LOG" 2>&1 || note "not handed over; there will be an election"
}

healthy_successor() {
  local id client
  while read -r id client; do
    if [[ -n $id ]] && serves "$(host_of "$client")"; then
      printf '%s' "$id"
      return
    fi
  done <<<"$(etcd_members | pick etcd 'id client' id!="$1" learner=false)"
}

# status_field NAME: of `endpoint status -w fields` on standard input.
status_field() {
  sed -n "s/^\"$1\" : \"\{0,1\}\([^\"]*\)\"\{0,1\}\$/\1/p" | tail -n 1
}
