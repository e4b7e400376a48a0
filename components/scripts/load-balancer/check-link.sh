# The part of keepalived's check that keeps the virtual IP away from a link that loses packets (docs/develop/design.md#the-virtual-ip).
# Each second, a round of pings goes to the other load balancers and the API servers' hosts. A load balancer with a clean link offers to
# take over by a datagram to OFFER_PORT.
# Reads the parameters OFFER_PORT.
: "${OFFER_PORT:=}"

# The file has one line: the verdict, the last five rounds that showed anything (`x` with loss, `o` clean), and the uptime at the last loss.
LINK_VERDICT=/run/kubeadm-ha-link/verdict

# check_link VIRTUAL-IP PEERS PINGED: plays a round, and fails if this host should leave the virtual IP to another.
check_link() {
  local results round='' verdict rounds peer
  results=$(ping_all "$3")
  # One clean path shows that the loss on the others is not this link's.
  if [[ $results == *clean* ]]; then round=o; elif [[ $results == *lossy* ]]; then round=x; fi
  read -r verdict rounds _ <<<"$(record_round "$round")"
  if [[ $verdict == good && $round != x ]]; then
    for peer in $2; do
      if [[ $round$rounds == oooooo && $results == *"lossy $peer "* ]]; then offer_to "$peer"; fi
    done
  elif is_own_address "$1"; then
    # If all links lose packets, no offer comes, and the holder stays.
    [[ "$verdict $round" != "lossy x" ]] || ! timeout 1.5 socat -u -t 0 "UDP4-RECVFROM:$OFFER_PORT" /dev/null
  else
    # This standby would miss advertisements, and take the address from a working holder. So it only takes part if nobody answers there.
    # The answer may be its own, if it has taken the address meanwhile.
    ! ping -n -q -c 1 -i 0.025 -w 2 "$1" &>/dev/null || is_own_address "$1"
  fi
}

# ping_all ADDRESSES: prints `clean ADDRESS ` for each host that answers all 16 pings, and `lossy ADDRESS ` if three or more answers
# are missing between its first and its last. So a host that is down, a firewall and a late answer are no loss. The kernel answers pings,
# so neither is an overloaded host.
ping_all() {
  local address
  {
    for address in $1; do ping -n -c 16 -i 0.025 -W 0.2 "$address" 2>/dev/null & done
    wait
  } | awk -F '[ :=]+' '
    / bytes from / && !seen[$4, $6]++ { if (!answers[$4]++) first[$4] = $6; last[$4] = $6 }
    END { for (host in answers) if (answers[host] == 16) print "clean", host, ""
      else if (last[host] - first[host] + 1 - answers[host] >= 3) print "lossy", host, "" }'
}

# record_round ROUND: updates the verdict, and prints its line. A link is `lossy` after five rounds with loss in a row, `recovering` from
# the next clean round, and `good` after a minute without loss.
record_round() {
  local verdict=good rounds=----- lost_at=0 now
  [[ ! -s $LINK_VERDICT ]] || read -r verdict rounds lost_at <"$LINK_VERDICT"
  read -r now _ </proc/uptime
  now=${now%.*}
  [[ -z $1 ]] || rounds=${rounds#?}$1
  [[ $1 != x ]] || lost_at=$now
  if ((${now//[^0-9]/} - ${lost_at//[^0-9]/} >= 60)); then
    verdict=good
  elif [[ $rounds == xxxxx ]]; then
    verdict=lossy
  elif [[ $verdict != good ]]; then
    verdict=recovering
  fi
  echo "$verdict $rounds $lost_at"
  # Overwriting in place needs no further program, and shows no reader an empty file. The padding covers a longer line.
  printf '%-31s\n' "$verdict $rounds $lost_at" 1<>"$LINK_VERDICT"
}

# offer_to PEER: tells a peer that this host could take over, if its own service answers. Some of the datagrams will be lost.
offer_to() {
  timeout 2 "$0" once 2>/dev/null || return 0
  for _ in {1..5}; do echo 2>/dev/null >"/dev/udp/$1/$OFFER_PORT" || true; done
}

# has_good_link: succeeds if none of the last five rounds had loss.
has_good_link() {
  ! grep -qs x "$LINK_VERDICT"
}

is_own_address() {
  [[ -n $(ip -4 -oneline address show to "$1") ]]
}
