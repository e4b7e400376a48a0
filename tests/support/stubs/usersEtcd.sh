#!/usr/bin/bash
# Goes in front of etcdSystemctl.sh on a host with the user's own etcd service:
#   /etcd/users-service   its unit, the host's address and its data folder
#   /etcd/user-runs       it runs
#   /etcd/harm            it has started without its data or its files, or beside ours
read -r users_unit users_address users_data </etcd/users-service
units=/etc/systemd/system

start_users() {
  holds "$units/$users_unit" "the user's unit" || return 1
  [[ ! -e /etcd/user-runs ]] || return 0
  [[ -e $users_data/member/id && ! -e /etcd/up/$users_address ]] || touch /etcd/harm
  for file in /etc/etcd/pki/server.key /usr/local/bin/etcd $units/etcd.service.d/override.conf; do
    holds "$file" "the user's" || touch /etcd/harm
  done
  touch /etcd/user-runs "/etcd/up/$users_address"
}

case "$*" in
  "start --no-block $users_unit")
    start_users
    exit
    ;;
  'stop '*.service)
    if [[ -e /etcd/user-runs ]]; then running=$users_unit; else running=etcd.service; fi
    [[ $2 != "$running" ]] || rm -f /etcd/user-runs "/etcd/up/$users_address"
    exit
    ;;
  'show -p MainPID --value '*.service)
    echo 0
    exit
    ;;
  'reset-failed '*.service) exit ;;
  "cat $users_unit") exec cat "$units/$users_unit" ;;
  boot)
    rm -f /etcd/user-runs "/etcd/up/$users_address"
    start_users || true
    holds $units/etcd.service 'Written by kubeadm-ha' || exit 0
    [[ ! -e /etcd/user-runs && -e /var/lib/etcd/member/id ]] || touch /etcd/harm
    set -- start --no-block etcd
    ;;
esac
