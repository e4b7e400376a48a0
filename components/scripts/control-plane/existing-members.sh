# Checks that an existing etcd, which the user manages, keeps its quorum while hosts restart, or fail on purpose in `kubeadm-ha drill`.
# That matters if its members run on the stack's hosts, as with kubespray. This file only reads from etcd.
# ADDRESSES are separated by spaces.
# Uses control-plane/existing-etcd.sh (die_without_existing_etcd, existing_voters, first_key_at), etcd/etcdctl.sh (host_of).
# Uses etcd/quorum.sh (describe_shortage, has_quorum, voters_in), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die), lib/ports.sh (has_address).
# Uses lib/wait.sh (wait_for_output).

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

# locate_existing_voters ADDRESSES: prints `there NAME CLIENT-URL` for each voter on the hosts at these addresses, and `elsewhere NAME
# CLIENT-URL` for each other one. It fails if etcd does not answer.
locate_existing_voters() {
  local voters name client peer
  voters=$(existing_voters) || return 1
  while read -r name client peer; do
    if is_among "$1" "$peer" "$(host_of "$client")"; then echo "there $name $client"; else echo "elsewhere $name $client"; fi
  done <<<"$voters"
}

# poll_existing_voters < LOCATED-VOTERS: prints a POLL (etcd/quorum.sh), in which each voter `elsewhere` has become `serves` or `silent`.
poll_existing_voters() {
  local state name client
  while read -r state name client; do
    if [[ $state == elsewhere ]]; then
      if first_key_at "$client" >/dev/null; then state=serves; else state=silent; fi
    fi
    echo "$state $name $client"
  done
}

# silent_in POLL: prints `NAME (URL), …` for the silent voters.
silent_in() {
  awk '$1 == "silent" { printf "%s%s (%s)", comma, $2, $3; comma = ", " }' <<<"$1"
}

# existing_etcd_survives ADDRESSES MAY-PAUSE: succeeds if these hosts have no voter, or if a quorum serves without them. It prints the poll.
# An etcd of one or two members always pauses while a member restarts. MAY-PAUSE=yes accepts that, provided that no other member is silent.
existing_etcd_survives() {
  local voters poll
  voters=$(locate_existing_voters "$1") || return 1
  grep -q ^there <<<"$voters" || return 0
  poll=$(poll_existing_voters <<<"$voters")
  echo "$poll"
  has_quorum "$poll" || [[ $2 == yes && $(voters_in "$poll") -le 2 && -z $(silent_in "$poll") ]]
}

# require_existing_majority NAMES ADDRESSES MAY-PAUSE: ends the step unless existing_etcd_survives succeeds within 120 s. NAMES are the
# hosts' names, for the message.
require_existing_majority() {
  local poll silent advice="first move your etcd's members to other hosts, or add members there"
  poll=$(wait_for_output 120 "the members of your etcd" existing_etcd_survives "$2" "$3") && return
  [[ -n $poll ]] || die_without_existing_etcd "it may not be able to do without $1"
  silent=$(silent_in "$poll")
  [[ -z $silent ]] || advice="see that these members serve, and that $HOST_NAME reaches them: $silent"
  die "your $(describe_shortage "$poll" "without $1")" "$advice; then $RUN_AGAIN"
}

# existing_members_serve ADDRESS: prints the client URLs of the voters on that host, and succeeds if each answers a read. A member only does
# so once it has caught up.
existing_members_serve() {
  local clients client
  clients=$(locate_existing_voters "$1" | awk '$1 == "there" { print $3 }' | paste -sd ' ') || return 1
  echo "$clients"
  for client in $clients; do first_key_at "$client" >/dev/null || return 1; done
}
