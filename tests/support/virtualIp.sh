#!/usr/bin/env bash
# Runs keepalived and HAProxy as lb1 to lbN beside the plain hosts `other1` and `other2`, each in namespaces of its own. It plays one
# scenario, and prints lines `NAME: RESULT`. The directory has haproxy.cfg, and lbN.conf and lbN.check for each load balancer.
# usage: unshare --net --pid --mount-proc --kill-child virtualIp.sh SCENARIO CONFIGURE-STEP
set -euo pipefail

VIRTUAL_IP=192.168.1.9
CHECK=/usr/local/lib/kubeadm-ha/check-load-balancer
STEP=$2
BALANCERS=(lb?.conf)
BALANCERS=("${BALANCERS[@]%.conf}")
HOSTS=("${BALANCERS[@]}" other1 other2)
declare -A ADDRESSES=([lb1]=192.168.1.11 [lb2]=192.168.1.12 [lb3]=192.168.1.13 [other1]=192.168.1.21 [other2]=192.168.1.22)

await() {
  local deadline=$((SECONDS + 90))
  until "$@" &>/dev/null || ((SECONDS > deadline)); do sleep 0.25; done
}

# on HOST COMMAND...
on() {
  nsenter --target "$(<"$1.namespace")" --net --mount --wd="$PWD" "${@:2}"
}

holders() {
  local host
  for host in "${BALANCERS[@]}"; do
    [[ -z $(on "$host" ip -4 -oneline address show to "$VIRTUAL_IP") ]] || echo "$host"
  done | xargs
}

is_held_by() {
  [[ $(holders) == "$1" ]]
}

# await_holder NAME HOST: waits until the host alone has the virtual IP, and reports the holders.
await_holder() {
  await is_held_by "$2"
  echo "$1: $(holders)"
}

takeovers() {
  cat lb?.log | grep -c 'Entering MASTER'
}

# watch NAME SECONDS: reports the holders after that time, and how often a host has taken the virtual IP meanwhile.
watch() {
  local before
  before=$(takeovers)
  sleep "$2"
  echo "$1: $(holders) after $(($(takeovers) - before)) takeovers"
}

verdicts() {
  local host
  for host in "${BALANCERS[@]}"; do on "$host" cut -d ' ' -f 1 /run/kubeadm-ha-link/verdict; done | xargs
}

has_verdicts() {
  [[ $(verdicts) == "$1" ]]
}

# await_verdicts NAME VERDICTS
await_verdicts() {
  await has_verdicts "$2"
  echo "$1: $(verdicts)"
}

is_in_state() {
  grep Entering "$1.log" | tail -n 1 | grep -q "$2"
}

# filter HOST RULES: replaces the rules by which the host drops what it receives.
filter() {
  on "$1" nft "table ip fault; delete table ip fault; table ip fault { chain input { type filter hook input priority -10; $2 }; }"
}

# lose HOST [MATCH]: makes the host's link lose 30 % of these packets in both directions.
lose() {
  local host loss="${2:-} numgen random mod 100 < 30 drop;"
  for host in "${HOSTS[@]}"; do
    if [[ $host == "$1" || $1 == all ]]; then filter "$host" "iif != lo $loss"; else filter "$host" "ip saddr ${ADDRESSES[$1]} $loss"; fi
  done
}

mend() {
  local host
  for host in "${HOSTS[@]}"; do filter "$host" ''; done
}

create_interface() {
  on "$1" sh -ec "ip link add eth0 address 02:00:00:00:00:${ADDRESSES[$1]##*.} type bridge; ip link set port master eth0 up
    ip address add ${ADDRESSES[$1]}/24 dev eth0; ip link set eth0 up"
}

start_host() {
  unshare --net --mount sleep infinity &
  echo $! >"$1.namespace"
  await grep -qx sleep "/proc/$!/comm"
  ip link add name "$1" up master lan type veth peer name port netns "$!"
  on "$1" sh -ec 'ip link set lo up; echo 2 >/proc/sys/net/ipv4/conf/all/rp_filter
    mount -t tmpfs -o mode=755 tmpfs /run; mount -t tmpfs -o mode=755 tmpfs /usr/local/lib'
  create_interface "$1"
}

