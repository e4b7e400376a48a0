# Creates, verifies and rotates the snapshots of etcd on this host, for backups and before risky changes. A snapshot's name has the time,
# the host and etcd's revision, as in 20260105T030000Z-cp1-r4711.db.
# Uses etcd/etcdctl.sh (etcdctl_at, etcdctl_within, status_field), host/adoption.sh (BEFORE_ADOPTION, was_adopted).
# Uses lib/commands.sh (run_logged, run_or_die), lib/lib.sh (LIBRARY, LOG, STATE, STEP, as_number, die, note, warn).
# Reads the parameters SNAPSHOTS_KEPT, SNAPSHOTS_MIB.

SNAPSHOTS=$STATE/snapshots
# This file has the backups' settings, and is missing if backups are disabled. It has passwords, so the steps for certificates install it.
BACKUP_SETTINGS_FILE=$STATE/backup.env
# This file has the warnings of the last backup on this host, which check-backups shows.
BACKUP_WARNINGS=$STATE/backup-warnings
# Other scripts print this fix if can_restore fails.
GET_ETCDUTL="copy etcdutl from the release archive of your etcd (3.5.10 or later) to $LIBRARY/etcdutl on every etcd member"
# The name of the snapshot that this step has taken, if any. One snapshot covers all changes of a step.
TAKEN_SNAPSHOT=''

# can_restore [PROGRAM]: succeeds if PROGRAM (default: etcdutl) has the commands that a restore needs. It searches the help text, because
# the exit code proves nothing: etcdctl also succeeds for a command that it lacks.
# shellcheck disable=SC2120 # etcd-programs.sh names one
can_restore() {
  [[ $("$LIBRARY/${1:-etcdutl}" snapshot restore --help 2>&1) == *--bump-revision* ]]
}

# backup_warning WHAT FIX: warns. The step `backup` also keeps the warning in a file, because only the journal sees a scheduled backup.
backup_warning() {
  if [[ $STEP == backup ]]; then warn "$@" >>"$BACKUP_WARNINGS"; fi
  warn "$@"
}

# load_backup_settings: exports the settings of the backups, and fails if backups are disabled.
load_backup_settings() {
  [[ -s $BACKUP_SETTINGS_FILE ]] || return 1
  # They are exported, because restic reads its settings from the environment.
  set -a
  # shellcheck source=/dev/null
  source "$BACKUP_SETTINGS_FILE"
  set +a
}

# snapshot_names: prints the names of the snapshots on this host, the oldest first.
snapshot_names() {
  [[ ! -d $SNAPSHOTS ]] || find "$SNAPSHOTS" -maxdepth 1 -name '2*.db' -printf '%f\n' | oldest_first
}

# snapshot_file NAME: prints the path of that snapshot on this host, and fails if there is none. It also looks in the directories
# before-1.MINOR, which keep the snapshots from before upgrades.
snapshot_file() {
  local file
  for file in "$SNAPSHOTS"/{,before-*/}"$1"; do
    if [[ -f $file ]]; then
      printf '%s' "$file"
      return
    fi
  done
  return 1
}

# oldest_first < NAMES: sorts snapshots by their revisions, which only grow, also in a restore. Dates may come from wrong clocks, so they
# only order snapshots with the same revision. Among those, a date in the future counts as the oldest.
oldest_first() {
  # awk puts two keys for sort in front of each name: the revision, and 0 for a date more than five minutes ahead, or else 1.
  awk -v now="$(date -u -d '5 minutes' +%Y%m%dT%H%M%SZ)" '
    NF { print (match($0, /-r[0-9]+\.db$/) ? substr($0, RSTART + 2, RLENGTH - 5) : 0), ($0 < now), $0 }' | sort -k 1,1n -k 2 | cut -d ' ' -f 3-
}

# backup_records ADDRESS: prints what etcd has recorded of each member's last backup: the host, the time in seconds since 1970, and the
# snapshot's name. With `--consistency=s`, the member at this address answers even without quorum.
backup_records() {
  # etcdctl prints each key, kubeadm-ha/backup/HOST, in one line, and its value, `TIME NAME`, in the next.
  etcdctl_at "$1" get kubeadm-ha/backup/ --prefix --consistency=s |
    awk 'sub(/^kubeadm-ha\/backup\//, "") { host = $0; next } host ~ /^[a-z0-9.-]+$/ && $1 ~ /^[1-9][0-9]*$/ { print host, $1, $2 }'
}

# newest_record < RECORDS: prints the time and the name of the newest backup. A date more than five minutes in the future does not count.
newest_record() {
  awk -v limit=$((EPOCHSECONDS + 300)) 'NF && $2 <= limit { print $2, $3 }' | sort -n | tail -n 1
}

