# Prints the backups that this host can restore: a line `place name bytes` for each, where the place is the host's name or `repository`.
: "${HOST_NAME:?}"

export WITHOUT_LOCK=yes

main() {
  [[ ! -d $SNAPSHOTS ]] || find "$SNAPSHOTS" -maxdepth 1 -name '2*.db' -printf "$HOST_NAME %f %s\n"
  load_backup_settings && has_repository || return 0
  open_repository
  read_copies etcd stack
  pick copy 'name bytes' <<<"$COPIES" | sed 's/^/repository /'
}
