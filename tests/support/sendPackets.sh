#!/usr/bin/env bash
# Loads the rules on standard input into a new network namespace, the host. Then each client sends the host a packet to each port, from
# a namespace of its own. Prints a line for each client, with the ports whose packets have passed the rules.
# usage: unshare --net sendPackets.sh 'PORT/PROTOCOL...' 'INTERFACE ADDRESS'...
set -euo pipefail

ports=$1
shift
nft -f -
nft -f - <<'RULES'
table inet test {
  set passed { type inet_proto . inet_service; flags dynamic; }
  chain translate { type nat hook prerouting priority -100; tcp dport { 10443, 30443 } dnat ip to 10.244.9.9; }
  chain record { type filter hook prerouting priority -50; add @passed { meta l4proto . th dport }; }
}
RULES
ip link set lo up

for client; do
  read -r interface address <<<"$client"
  if [[ $address == *:* ]]; then host=2001:db8::21 options=(nodad); else host=192.168.1.21 options=(); fi
  exec 3< <(exec unshare --net bash -c 'echo; exec sleep 60')
  namespace=$!
  read -r <&3
  ip link add "$interface" up address 02:00:00:00:00:01 type veth peer name eth0 netns "$namespace"
  ip address add "$host" dev "$interface" "${options[@]}"
  ip route add "$address" dev "$interface"
  nft flush set inet test passed
  # shellcheck disable=SC2016 # The inner shell expands these.
  nsenter --target "$namespace" --net bash -ec '
    ip link set eth0 up
    ip address add "$1" dev eth0 $4
    ip route add "$2" dev eth0
    ip neighbor add "$2" lladdr 02:00:00:00:00:01 dev eth0
    for port in $3; do timeout 2 bash -c "echo >/dev/${port#*/}/$2/${port%/*}" 2>/dev/null & done
    wait' - "$address" "$host" "$ports" "${options[*]}"
  passed=$(nft --numeric list set inet test passed)
  for port in $ports; do
    [[ $port == */tcp ]] && protocol=6 || protocol=17
    [[ $passed != *[[:space:]]"$protocol . ${port%/*}"[,\ ]* ]] || echo "$port"
  done | xargs
  ip link delete "$interface"
  kill "$namespace"
done
