# Asks the members of a stacked or an external etcd. etcdctl talks to them directly, so this works while the API server is down, and from a
# host that is not a member yet. A "voter" is a full member, and a "learner" a new member without a vote.
# An argument ASKED is the address of the member that gets the request, which healthy_member finds. An argument HOSTS has a line that begins
# with `NAME ADDRESS` for each host that may have a member.
# Uses lib/lib.sh (LIBRARY, LOG, PKI, die), lib/paths.sh (ETCD_DATA), lib/ports.sh (tcp_open), lib/records.sh (among, except, pick).

# The time limit of a call of etcdctl_at.
ETCDCTL_SECONDS=20
# etcdctl finds ca.crt, client.crt and client.key here.
ETCDCTL_KEYS=$PKI/etcd

# limit_etcdctl SECONDS: shortens that limit, for a step that must answer even if etcd hangs.
limit_etcdctl() {
  ETCDCTL_SECONDS=$1
}

# with_etcdctl_keys DIRECTORY COMMAND...: runs the command, in which etcdctl logs in with the files of this directory.
with_etcdctl_keys() {
  local ETCDCTL_KEYS=$1
  "${@:2}"
}

# has_data: succeeds if the member has a write-ahead log. Directories prove nothing, because even an etcd that fails to start creates them.
has_data() {
  compgen -G "$ETCD_DATA/member/wal/*.wal" >/dev/null
}

# etcdctl_at ADDRESS[:PORT] ARGUMENTS...: runs etcdctl against this member.
etcdctl_at() {
  etcdctl_within "$ETCDCTL_SECONDS" "$@"
}

# etcdctl_within SECONDS ADDRESS[:PORT] ARGUMENTS...: is etcdctl_at with a time limit of its own.
etcdctl_within() {
  local seconds=$1 address=$2
  shift 2
  [[ $address == *:* ]] || address+=:2379
  timeout "$seconds" "$LIBRARY/etcdctl" --endpoints="https://$address" --dial-timeout="${READ_SECONDS:-2}s" --command-timeout=5s \
    --cacert="$ETCDCTL_KEYS/ca.crt" --cert="$ETCDCTL_KEYS/client.crt" --key="$ETCDCTL_KEYS/client.key" "$@" </dev/null
}

# serves ADDRESS: succeeds if this member answers a read, which needs quorum. A learner never does. `endpoint health` is not used,
# because it also fails when the store is full.
serves() {
  tcp_open "$1" 2379 && etcdctl_at "$1" get kubeadm-ha/cluster --keys-only >>"$LOG" 2>&1
}

# healthy_member HOSTS [EXCEPT-ADDRESS]: prints the address of the first member that serves, or fails.
healthy_member() {
  local address
  for address in $(pick host address address!="${2:-}" <<<"$1"); do
    if serves "$address"; then
      echo "$address"
      return
    fi
  done
  return 1
}

# etcd_record ASKED FIELD: prints the value of kubeadm-ha's own key `kubeadm-ha/FIELD` in etcd, or nothing if it is not set.
etcd_record() {
  etcdctl_at "$1" get "kubeadm-ha/$2" --print-value-only
}

# etcd_members ASKED [OPTION]: prints `id status name peer client learner` for each member. `peer` and `client` are URLs, and `learner` a
# boolean. A member that has never started has - for its name and its client URL.
etcd_members() {
  etcdctl_at "$1" member list "${@:2}" |
    awk -F', ' '{ print $1, $2, ($3 == "" ? "-" : $3), $4, ($5 == "" ? "-" : $5), $6 }'
}

# recorded_etcd_members ASKED: prints the lines of an external etcd's record whose members etcd has. The record of a restored snapshot also
# lists members that have left since.
recorded_etcd_members() {
  local recorded members
  { recorded=$(etcd_record "$1" members) && members=$(etcd_members "$1"); } || return 1
  among member name "$(pick etcd name <<<"$members")" <<<"$recorded"
}

# member_ids ASKED ADDRESS...: prints the ids of the members with these peer addresses.
member_ids() {
  etcd_members "$1" | among etcd peer "$(printf 'https://%s:2380 ' "${@:2}")" | pick etcd id
}

# leaving_ids ASKED STAYING ADDRESS...: prints the ids of the members with these peer addresses, except those with a name in STAYING.
# The address alone is not enough, because a host that stays may have been given the address of a member that leaves.
leaving_ids() {
  etcd_members "$1" | except etcd name "$2" | among etcd peer "$(printf 'https://%s:2380 ' "${@:3}")" | pick etcd id
}

# own_membership ASKED ID: prints `voter` or `learner`, or nothing if etcd has no such member with this host's address.
own_membership() {
  etcd_members "$1" | pick etcd learner id="$2" peer="https://${ADDRESS:?}:2380" | sed 's/true/learner/; s/false/voter/'
}

# learner_started ASKED ID: succeeds once the new member has contacted the cluster.
learner_started() {
  [[ $(etcd_members "$1" | pick etcd status id="$2") == started ]]
}

# promote ASKED ID: makes a learner a voter. Only the leader knows whether the learner has all data, so callers repeat this.
promote() {
  [[ $(own_membership "$1" "$2") == voter ]] || etcdctl_at "$1" member promote "$2"
}

# initial_cluster ASKED: prints the value of --initial-cluster for this host's new member. etcd requires that the number of members and
# their addresses match its own list. The names only need to differ from each other, so a member without a name gets its id.
initial_cluster() {
  local id name peer
  etcd_members "$1" | pick etcd 'id name peer' | while read -r id name peer; do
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

# is_learner ASKED ID: succeeds if the member has no vote yet.
is_learner() {
  [[ $(etcd_members "$1" | pick etcd learner id="$2") == true ]]
}

# leads ADDRESS: succeeds if this member is the leader.
leads() {
  local status
  status=$(etcdctl_at "$1" endpoint status -w fields 2>>"$LOG") &&
    [[ $(status_field MemberID <<<"$status") == "$(status_field Leader <<<"$status")" ]]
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
