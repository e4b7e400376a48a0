# The user etcd. An external etcd runs as this user, and with the hardened profile it owns the folder of a stacked one.
# Uses lib/commands.sh (attempt, run_logged), lib/files.sh (write_if_changed).

# create_etcd_user: the file that says so is written first, because only a user that we have created is removed again.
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
