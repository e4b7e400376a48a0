# What the steps of an etcd restore share: getting the snapshot, putting the old data aside, and unpacking the snapshot as a new cluster.
# A snapshot is on this host, or in the "repository": the restic repository to which backups are copied (repository.sh).
# ETCD_DATA is etcd's data directory, and MEMBER_DATABASE is the database file in it. STATE is kubeadm-ha's directory on the host.
# Uses backup/etcd-data.sh (MEMBER_DATABASE).
# Uses backup/repository.sh (REPOSITORY_HELP, cluster_id, has_repository, open_repository, read_copies, restic_to).
# Uses etcd/etcdctl.sh (etcd_record, find_healthy_member).
# Uses etcd/snapshots.sh (GET_ETCDUTL, can_restore, has_valid_checksum, load_backup_settings, oldest_first, snapshot_file, snapshot_names).
# Uses etcd/snapshots.sh (snapshot_revision), lib/commands.sh (cannot_check, run_logged, run_or_die).
# Uses lib/files.sh (contains, write_if_changed), lib/flush.sh (mark_done), lib/lib.sh (LIBRARY, LOG, STATE, as_number, die, note).
# Uses lib/paths.sh (COMPLETE_DATA, ETCD_DATA, ETCD_MEMBER), lib/records.sh (pick), lib/wait.sh (wait_until).
# Reads the parameters FROM, RESTORE.

# The data that restores have replaced are kept here, in a directory for each restore. Only the teardown deletes them.
REPLACED_DATA=$STATE/replaced-etcd-data
# This file has the id of the last restore that this host took part in.
LAST_RESTORE=$STATE/restored
# This file has the ids of the restores before that one, a line each.
EARLIER_RESTORES=$STATE/earlier-restores
# fetch-snapshot puts the snapshot to restore here.
FETCHED_SNAPSHOT=$STATE/restore.db
# This file says from which restore and snapshot etcd's data come.
RESTORED_DATA=$STATE/restored-data
# This file has the highest revision of etcd that this host has seen in a restore.
HIGHEST_REVISION=$STATE/highest-revision
# The revision shows which data are the newest. But a restore raises the revision, so even data from an old snapshot would seem the newest.
# This file in the member's directory therefore has the line `FIRST-REVISION SOURCE-REVISION`: the raised revision with which the restored
# data begin, and that of their source. Until etcd writes to the data, etcd-data.sh takes the source's revision for theirs.
RESTORED_FROM='restored-from'
OTHER_SNAPSHOT_ADVICE="choose another one for restore.from: \`kubeadm-ha backup list\` shows them"
# read_copies sets this to a line `NAME BYTES RESTIC-ID OWNER` for each snapshot in the repository. OWNER is `own` for a copy that is tagged
# with this cluster's id, and `unknown` for an untagged copy from an earlier release. `pick copy COLUMNS CONDITION` selects from such lines.
COPIES=''

# took_part RESTORE: succeeds if this host has already done its part of the restore with this id.
took_part() {
  contains "$LAST_RESTORE" "$1"
}

# record_restore RESTORE: notes that this host has done its part of the restore with this id.
record_restore() {
  if [[ -f $LAST_RESTORE ]] && ! took_part "$1"; then cat "$LAST_RESTORE" >>"$EARLIER_RESTORES"; fi
  mark_done "$LAST_RESTORE" "$1"
}

# refuse_earlier_restore RESTORE: ends the step if another restore has followed the one with this id. An old stack file asks for that.
refuse_earlier_restore() {
  ! grep -qsxF "$1" "$EARLIER_RESTORES" || die "an earlier restore had this restore.reason; nothing was changed" \
    "remove the section \`restore\` from the stack file; to restore again, check restore.from, and write another restore.reason"
}

require_etcdutl() {
  can_restore || die "this host has no etcdutl that can restore Kubernetes; nothing was changed" "$GET_ETCDUTL"
}

