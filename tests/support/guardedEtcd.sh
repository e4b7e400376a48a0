#!/usr/bin/env bash
# Runs three members of etcd and the program ./guard-etcd, makes the members sick, and prints a line `WHAT: RESULT` for each observation.
# Root is the guard's client. Each member has its own group, by which the packet filter tells their packets apart.
# usage: unshare --net --pid --mount-proc --kill-child guardedEtcd.sh FOLDER-WITH-ETCD ENDPOINT-ADDRESS
set -euo pipefail

programs=$1
endpoint=$2
LIBRARY=$PWD
# shellcheck source=components/scripts/guard/guards.sh
source "$(dirname -- "$0")/../../components/scripts/guard/guards.sh"

ip link set lo up
mkdir etcd
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout apiserver-etcd-client.key -out etcd/ca.crt -subj /CN=etcd \
  -addext subjectAltName=IP:192.168.1.31,IP:192.168.1.32,IP:192.168.1.33,IP:192.168.1.21,IP:"$endpoint" 2>/dev/null
cp etcd/ca.crt apiserver-etcd-client.crt
cp etcd/ca.crt ca.crt
export ETCDCTL_ENDPOINTS=https://192.168.1.31:2379 ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=ca.crt ETCDCTL_KEY=apiserver-etcd-client.key

members=()
for i in 1 2 3; do
  address=192.168.1.3$i
  ip address add "$address" dev lo
  setpriv --regid "10$i" --clear-groups "$programs/etcd" --name "etcd$i" --{listen,advertise}-client-urls="https://$address:2379" \
    --{listen,initial-advertise}-peer-urls="http://$address:2380" --quota-backend-bytes=1000000 --unsafe-no-fsync \
    --initial-cluster=etcd1=http://192.168.1.31:2380,etcd2=http://192.168.1.32:2380,etcd3=http://192.168.1.33:2380 \
    --client-cert-auth --trusted-ca-file=ca.crt --cert-file=ca.crt --key-file=apiserver-etcd-client.key &>"etcd$i.log" &
  members+=($!)
done

# await COMMAND...: gives up after a minute, so that the next observation shows what is wrong.
await() {
  local deadline=$((SECONDS + 60))
  until "$@" &>/dev/null || ((SECONDS > deadline)); do sleep 0.2; done
}

is_out() {
  [[ $(taken_out) == "$1" ]]
}

# observe WHAT EXPECTED
observe() {
  await is_out "$2"
  echo "$1: $(taken_out)"
}

# connect ADDRESS/PORT [COMMAND...]
connect() {
  if "${@:2}" timeout 20 bash -c "exec 3<>/dev/tcp/$1" 2>/dev/null; then echo connected; else echo refused; fi
}

has_no_idle_connection() {
  [[ -z $(ss -Hnt src "$idle") ]]
}

# drop MATCH...: drops the packets that match, until `nft delete table ip fault`.
drop() {
  nft "table ip fault { chain output { type filter hook output priority 10; $(printf '%s drop; ' "$@") }; }"
}

await "$programs/etcdctl" endpoint health --cluster
capabilities=+net_admin,+dac_read_search
setpriv --reuid 65000 --inh-caps $capabilities --ambient-caps $capabilities bash guard-etcd >guard.log &
guard=$!

kill -STOP "${members[2]}"
exec 3<>/dev/tcp/192.168.1.33/2379
idle=$(ss -Hntp dst 192.168.1.33:2379 | awk -v own="pid=$$," 'index($0, own) { print $4 }')
: "${idle:?}"
observe frozen "etcd etcd3 silent"
await has_no_idle_connection
echo "idle connections: $(ss -Hnt src "$idle" | wc -l)"
echo "client to the frozen member: $(connect 192.168.1.33/2379)"
echo "client to another member: $(connect 192.168.1.31/2379)"
echo "other user to the frozen member: $(connect 192.168.1.33/2379 setpriv --reuid 1000)"

kill -STOP "${members[1]}"
observe "no quorum" ""
kill -CONT "${members[@]}"
await "$programs/etcdctl" endpoint health --cluster
observe thawed ""

drop "meta skgid 103 tcp dport 2380" "ip daddr 192.168.1.33 tcp dport 2380"
observe isolated "etcd etcd3 unhealthy"
nft delete table ip fault
drop "ip daddr 192.168.1.33 tcp dport 2379"
observe unreachable "etcd etcd3 unreachable"
nft delete table ip fault

# Two stand-ins for API servers: that behind the endpoint is ready, and that of the guard's own host hangs.
for address in "$endpoint" 192.168.1.21; do
  ip address add "$address" dev lo
  openssl s_server -quiet -www -cert ca.crt -key apiserver-etcd-client.key -accept "$address:6443" &>/dev/null </dev/null &
  await curl --silent --insecure "https://$address:6443"
done
own=$!
kill -STOP "$own"
drop "tcp dport 2379"
observe "no etcd" "etcd cp1 no-etcd"
echo "load balancer to the own API server: $(connect 192.168.1.21/6443 setpriv --reuid 33)"
echo "root to the own API server: $(connect 192.168.1.21/6443)"
kill -CONT "$own"
observe "ready again" ""
nft delete table ip fault

while "$programs/etcdctl" put "large$((++i))" "$(printf %0100000d 0)" &>/dev/null; do :; done
"$programs/etcdctl" alarm list | grep -q NOSPACE
observe alarm ""
kill -STOP "${members[2]}"
observe "alarm beside a frozen member" "etcd etcd3 silent"

kill -KILL "$guard"
observe killed ""
echo "client after the guard's death: $(connect 192.168.1.33/2379)"
