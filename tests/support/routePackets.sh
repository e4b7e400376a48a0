#!/usr/bin/env bash
# Loads the rules on standard input into a new network namespace, a node with one pod. The node translates addresses as kube-proxy and a
# pod network do. It is the router of the namespaces `pod`, `lan` (its hosts' network) and `public` (behind a second card). Each attempt
# opens a connection, and prints `answered`, `passed` if its first packet got through without an answer, or `dropped`.
# usage: unshare --net --mount routePackets.sh POD-INTERFACE 'NAMESPACE SOURCE DESTINATION PORT'...
set -euo pipefail

# connect NAMESPACE INTERFACE IPV4-PREFIX IPV6-PREFIX: the node gets the address 1 in these networks, and the namespace the address 7.
connect() {
  ip netns add "$1"
  ip link add "$2" up address 02:00:00:00:00:01 type veth peer name eth0 address 02:00:00:00:00:07 netns "$1"
  ip -n "$1" link set lo up
  ip -n "$1" link set eth0 up
  ip address add "${3}1/24" dev "$2"
  ip address add "${4}1/64" dev "$2" nodad
  ip -n "$1" address add "${3}7/24" dev eth0
  ip -n "$1" address add "${4}7/64" dev eth0 nodad
  ip -n "$1" neighbor add "${4}1" lladdr 02:00:00:00:00:01 dev eth0
  ip neighbor add "${4}7" lladdr 02:00:00:00:00:07 dev "$2"
  ip -n "$1" route add default via "${3}1"
  ip -n "$1" route add default via "${4}1"
}

# attempt NAMESPACE SOURCE DESTINATION PORT: no program listens, so a refusal is the answer.
attempt() {
  local said gateway options=()
  [[ $2 != *:* ]] || options=(nodad)
  gateway=$(ip -n "$1" route get "$3" | sed -nE 's/.* (via \S+).*/\1/p')
  [[ -n $(ip -n "$1" address show to "$2") ]] || ip -n "$1" address add "$2" dev eth0 "${options[@]}"
  # shellcheck disable=SC2086 # two words, or none
  ip -n "$1" route replace "$3" $gateway dev eth0 src "$2"
  nft reset counter inet test passed >/dev/null
  said=$(ip netns exec "$1" timeout 0.9 bash -c "exec 3<>/dev/tcp/$3/$4" 2>&1) || true
  if [[ $said == *refused* ]]; then
    echo answered
  elif [[ $(nft list counter inet test passed) == *"packets 0 "* ]]; then
    echo dropped
  else
    echo passed
  fi
}

mount -t tmpfs none /run
nft -f -
sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv4.conf.{all,default}.rp_filter=0 net.ipv6.conf.default.accept_dad=0
ip link set lo up
connect pod "$1" 10.244.0. fd00:244::
connect lan eth0 192.168.1. 2001:db8::
connect public eth1 10.100.0. 2001:db8:1::
ip route add default via 192.168.1.7
ip route add default via 2001:db8::7
# kube-proxy's mode ipvs gives the node the address of each Service.
ip address add 10.96.0.53 dev lo
nft -f - <<'RULES'
table inet test {
  counter passed {}
  chain translate {
    type nat hook prerouting priority -100;
    ip daddr { 10.96.0.10, 10.0.240.1 } dnat ip to 10.244.0.7
    ip6 daddr { fd00:96::10, 2001:db8:240::1 } dnat ip6 to fd00:244::7
    fib daddr type local tcp dport { 8081, 30080 } dnat ip to 10.244.0.7
    fib daddr type local tcp dport { 8081, 30080 } dnat ip6 to fd00:244::7
  }
  chain hide {
    type nat hook postrouting priority 100;
    ip saddr 10.244.0.0/16 ip daddr != 10.244.0.0/16 masquerade
    ip6 saddr fd00:244::/56 ip6 daddr != fd00:244::/56 masquerade
  }
  chain forward { type filter hook forward priority 0; tcp flags syn counter name passed; }
  chain input { type filter hook input priority 0; tcp flags syn counter name passed; }
}
RULES

for words in "${@:2}"; do
  # shellcheck disable=SC2086 # four words
  attempt $words
done
