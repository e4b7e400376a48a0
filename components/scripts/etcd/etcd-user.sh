# Creates and removes the user etcd. An external etcd runs as this user, which in the hardened profile also owns a stacked etcd's directory.
# Uses lib/commands.sh (attempt, run_logged), lib/files.sh (write_if_changed), lib/lib.sh (STATE).

# create_etcd_user: creates the user if it is missing. A file records that first, because only a user that we have created is removed again.
create_etcd_user() {
  if getent passwd etcd >/dev/null; then return; fi
  write_if_changed "$STATE/etcd-user" 0600 etcd
  run_logged useradd --system --user-group --no-create-home --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd
}

remove_etcd_user() {
  [[ -f $STATE/etcd-user ]] || return 0
  attempt userdel etcd
  rm -f "$STATE/etcd-user"
}