# start_balancer HOST: does what the step and keepalived's unit do. The filter of VRRP is the step's own.
start_balancer() {
  local host peers=''
  for host in "${BALANCERS[@]}"; do [[ $host == "$1" ]] || peers+=" ${ADDRESSES[$host]}"; done
  on "$1" bash -ec "$(grep -v '^: ' "$STEP")
    vrrp_peers() { printf '%s\n' $peers; }; write_if_changed() { nft --file - <<<\"\$3\"; }; run_logged() { :; }; add_to_baseline() { :; }
    restrict_vrrp; install -d -o nobody \$LINK_DIRECTORY; install -D $1.check $CHECK"
  on "$1" haproxy -W -D -f haproxy.cfg -p /run/haproxy.pid &>"$1.haproxy"
  cp "$1.conf" "$1.active"
  on "$1" keepalived --dont-fork --log-console --vrrp --use-file "$PWD/$1.active" &>"$1.log" &
}

signal_haproxy() {
  pkill "-$2" --parent "$(on "$1" cat /run/haproxy.pid)"
}

lossy_holder() {
  local began=$SECONDS
  lose lb1
  await is_in_state lb1 FAULT
  await is_held_by lb2
  echo "seconds until the move: $((SECONDS - began))"
  watch "with a lossy holder" 10
  echo "verdicts with a lossy holder: $(verdicts)"
  mend
  began=$SECONDS
  await is_in_state lb1 BACKUP
  echo "seconds until it is a standby: $((SECONDS - began))"
  watch "after its recovery" 3
}

last_resort() {
  lose lb1
  await is_in_state lb1 FAULT
  await_holder "with a lossy holder" lb2
  on lb2 ip link set eth0 down
  await_holder "without another load balancer" lb1
  watch "alone" 6
}

# A standby needs a second to notice a loss, in which it may miss three advertisements by chance. So these begin with the pings.
lossy_others() {
  lose other1
  watch "with a lossy worker" 10
  echo "verdicts with a lossy worker: $(verdicts)"
  lose lb2 'ip protocol icmp'
  await_verdicts "verdicts with a lossy standby" "good lossy good"
  lose lb2
  watch "with a lossy standby" 25
}

all_lossy() {
  lose all 'ip protocol icmp'
  await_verdicts "verdicts" "lossy lossy lossy"
  lose all
  on other1 bash -c "while sleep 0.1; do echo >/dev/udp/${ADDRESSES[lb1]}/8405; done" 2>/dev/null &
  watch "with a stranger's offers" 30
}

firewalls() {
  local host
  for host in "${HOSTS[@]}"; do filter "$host" 'ip protocol { icmp, udp } drop;'; done
  watch "without pings" 8
  echo "verdicts without pings: $(verdicts)"
  for host in "${HOSTS[@]}"; do filter "$host" 'ct state established accept; icmp type echo-request limit rate over 2/second drop;'; done
  watch "with limited pings" 10
  echo "verdicts with limited pings: $(verdicts)"
}

standby_faults() {
  on lb2 ip route flush dev eth0
  watch "with a standby without routes" 8
  on lb2 ip route add 192.168.1.0/24 dev eth0
  await is_in_state lb2 BACKUP
  on lb2 ip link delete eth0
  await is_in_state lb2 FAULT
  create_interface lb2
  watch "with a new interface" 8
  on lb1 ip link set eth0 down
  await_holder "after the holder's death" lb2
}

# reload HOST [SED-SCRIPT]: gives keepalived its configuration with this edit.
reload() {
  sed "${2:-}" "$1.conf" >"$1.active"
  on "$1" /usr/local/sbin/systemctl reload
}

# The configuration of older releases has no check of the link.
update() {
  local host before
  for host in "${BALANCERS[@]}"; do reload "$host" '/^vrrp_script link/,/^}/d; /^ *link$/d'; done
  sleep 4
  before=$(takeovers)
  for host in "${BALANCERS[@]}"; do
    reload "$host"
    sleep 4
  done
  echo "after an update: $(holders) after $(($(takeovers) - before)) takeovers"
}

overload() {
  local loops=()
  for _ in {1..12}; do
    while :; do :; done &
    loops+=($!)
  done
  watch "in an overload" 20
  echo "verdicts in an overload: $(verdicts)"
  kill "${loops[@]}"
  signal_haproxy lb1 STOP
  await_holder "with a frozen HAProxy" lb2
}

# systemctl stands for keepalived's unit.
mount -t tmpfs -o mode=755 tmpfs /usr/local/sbin
# shellcheck disable=SC2016 # The stub expands this.
printf '#!/bin/bash\n[[ $1 == reload ]] && kill -HUP "$(</run/keepalived.pid)"\n' >/usr/local/sbin/systemctl
chmod +x /usr/local/sbin/systemctl
PATH=/usr/local/sbin:$PATH

ip link add lan up type bridge
for name in "${HOSTS[@]}"; do start_host "$name"; done
for name in "${BALANCERS[@]}"; do
  start_balancer "$name"
  await is_held_by lb1
  [[ $name == lb1 ]] || await is_in_state "$name" BACKUP
done
sleep 5
echo "at first: $(holders)"
"$1"
