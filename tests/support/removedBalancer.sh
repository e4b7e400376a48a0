#!/usr/bin/env bash
# Runs keepalived as lb1 to lb3, each in a network namespace of its own, removes lb1 and then lb2, and prints lines `NAME: RESULT`.
# The directory has lbN.conf for three peers, lb2-later.conf and lb3-later.conf without lb1, and the step's input in lbN.leave.
# usage: unshare --net --pid --mount-proc --kill-child removedBalancer.sh
set -euo pipefail

VIRTUAL_IP=192.168.1.9

await() {
  local deadline=$((SECONDS + 60))
  until "$@" &>/dev/null || ((SECONDS > deadline)); do sleep 0.1; done
}

# on HOST COMMAND...
on() {
  BALANCER=$1 nsenter --target "$(<"$1.namespace")" --net "${@:2}"
}

# holders: prints the hosts that have the virtual IP.
holders() {
  local host
  for host in lb1 lb2 lb3; do
    [[ -z $(on "$host" ip -4 -oneline address show to "$VIRTUAL_IP") ]] || echo "$host"
  done | xargs
}

is_held_by() {
  [[ $(holders) == "$1" ]]
}

# reload_others SUFFIX: reloads lb2 and lb3 with the files of this suffix.
reload_others() {
  local host
  for host in lb2 lb3; do
    cp "$host$1.conf" "$host.active"
    kill -HUP "$(<"$host.pid")"
  done
}

# leave HOST: runs the step, and prints its exit code and its first message.
leave() {
  local code=0
  on "$1" bash -s <"$1.leave" >/dev/null 2>"$1.said" || code=$?
  echo "$code $(head -n 1 "$1.said")"
}

# The step's directories are this namespace's own, and systemctl stands for keepalived's unit.
for directory in /run /var/lib /var/log; do mount -t tmpfs tmpfs "$directory"; done
mkdir /var/lib/kubeadm-ha bin
printf 'cluster=c1\nname=lb\nrole=load-balancer\n' >/var/lib/kubeadm-ha/marker
cat >bin/systemctl <<'UNIT'
#!/bin/bash
case $1 in
  start) keepalived --dont-fork --log-console --vrrp --use-file "$PWD/$BALANCER.active" --pid "$PWD/$BALANCER.pid" \
    --vrrp_pid "$PWD/$BALANCER.vrrp" &>>"$BALANCER.log" 9>&- & ;;
  stop) kill "$(<"$BALANCER.pid")" && while [[ -e $BALANCER.pid ]]; do sleep 0.05; done ;;
esac
UNIT
chmod +x bin/systemctl
PATH=$PWD/bin:$PATH

ip link set lo up
ip link add lan up type bridge
for i in 1 2 3; do
  # shellcheck disable=SC2016 # This is Perl's variable.
  unshare --net perl -MIO::Socket::INET -e 'my $server = IO::Socket::INET->new(LocalPort => 6443, Listen => 50); $server->accept while 1' &
  echo $! >"lb$i.namespace"
  await grep -qx perl "/proc/$!/comm"
  ip link add "lb$i" up master lan type veth peer name eth0 netns "$!"
  on "lb$i" ip link set lo up
  on "lb$i" ip address add "192.168.1.1$i/24" dev eth0
  on "lb$i" ip link set eth0 up
  # Each change of an address gets a line that begins with its time.
  on "lb$i" ip -4 -oneline -tshort monitor address >"lb$i.changes" &
  cp "lb$i.conf" "lb$i.active"
  on "lb$i" systemctl start keepalived
  await is_held_by lb1
done
await grep -q 'Entering BACKUP' lb3.log
sleep 2
echo "at first: $(holders)"

reload_others -later
await is_held_by "lb1 lb2"
echo "forgotten without the step: $(holders)"
on lb2 systemctl stop keepalived
on lb3 systemctl stop keepalived
for host in lb2 lb3; do
  cp "$host.conf" "$host.active"
  on "$host" systemctl start keepalived
done
sleep 4
echo "set back: $(holders)"

declare -A lines=()
for host in lb1 lb2 lb3; do lines[$host]=$(wc -l <"$host.changes"); done
echo "step of the holder: $(leave lb1)"
reload_others -later
sleep 4
echo "forgotten after the step: $(holders)"
for host in lb1 lb2 lb3; do tail -n "+$((lines[$host] + 1))" "$host.changes" >"$host.handover"; done

on lb3 systemctl stop keepalived
echo "step without a successor: $(leave lb2)"
await is_held_by lb2
echo "at last: $(holders)"
