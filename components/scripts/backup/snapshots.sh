# Snapshots of etcd on this host: how they are created, verified and kept. A name has the time, the host and etcd's revision.

SNAPSHOTS=$STATE/snapshots
# Written with the certificates, because it has passwords. Empty if backups are disabled.
BACKUP_SETTINGS_FILE=$STATE/backup.env
# What the last backup on this host has warned of, for check-backups.
BACKUP_WARNINGS=$STATE/backup-warnings
GET_ETCDUTL="copy etcdutl from the release archive of your etcd (3.5.10 or later) to $LIBRARY/etcdutl on every etcd member"

# can_restore [PROGRAM]: does etcdutl have the commands that we need? Without them etcdctl prints its help, and succeeds.
# shellcheck disable=SC2120 # etcd-programs.sh names one
can_restore() {
  [[ $("$LIBRARY/${1:-etcdutl}" snapshot restore --help 2>&1) == *--bump-revision* ]]
}

# backup_warning WHAT FIX: the warning of a backup that systemd runs would only be in the journal.
backup_warning() {
  if [[ $STEP == backup ]]; then warn "$@" >>"$BACKUP_WARNINGS"; fi
  warn "$@"
}

# load_backup_settings: fails if backups are disabled.
load_backup_settings() {
  [[ -s $BACKUP_SETTINGS_FILE ]] || return 1
  # For restic, too.
  set -a
  # shellcheck source=/dev/null
  source "$BACKUP_SETTINGS_FILE"
  set +a
}

# snapshot_names: the oldest first.
snapshot_names() {
  [[ ! -d $SNAPSHOTS ]] || find "$SNAPSHOTS" -maxdepth 1 -name '2*.db' -printf '%f\n' | sort
}

# newest_backup ADDRESS: when it was created, in seconds since 1970, and its name, as etcd's members have recorded it. The member there also
# answers without a majority.
newest_backup() {
  etcdctl_at "$1" get kubeadm-ha/backup/ --prefix --print-value-only --consistency=s | sort -n | tail -n 1
}

# create_snapshot ADDRESS: of the etcd member there. Sets SNAPSHOT, its name. Older ones are deleted only when it is verified.
create_snapshot() {
  local new=$SNAPSHOTS/new.$$ revision
  install -d -m 0700 "$SNAPSHOTS"
  # Left by interrupted runs. Another step may be creating one now.
  find "$SNAPSHOTS" -name 'new.*' -mmin +120 -delete
  refuse_full_disk "$1"
  ETCDCTL_SECONDS=1800 run_or_die "etcd creates no snapshot" "see that the etcd member at $1 is healthy" \
    etcdctl_at "$1" --command-timeout=30m snapshot save "$new"
  if ! is_whole "$new"; then
    rm -f "$new"
    die "the new snapshot of etcd is damaged; it was deleted, and the older ones were kept" "check the disk and etcd's log on $HOST_NAME"
  elif ! can_restore; then
    revision=$(member_revision "$1" || echo 0)
  elif ! revision=$(snapshot_revision "$new"); then
    mv -f "$new" "$SNAPSHOTS/unchecked.db"
    die "etcdutl cannot check the new snapshot: $(tail -n 1 "$LOG" | cut -c 1-300)" \
      "check the disk and etcd's log on $HOST_NAME; the snapshot was kept as $SNAPSHOTS/unchecked.db, and so were the older ones"
  fi
  SNAPSHOT=$(date -u +%Y%m%dT%H%M%SZ)-$HOST_NAME-r$revision.db
  sync -d "$new"
  mv -f "$new" "$SNAPSHOTS/$SNAPSHOT"
  rm -f "$SNAPSHOTS/unchecked.db"
  note "created $SNAPSHOT"
  delete_old_snapshots
}

# snapshot_before WHAT: once in a step that changes etcd's members, unless backups are disabled.
snapshot_before() {
  [[ -z ${SNAPSHOT:-} ]] && load_backup_settings || return 0
  note "a snapshot before $1"
  create_snapshot "$HEALTHY_MEMBER"
}

# refuse_full_disk ADDRESS: etcd stops when its disk is full. As much space as the snapshot takes must be left, and at least 1 GiB.
refuse_full_disk() {
  local size free needed
  size=$(etcdctl_at "$1" endpoint status -w fields 2>>"$LOG" | status_field DBSize)
  size=$((${size:-0} / 1024 / 1024 + 1))
  free=$(df -B1M --output=avail "$SNAPSHOTS" | tail -n 1)
  needed=$((size + (size > 1024 ? size : 1024)))
  ((free >= needed)) || die "no snapshot of etcd: it needs $size MiB, and only $free MiB are free in $SNAPSHOTS; $needed must be free" \
    "make room there, or delete old snapshots (to continue without a snapshot: backup.enabled: false)"
}

# is_whole FILE: etcd appends a SHA-256 to a snapshot, which `snapshot status` does not check.
is_whole() {
  [[ $(head -c -32 "$1" | sha256sum) == "$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')  -" ]]
}

# snapshot_revision FILE: fails if the database is damaged. jq would round a large revision, or print it with an exponent.
snapshot_revision() {
  "$LIBRARY/etcdutl" snapshot status "$1" -w json 2>>"$LOG" | grep -oP '"revision":\K\d+'
}

# member_revision ADDRESS: the member there also answers without a majority.
member_revision() {
  etcdctl_at "$1" endpoint status -w fields 2>>"$LOG" | status_field Revision | grep .
}

# delete_old_snapshots: more than SNAPSHOTS_KEPT, or than fit into SNAPSHOTS_MIB. The newest one stays.
delete_old_snapshots() {
  local names
  mapfile -t names < <(snapshot_names)
  while ((${#names[@]} > 1 && (${#names[@]} > SNAPSHOTS_KEPT || $(du -sm "$SNAPSHOTS" | cut -f 1) > SNAPSHOTS_MIB))); do
    rm -f "$SNAPSHOTS/${names[0]}"
    names=("${names[@]:1}")
  done
}