# get_snapshot FROM FILE: puts a verified snapshot into the file, and sets SNAPSHOT_NAME and SNAPSHOT_REVISION. FROM is a name, a path on
# this host, or `latest` for the newest one on this host and in the repository. A path may also lead to a member's database.
get_snapshot() {
  local requested=$1 new=$2 name=$1
  # REPOSITORY_HELP is the advice in the errors of repository.sh.
  REPOSITORY_HELP+="; to do without it, set restore.from to a snapshot on this host (\`kubeadm-ha backup list\`)"
  rm -f "$new"
  if [[ $requested != /* ]]; then
    # The repository is only opened if this host has no snapshot of that name. For `latest`, that is always so.
    if ! snapshot_file "$requested" >/dev/null && load_backup_settings && has_repository; then
      open_repository
      read_copies etcd
    fi
    [[ $requested != latest ]] || name=$(newest_snapshot)
    [[ -n $name ]] || die "there is no snapshot of etcd on this host${RESTIC_REPOSITORY:+, and none of this cluster in the repository}; nothing was changed" \
      "\`kubeadm-ha backup list\` shows which host has one: set restore.host"
    # The name becomes a path if this host has the snapshot.
    name=$(snapshot_file "$name" || echo "$name")
  fi
  if [[ $name == /* ]]; then copy_local_snapshot "$name" "$new"; else fetch_snapshot "$name" "$new" "$requested"; fi
  SNAPSHOT_NAME=${name##*/}
  [[ $requested != /* ]] || SNAPSHOT_NAME=$requested
  if ! passes_checksum "$requested" "$new" || ! SNAPSHOT_REVISION=$(snapshot_revision "$new" | as_number); then
    die "the snapshot $SNAPSHOT_NAME is damaged; nothing was changed" "$OTHER_SNAPSHOT_ADVICE"
  fi
  ((SNAPSHOT_REVISION > 0)) || die "the snapshot $SNAPSHOT_NAME is empty; nothing was changed" "$OTHER_SNAPSHOT_ADVICE"
  note "the snapshot is $SNAPSHOT_NAME, with revision $SNAPSHOT_REVISION"
}

# copy_local_snapshot PATH FILE: links or copies a snapshot on this host to the file, because the next backup may delete the original.
copy_local_snapshot() {
  [[ -f $1 ]] || die "there is no file $1 on this host; nothing was changed" "copy the snapshot to this host"
  [[ ! $1 -ef $MEMBER_DATABASE ]] || die "$1 is the database of the etcd member on this host, which may still change; nothing was changed" \
    "set restore.from: member, or name a copy of the file"
  if ! ln -L "$1" "$2" 2>>"$LOG"; then
    require_space "$STATE" "$(stat -Lc %s "$1")"
    cp "$1" "$2"
  fi
}

# passes_checksum FROM FILE: succeeds if the snapshot's checksum is right. A member's database has none, and only passes if FROM is a path.
passes_checksum() {
  if [[ $1 == /* ]] && has_whole_pages "$2"; then return; fi
  has_valid_checksum "$2"
}

# has_whole_pages FILE: succeeds for a member's database, which consists of pages of 4096 bytes. A snapshot has 32 more bytes, its checksum.
has_whole_pages() {
  (($(stat -Lc %s "$1") % 4096 == 0))
}

# fetch_snapshot NAME FILE FROM: downloads the snapshot from the repository into the file, or ends the step. FROM is restore.from.
fetch_snapshot() {
  local size id whose
  has_repository || die "there is no snapshot $1 on this host; nothing was changed" \
    "\`kubeadm-ha backup list\` shows which host has it: set restore.host"
  # This selects the size, restic's id and the owner of the newest copy with that name.
  read -r size id whose <<<"$(pick copy 'bytes id owner' name="$1" <<<"$COPIES" | tail -n 1)"
  [[ -n $size ]] || die "there is no snapshot $1 on this host, and none of this cluster in the repository; nothing was changed" \
    "\`kubeadm-ha backup list\` shows all snapshots"
  require_space "$STATE" "$size"
  run_or_die "$1 cannot be fetched from the backup repository; nothing was changed" "$REPOSITORY_HELP" restic_to "$2" dump --no-lock "$id" "/$1"
  # For `latest`, an untagged copy must prove that it is ours by containing the cluster's id. Our snapshots contain the id, unless the API
  # server encrypts ConfigMaps.
  if [[ $3 == latest && $whose != own ]] && ! grep -qaF "$(cluster_id)" "$2"; then
    rm -f "$2"
    die "the newest snapshot in the repository, $1, seems to be another cluster's; nothing was changed" \
      "name one of this cluster in restore.from: \`kubeadm-ha backup list\` shows them"
  fi
}

# has_space DIRECTORY BYTES: succeeds if the bytes and 256 MiB more are free, and sets NEEDED_MIB and FREE_MIB. The margin is there because
# etcd allocates 128 MiB for its log, and must not stop for a full disk.
has_space() {
  NEEDED_MIB=$(($(as_number "$2") / 1024 / 1024 + 256))
  FREE_MIB=$(df -B1M --output=avail "$1" | tail -n 1 | as_number)
  ((FREE_MIB >= NEEDED_MIB))
}

# require_space DIRECTORY BYTES: ends the step unless has_space succeeds.
require_space() {
  has_space "$@" || die "the restore needs $NEEDED_MIB MiB in $1, and only $FREE_MIB MiB are free there; nothing was changed" "make room there"
}

# require_space_for_old_data: checks that put_data_aside has room for etcd's old data, which it must copy if STATE is on another file
# system. Sets COPIED to the bytes that will be copied, and so become free on etcd's disk before the restored data are written.
require_space_for_old_data() {
  COPIED=0
  [[ -e $ETCD_DATA/member && $(stat -c %d "$ETCD_DATA/member") != "$(stat -c %d "$STATE")" ]] || return 0
  COPIED=$(du -sb "$ETCD_DATA/member" | cut -f 1)
  require_space "$STATE" "$COPIED"
}

# newest_snapshot: prints the name of the newest snapshot on this host or in COPIES. Untagged copies only count if no copy is tagged `own`.
newest_snapshot() {
  { snapshot_names && { pick copy name owner=own <<<"$COPIES" | grep . || pick copy name <<<"$COPIES"; }; } | oldest_first | tail -n 1
}

# highest_revision [REVISION...]: prints the highest revision among the arguments, the snapshots that this host knows, and earlier restores.
highest_revision() {
  {
    printf '%s\n' 0 "$@"
    [[ ! -f $HIGHEST_REVISION ]] || cat "$HIGHEST_REVISION"
    # A snapshot's name has its revision, as in NAME-r1234.db.
    { snapshot_names && echo "$COPIES"; } | sed -nE 's/^\S+-r([0-9]+)\.db.*/\1/p'
  } | sort -n | tail -n 1
}

# put_data_aside: moves the data of a stopped etcd to REPLACED_DATA. It first links all files there, or copies them if that is another file
# system. Only then does it delete the originals.
put_data_aside() {
  local old=$ETCD_DATA/member new=$REPLACED_DATA/new moved=$ETCD_DATA/moved name last
  install -d -m 0700 "$REPLACED_DATA"
  if [[ -e $old ]]; then
    rm -rf "$new"
    cp -al "$old" "$new" 2>>"$LOG" || copy_data "$old" "$new" || die "etcd's old data cannot be copied to $REPLACED_DATA" \
      "make room there, or move $old away yourself"
    name=$REPLACED_DATA/$(date -u +%Y%m%dT%H%M%SZ)
    # The order of the names tells which data are the latest. So if the clock has gone back, the name is the last name with a `+` added.
    last=$(find "$REPLACED_DATA" -mindepth 1 -maxdepth 1 -name '[0-9]*' | sort | tail -n 1)
    [[ $name > $last ]] || name=$last+
    mv -T "$new" "$name"
    sync -d "$REPLACED_DATA"
    # The old directory is renamed before it is deleted, so that an interruption cannot leave etcd with half of its data.
    mv -T "$old" "$moved"
  fi
  rm -rf "$moved"
  # On a host of an external etcd, this file says which member the data belong to.
  rm -f "$ETCD_MEMBER"
}

# databases_aside: prints the databases in REPLACED_DATA, the latest first. Data without a write-ahead log are useless, and are skipped.
databases_aside() {
  local directory
  for directory in "$REPLACED_DATA"/[0-9]*; do
    if compgen -G "$directory/wal/*.wal" >/dev/null; then echo "$directory/snap/db"; fi
  done | tac
}

copy_data() {
  rm -rf "$2"
  cp -a "$1" "$2" 2>>"$LOG" && find "$2" -type f -exec sync -d {} +
}

# unpack_snapshot FILE DIRECTORY NAME PEER-ADDRESS: writes the data of a new etcd cluster with one member, and sets NEW_REVISION.
# Kubernetes' clients ignore everything older than the last revision they saw, so the new revision must be higher than any that the cluster
# ever had, even in lost data. We use the time in microseconds, which grows faster than etcd writes, and is exact in JSON until 2255.
unpack_snapshot() {
  local old known options=()
  # `old` is the snapshot's own revision. get_snapshot has set SNAPSHOT_REVISION if it ran in this step.
  old=${SNAPSHOT_REVISION:-$(snapshot_revision "$1" | as_number)} || die "the data to restore are damaged: $(tail -n 1 "$LOG" | cut -c 1-300)" "$OTHER_SNAPSHOT_ADVICE"
  known=$(highest_revision "$old" | as_number)
  # sed turns nanoseconds into microseconds, because the `date` of older uutils (the Rust coreutils) does not know the format %6N.
  NEW_REVISION=$(date +%s.%N | sed 's/\.//; s/...$//' | as_number)
  # If a known revision is higher than the time, a clock is or was wrong. The new revision is then that revision plus a safety margin.
  # The margin is not added in the normal case, because it would put the revision ahead of the clock.
  ((NEW_REVISION > known)) || NEW_REVISION=$((known + 1000000000))
  if has_whole_pages "$1"; then options=(--skip-hash-check); fi
  run_or_die "the snapshot cannot be restored" "$OTHER_SNAPSHOT_ADVICE" \
    "$LIBRARY/etcdutl" snapshot restore "$1" "${options[@]}" --data-dir "$2" --bump-revision $((NEW_REVISION - old)) --mark-compacted \
    --name "$3" --initial-cluster "$3=https://$4" --initial-advertise-peer-urls "https://$4" --initial-cluster-token "restored-$NEW_REVISION"
  write_if_changed "$2/member/$RESTORED_FROM" 0600 "$NEW_REVISION $old"
}

# restore_data FILE: makes this host the only member of a new etcd cluster.
restore_data() {
  local new=$ETCD_DATA/new
  install -d -m 0700 "$ETCD_DATA"
  rm -rf "$new"
  unpack_snapshot "$1" "$new" "$HOST_NAME" "$ADDRESS:2380"
  write_if_changed "$HIGHEST_REVISION" 0600 "$NEW_REVISION"
  # This file marks the data as those of a member that has joined (etcdctl.sh).
  : >"$new/member/${COMPLETE_DATA##*/}"
  mv -T "$new/member" "$ETCD_DATA/member"
  rm -rf "$new"
}

# replace_data: gives a stopped etcd the restored data. It reads the step's parameters RESTORE, the restore's id, and FROM. If FROM is
# `member` or the path of the member's database, the source is the data that were put aside last.
# A second run keeps the restored data: if the restored etcd is full, the user makes room in it, and the next run continues.
replace_data() {
  local source
  # The inode and the time tell whether the fetched snapshot is still the same file.
  source="$RESTORE $FROM $(stat -c '%i %Y' "$FETCHED_SNAPSHOT" 2>>"$LOG" || true)"
  if [[ -e $ETCD_DATA/member && $(cat "$RESTORED_DATA" 2>>"$LOG") == "$source" ]]; then return; fi
  put_data_aside
  if [[ $FROM == member || $FROM == "$MEMBER_DATABASE" ]]; then
    restore_data "$(databases_aside | sed -n 1p)"
  else
    restore_data "$FETCHED_SNAPSHOT"
  fi
  mark_done "$RESTORED_DATA" "$source"
}

# disarm_former_alarm ETCDCTL...: disarms an alarm CORRUPT that came with the restored data, because etcd would refuse all writes. The
# arguments are the command that runs etcdctl. `alarm disarm` also clears NOSPACE, but a full store raises that alarm again.
disarm_former_alarm() {
  [[ $("$@" alarm list 2>>"$LOG") != *CORRUPT* ]] || run_logged "$@" alarm disarm
}

# is_restored RESTORE: succeeds if etcd's data come from this restore. Sets HEALTHY_MEMBER if etcd serves.
is_restored() {
  local restored
  wait_until 60 "etcd's record of restores" read_restored ||
    cannot_check "whether etcd has been restored already: $(tail -n 1 "$LOG" | cut -c 1-300)" "let etcd answer, or stop it on all members"
  [[ $restored == "$1" ]]
}

# read_restored: sets the caller's `restored` to the id of etcd's last restore, or to nothing if etcd has no quorum. etcd may lose its
# quorum at any moment, because a restore stops all other members at once.
read_restored() {
  restored=''
  find_healthy_member || return 0
  restored=$(etcd_record restored)
}
