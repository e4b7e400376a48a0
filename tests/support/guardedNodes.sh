#!/usr/bin/env bash
# Runs the program ./guard-nodes beside the nodes w1 to w5, each in a network namespace of its own, and prints a line `NAME: RESULT` for an
# idle connection to each. Then w1 loses its power, w2 drops the guard's question, w3 stops listening, w4 stays as it is, and w5 is away
# for two seconds. www-data is the guard's client.
# usage: unshare --net --pid --mount-proc --kill-child guardedNodes.sh
set -euo pipefail

# await COMMAND...: gives up after a minute, so that the next observation shows what is wrong.
await() {
  local deadline=$((SECONDS + 60))
  until "$@" &>/dev/null || ((SECONDS > deadline)); do sleep 0.2; done
}

# on NUMBER COMMAND...
on() {
  nsenter --target "${nodes[$1]}" --net "${@:2}"
}

# drop NUMBER MATCH
drop() {
  on "$1" nft "table ip fault { chain input { type filter hook input priority 0; $2 drop; }; }"
}

# hold NAME NUMBER UID: waits on a connection without sending anything. The file NAME says what has become of it.
hold() {
  # shellcheck disable=SC2016 # The inner shell expands this.
  setpriv --reuid "$3" bash -c 'exec 3<>"/dev/tcp/$1/31883" && echo open && { read -r <&3 || echo closed; }' - "192.168.1.10$2" >"$1" 2>/dev/null &
  await test -s "$1"
}

listens() {
  [[ -n $(on "$1" ss -Hntl sport 31883) ]]
}

ip link set lo up
ip link add lan up type bridge
ip address add 192.168.1.11/24 dev lan
nodes=()
for i in 1 2 3 4 5; do
  # shellcheck disable=SC2016 # These are Perl's variables.
  unshare --net perl -MIO::Socket::INET -e 'my ($server, @open) = IO::Socket::INET->new(LocalPort => 31883, Listen => 50);
    $SIG{USR1} = sub { close $server; sleep }; push @open, $server->accept while 1' &
  nodes[i]=$!
  await grep -qx perl "/proc/$!/comm"
  ip link add "w$i" up master lan type veth peer name eth0 netns "$!"
  on "$i" ip address add "192.168.1.10$i/24" dev eth0
  on "$i" ip link set eth0 up
  await listens "$i"
  hold "w$i" "$i" 33
done
hold other-user 1 1000

capabilities=+net_admin,+dac_read_search
setpriv --reuid 65000 --inh-caps $capabilities --ambient-caps $capabilities bash guard-nodes >guard.log &
sleep 2

drop 2 "tcp dport 9"
drop 3 "tcp dport 9"
kill -USR1 "${nodes[3]}"
drop 5 ""
sleep 2
on 5 nft delete table ip fault

drop 1 ""
begin=$SECONDS
await grep -q closed w1
echo "seconds: $((SECONDS - begin))"
# The others have had their faults for longer, and get some more rounds.
sleep 6
for name in w{1..5} other-user; do echo "$name: $(tail -n 1 "$name")"; done
echo "log: $(sort -u guard.log | paste -s)"
