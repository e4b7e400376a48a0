#!/usr/bin/bash
# systemctl on an etcd host. Its service etcd starts, or fails, as etcd itself would, in the cluster of etcdctl.sh:
#   /etcd/started   when it was started, in seconds
#   /etcd/starts    a line for each start
#   /etcd/broken    it ends at each start while its unit contains this text
#   /etcd/loading   how many times it is not active yet because it loads its data
set -euo pipefail

setting() {
  { cat /etc/etcd/etcd.env /run/kubeadm-ha/etcd-start.env 2>/dev/null || true; } | sed -n "s/^ETCD_$1=//p" | tail -n 1
}
load address /etc/etcd/etcd.env
if [[ $address =~ ETCD_LISTEN_PEER_URLS=https://([^:]*):2380 ]]; then address=${BASH_REMATCH[1]}; else address=''; fi
data=/var/lib/etcd/member

# write_data ID: of a member, on this host.
write_data() {
  mkdir -p "$data/wal"
  echo "$1" >"$data/id"
  touch "$data/wal/0.wal"
}

broken() {
  [[ -e /etcd/broken ]] && grep -qF "$(</etcd/broken)" /etc/systemd/system/etcd.service
}

start() {
  echo "${EPOCHREALTIME%.*}" >/etcd/started
  echo >>/etcd/starts
  ! broken || {
    rm -f "/etcd/up/$address"
    return 0
  }
  local name id wanted
  name=$(setting NAME)
  if compgen -G "$data/wal/*.wal" >/dev/null; then
    # A removed member ends.
    grep -q "^$(<"$data/id"), " /etcd/members || return 0
  elif [[ $(setting INITIAL_CLUSTER_STATE) == new ]]; then
    [[ $(setting INITIAL_CLUSTER) == "$name=https://$address:2380" ]] || return 0
    echo "first-$(setting INITIAL_CLUSTER_TOKEN), started, $name, https://$address:2380, https://$address:2379, false" >/etcd/members
    write_data "first-$(setting INITIAL_CLUSTER_TOKEN)"
  else
    mkdir -p "$data/snap"
    wanted=$(setting INITIAL_CLUSTER | tr ',' '\n' | sed 's/.*=//' | sort)
    [[ $wanted == "$(awk -F', ' '{ print $4 }' /etcd/members | sort)" ]] || return 0
    id=$(awk -F', ' -v url="https://$address:2380" '$4 == url && $2 == "unstarted" { print $1 }' /etcd/members)
    [[ -n $id ]] || return 0
    sed -i "s|^$id, .*|$id, started, $name, https://$address:2380, https://$address:2379, true|" /etcd/members
    write_data "$id"
  fi
  touch "/etcd/up/$address"
}

runs() { [[ -n $address && -e /etcd/up/$address ]]; }

case "$*" in
  'start --no-block etcd') runs || start ;;
  'restart --no-block etcd') start ;;
  'enable --now kubeadm-ha-restore-rules.timer') ;;
  'stop etcd') [[ -z $address ]] || rm -f "/etcd/up/$address" ;;
  'is-active -q etcd')
    ! countdown /etcd/loading || exit 3
    runs
    ;;
  'show -p NRestarts --value etcd')
    load restarts /etcd/restarts 7
    ! broken || restarts=$((restarts + 1))
    echo "$restarts" >/etcd/restarts
    echo "$restarts"
    ;;
  'show -p InvocationID --value etcd') [[ ! -e /etcd/starts ]] || wc -l </etcd/starts ;;
  'enable etcd') touch /etcd/enabled ;;
  'reset-failed etcd' | daemon-reload) ;;
  'show -p NeedDaemonReload --value etcd') echo no ;;
  'show -p ActiveState --value etcd') if runs; then echo active; else echo inactive; fi ;;
  'show -p MainPID --value etcd') if runs; then echo 4711; else echo 0; fi ;;
  'show -p ExecMainStartTimestamp --value etcd') [[ ! -e /etcd/started ]] || date -u -d "@$(</etcd/started)" '+%a %F %T UTC' ;;
  *)
    echo "unexpected call: systemctl $*" >&2
    exit 97
    ;;
esac