# create_snapshot ADDRESS: takes a snapshot of the etcd member there. Older snapshots are only deleted after the new one is verified.
create_snapshot() {
  local new=$SNAPSHOTS/new.$$ revision
  install -d -m 0700 "$SNAPSHOTS"
  # Interrupted runs leave such files. Only old ones are deleted, because another step may be writing one now.
  find "$SNAPSHOTS" -name 'new.*' -mmin +120 -delete
  refuse_full_disk "$1" "$SNAPSHOTS"
  run_or_die "etcd creates no snapshot" "see that the etcd member at $1 is healthy" \
    etcdctl_within 1800 "$1" --command-timeout=30m snapshot save "$new"
  if ! has_valid_checksum "$new"; then
    rm -f "$new"
    die "the new snapshot of etcd is damaged; it was deleted, and the older ones were kept" "check the disk and etcd's log on $HOST_NAME"
  elif ! can_restore; then
    # Without etcdutl the file's revision cannot be read, so the name gets the member's present revision.
    revision=$(member_revision "$1" || echo 0)
  elif ! revision=$(snapshot_revision "$new"); then
    mv -f "$new" "$SNAPSHOTS/unchecked.db"
    die "etcdutl cannot check the new snapshot: $(tail -n 1 "$LOG" | cut -c 1-300)" \
      "check the disk and etcd's log on $HOST_NAME; the snapshot was kept as $SNAPSHOTS/unchecked.db, and so were the older ones"
  fi
  TAKEN_SNAPSHOT=$(date -u +%Y%m%dT%H%M%SZ)-$HOST_NAME-r$revision.db
  sync -d "$new"
  mv -f "$new" "$SNAPSHOTS/$TAKEN_SNAPSHOT"
  sync -d "$SNAPSHOTS"
  rm -f "$SNAPSHOTS/unchecked.db"
  note "created $TAKEN_SNAPSHOT"
  delete_old_snapshots
}

# taken_snapshot: prints the name of the snapshot that this step has taken, or nothing.
taken_snapshot() {
  printf '%s' "$TAKEN_SNAPSHOT"
}

# snapshot_before ASKED WHAT: takes a snapshot before a change of etcd, unless this step has already taken one, or backups are disabled.
snapshot_before() {
  if [[ -n $TAKEN_SNAPSHOT ]] || ! load_backup_settings; then return 0; fi
  note "a snapshot before $2"
  create_snapshot "$1"
}

# snapshot_before_takeover ASKED: takes a snapshot before a cluster is adopted. A hard link in BEFORE_ADOPTION keeps that snapshot after the
# rotation has deleted it.
snapshot_before_takeover() {
  snapshot_before "$1" "the takeover"
  if [[ -n $TAKEN_SNAPSHOT ]] && was_adopted; then run_logged cp -lf "$SNAPSHOTS/$TAKEN_SNAPSHOT" "$BEFORE_ADOPTION/etcd.db"; fi
}

# refuse_full_disk ADDRESS DIRECTORY: ends the step if a snapshot could fill that disk, which would stop etcd. As much space as the snapshot
# takes must be left afterwards, and at least 1 GiB.
refuse_full_disk() {
  local size free needed
  size=$(etcdctl_at "$1" endpoint status -w fields 2>>"$LOG" | status_field DBSize | as_number)
  size=$((${size:-0} / 1024 / 1024 + 1))
  free=$(df -B1M --output=avail "$2" | tail -n 1 | as_number)
  needed=$((size + (size > 1024 ? size : 1024)))
  ((free >= needed)) || die "no snapshot of etcd: it needs $size MiB, and only $free MiB are free in $2; $needed must be free" \
    "make room there, or delete old snapshots (to continue without a snapshot: backup.enabled: false)"
}

# has_valid_checksum FILE: checks the SHA-256 in the last 32 bytes of a snapshot. `etcdutl snapshot status` does not check it.
has_valid_checksum() {
  [[ $(head -c -32 "$1" | sha256sum) == "$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')  -" ]]
}

# snapshot_revision FILE: prints the file's revision, and fails if the database is damaged. etcdutl checks all pages, and reads every key.
# Damage can make it panic, loop or allocate without end, so its time and memory are limited.
# Exception for snapshot_revision: jq would round a large revision, or print it with an exponent.
snapshot_revision() {
  local mib
  # etcdutl jumps around in the file, which is only fast once the file is in the page cache.
  cat "$1" 2>>"$LOG" >/dev/null || return 1
  mib=$(($(stat -Lc %s "$1") / 1024 / 1024))
  {
    # The memory limit is the file's size plus 1 GiB. The time limit is two minutes, plus a second for each 8 MiB. The output reaches grep
    # through descriptor 3. The errors go to the log, and sed cuts them where they quote a value, which may be a Secret.
    (ulimit -d $(((1024 + mib) * 1024)) && exec timeout $((120 + mib / 8)) "$LIBRARY/etcdutl" snapshot status "$1" -w json) 2>&1 >&3 |
      sed -nE '1,20 { s/ value: .*//; p }' | cut -c 1-300 >>"$LOG"
  } 3>&1 | grep -oP '"revision":\K\d+'
}

# member_revision ADDRESS: prints the revision of the member there, which also answers without quorum.
member_revision() {
  etcdctl_at "$1" endpoint status -w fields 2>>"$LOG" | status_field Revision | grep .
}

# delete_old_snapshots: keeps at most SNAPSHOTS_KEPT snapshots, and at most SNAPSHOTS_MIB; both come from the backups' settings file.
delete_old_snapshots() {
  local names
  mapfile -t names < <(deletion_order)
  while ((${#names[@]} > 0)); do
    # The new snapshot counts too, but is not among the names. Hence `>=`.
    ((${#names[@]} >= SNAPSHOTS_KEPT || $(mib_of_snapshots | as_number) > SNAPSHOTS_MIB)) || break
    rm -f "$SNAPSHOTS/${names[0]}"
    names=("${names[@]:1}")
  done
}

# deletion_order: prints all snapshots except the new one, in the order of deletion. Usually the lowest revision goes first. But if
# somebody has rolled etcd back by hand, old snapshots have higher revisions than the new one. Those come first, or they would stay forever.
deletion_order() {
  snapshot_names | awk -v new="$TAKEN_SNAPSHOT" '
    $0 == new { is_after_new = 1; next }
    is_after_new { print; next }
    { older = older $0 "\n" }
    END { printf "%s", older }'
}

mib_of_snapshots() {
  du -sm --exclude='before-*' "$SNAPSHOTS" | cut -f 1
}
