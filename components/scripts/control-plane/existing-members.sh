# Checks that an existing etcd, which the user manages, keeps its quorum while hosts restart, or fail on purpose in `kubeadm-ha drill`.
# That matters if its members run on the stack's hosts, as with kubespray. This file only reads from etcd.
# The members are taken from etcd's own list, because ETCD_ENDPOINTS may name only some of them, or a load balancer.
# A "voter" is a member that is not a learner. A member "serves" if it answers a read (first_key_at). ADDRESSES are separated by spaces.
# Uses control-plane/existing-etcd.sh (find_existing_member, first_key_at, last_etcd_error), etcd/etcdctl.sh (etcd_members, host_of).
# Uses lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, die), lib/ports.sh (has_address), lib/records.sh (pick), lib/wait.sh (wait_until).
# Reads the parameters ETCD_ENDPOINTS.

# existing_voters: prints a line `NAME CLIENT-URL PEER-HOST` for each voter, and fails if no member serves.
existing_voters() {
  local HEALTHY_MEMBER list name peer client
  # This sets HEALTHY_MEMBER to the member that etcd_members then asks.
  find_existing_member || return 1
  if ! list=$(etcd_members 2>>"$LOG"); then
    # We log in as the API servers do, and etcd may refuse the list to that user. Then each endpoint counts as one voter.
    [[ $(last_etcd_error) =~ "permission denied"|"user name is empty" ]] || return 1
    for client in $ETCD_ENDPOINTS; do echo "$(host_of "$client") $client $(host_of "$client")"; done
    return
  fi
  # The loop reads the name, the peer URLs and the client URLs of each member that is not a learner.
  while read -r name peer client; do
    peer=$(host_of "https://${peer#*://}") client=${client%%,*}
    # A client URL such as https://127.0.0.1:2379 is useless from another host, so it gets the host of the peer URL instead.
    [[ $client != *://@(127.*|localhost|0.0.0.0):* ]] || client=https://$peer:${client##*:}
    echo "$name $client $peer"
  done < <(pick etcd 'name peer client' learner=false <<<"$list")
}

# is_among ADDRESSES HOST...: succeeds if one of the HOSTs, each a name or an address, resolves to one of the ADDRESSES. If the ADDRESSES
# include the machine that runs this script, all other addresses of this machine match too, because etcd may have a network of its own.
is_among() {
  local host address includes_this_host=no
  for address in $1; do
    if has_address "$address"; then includes_this_host=yes; fi
  done
  for host in "${@:2}"; do
    for address in "$host" $(getent ahostsv4 "$host" | cut -d ' ' -f 1 || true); do
      if [[ " $1 " == *" $address "* ]]; then return 0; fi
      if [[ $includes_this_host == yes ]] && is_address_of_this_host "$address"; then return 0; fi
    done
  done
  return 1
}

is_address_of_this_host() {
  [[ $1 == 127.* ]] || has_address "$1" 2>/dev/null
}

# count_existing_voters ADDRESSES: counts what remains of etcd without the hosts at these addresses. It fails if etcd does not answer.
# It sets these variables, the last two only if THERE is not empty:
#   VOTERS  the number of all voters; 0 if etcd does not answer
#   NEEDED  the quorum
#   THERE   the client URLs of the voters on these hosts
#   LEFT    how many of the other voters serve
#   SILENT  the names and URLs of the other voters that do not serve
count_existing_voters() {
  local voters name client peer other others=()
  VOTERS=0 NEEDED=1 LEFT=0 THERE='' SILENT=''
  voters=$(existing_voters) || return 1
  while read -r name client peer; do
    VOTERS=$((VOTERS + 1))
    if is_among "$1" "$peer" "$(host_of "$client")"; then THERE+="$client "; else others+=("$name $client"); fi
  done <<<"$voters"
  NEEDED=$((VOTERS / 2 + 1))
  [[ -n $THERE ]] || return 0
  for other in "${others[@]}"; do
    name=${other% *} client=${other#* }
    if first_key_at "$client" >/dev/null; then LEFT=$((LEFT + 1)); else SILENT+="${SILENT:+, }$name ($client)"; fi
  done
}

# existing_etcd_survives ADDRESSES MAY-PAUSE: succeeds if these hosts have no voter, or if a quorum serves without them. An etcd of one or
# two members always pauses while a member restarts. MAY-PAUSE=yes accepts that pause, provided that the other member, if any, serves.
existing_etcd_survives() {
  count_existing_voters "$1" || return 1
  [[ -z $THERE ]] || ((LEFT >= NEEDED)) || [[ $2 == yes && $VOTERS -le 2 && -z $SILENT ]]
}

# require_existing_majority NAMES ADDRESSES MAY-PAUSE: ends the step unless existing_etcd_survives succeeds within 120 s. NAMES are the
# hosts' names, for the message.
require_existing_majority() {
  local advice="first move your etcd's members to other hosts, or add members there"
  wait_until 120 "the members of your etcd" existing_etcd_survives "$2" "$3" && return
  ((VOTERS > 0)) || die "your etcd does not answer at $ETCD_ENDPOINTS, so it may not be able to do without $1" \
    "see that enough of its members run for quorum, then $RUN_AGAIN"
  [[ -z $SILENT ]] || advice="see that these members serve, and that $HOST_NAME reaches them: $SILENT"
  die "your etcd has $VOTERS voting members and needs $NEEDED; without $1 only $LEFT would be healthy" "$advice; then $RUN_AGAIN"
}

# existing_members_serve ADDRESS: succeeds if each voter on that host answers a read. A member only does so once it has caught up.
existing_members_serve() {
  local client
  count_existing_voters "$1" || return 1
  for client in $THERE; do first_key_at "$client" >/dev/null || return 1; done
}
