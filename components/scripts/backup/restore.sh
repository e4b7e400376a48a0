# shellcheck disable=SC2153 # lib.sh sets STATE
# What the steps of an etcd restore share: its markers, putting the old data aside, and unpacking the snapshot as a new cluster.
# Uses backup/etcd-data.sh (MEMBER_DATABASE), backup/repository.sh (pick_copies), etcd/etcdctl.sh (etcd_record, healthy_member).
# Uses etcd/snapshots.sh (GET_ETCDUTL, can_restore, snapshot_names, snapshot_revision).
# Uses lib/commands.sh (cannot_check, run_logged, run_or_die), lib/files.sh (contains, write_if_changed), lib/flush.sh (mark_done).
# Uses lib/lib.sh (LIBRARY, LOG, STATE, as_number, die), lib/paths.sh (COMPLETE_DATA, ETCD_DATA, ETCD_MEMBER).
# Uses lib/wait.sh (wait_for_output).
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

# has_whole_pages FILE: succeeds for a member's database, which consists of pages of 4096 bytes. A snapshot has 32 more bytes, its checksum.
has_whole_pages() {
  (($(stat -Lc %s "$1") % 4096 == 0))
}

# needed_mib BYTES: prints the bytes in MiB, with a margin: etcd allocates 128 MiB for its log, and must not stop for a full disk.
needed_mib() {
  echo $(($(as_number "$1") / 1024 / 1024 + 256))
}

# available_mib DIRECTORY: prints the free space there.
available_mib() {
  df -B1M --output=avail "$1" | tail -n 1 | as_number
}

# has_space DIRECTORY BYTES: succeeds if the bytes fit there.
has_space() {
  local needed free
  needed=$(needed_mib "$2") && free=$(available_mib "$1") || return 1
  ((free >= needed))
}

# require_space DIRECTORY BYTES: ends the step unless has_space succeeds.
require_space() {
  has_space "$@" ||
    die "the restore needs $(needed_mib "$2") MiB in $1, and only $(available_mib "$1") MiB are free there; nothing was changed" \
      "make room there"
}

# old_bytes_to_copy: prints the size of etcd's old data if put_data_aside must copy them, because STATE is on another file system, and
# otherwise 0.
old_bytes_to_copy() {
  if [[ -e $ETCD_DATA/member && $(stat -c %d "$ETCD_DATA/member") != "$(stat -c %d "$STATE")" ]]; then
    du -sb "$ETCD_DATA/member" | cut -f 1
  else
    echo 0
  fi
}

# require_space_for_old_data: ends the step unless put_data_aside has room for etcd's old data.
require_space_for_old_data() {
  local bytes
  bytes=$(old_bytes_to_copy)
  [[ $bytes == 0 ]] || require_space "$STATE" "$bytes"
}

# highest_revision [REVISION...]: prints the highest revision among the arguments, the snapshots that this host knows, and earlier restores.
highest_revision() {
  {
    printf '%s\n' 0 "$@"
    [[ ! -f $HIGHEST_REVISION ]] || cat "$HIGHEST_REVISION"
    # A snapshot's name has its revision, as in NAME-r1234.db.
    { snapshot_names && pick_copies name; } | sed -nE 's/^\S+-r([0-9]+)\.db.*/\1/p'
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

# unpack_snapshot FILE DIRECTORY NAME PEER-ADDRESS [REVISION]: writes the data of a new etcd cluster with one member. REVISION is the
# snapshot's own, if the caller has read it already.
# Kubernetes' clients ignore everything older than the last revision they saw, so the new revision must be higher than any that the cluster
# ever had, even in lost data. We use the time in microseconds, which grows faster than etcd writes, and is exact in JSON until 2255.
unpack_snapshot() {
  local old known new options=()
  old=$(as_number "${5:-}")
  [[ -n $old ]] || old=$(snapshot_revision "$1" | as_number) ||
    die "the data to restore are damaged: $(tail -n 1 "$LOG" | cut -c 1-300)" "$OTHER_SNAPSHOT_ADVICE"
  known=$(highest_revision "$old" | as_number)
  # sed turns nanoseconds into microseconds, because the `date` of older uutils (the Rust coreutils) does not know the format %6N.
  new=$(date +%s.%N | sed 's/\.//; s/...$//' | as_number)
  # If a known revision is higher than the time, a clock is or was wrong. The new revision is then that revision plus a safety margin.
  # The margin is not added in the normal case, because it would put the revision ahead of the clock.
  ((new > known)) || new=$((known + 1000000000))
  if has_whole_pages "$1"; then options=(--skip-hash-check); fi
  run_or_die "the snapshot cannot be restored" "$OTHER_SNAPSHOT_ADVICE" \
    "$LIBRARY/etcdutl" snapshot restore "$1" "${options[@]}" --data-dir "$2" --bump-revision $((new - old)) --mark-compacted \
    --name "$3" --initial-cluster "$3=https://$4" --initial-advertise-peer-urls "https://$4" --initial-cluster-token "restored-$new"
  write_if_changed "$2/member/$RESTORED_FROM" 0600 "$new $old"
}

# restore_data FILE: makes this host the only member of a new etcd cluster.
restore_data() {
  local new=$ETCD_DATA/new
  install -d -m 0700 "$ETCD_DATA"
  rm -rf "$new"
  unpack_snapshot "$1" "$new" "$HOST_NAME" "$ADDRESS:2380"
  write_if_changed "$HIGHEST_REVISION" 0600 "$(cut -d ' ' -f 1 "$new/member/$RESTORED_FROM")"
  # This file marks the data as those of a member that has joined.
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

# is_restored RESTORE HOSTS: succeeds if etcd's data come from this restore.
is_restored() {
  local state
  state=$(restore_state "$1" "$2") || die_without_restore_state
  [[ $state == restored ]]
}

# restore_state RESTORE HOSTS: prints `down` if etcd has no quorum, `restored` if its data come from this restore, and otherwise `works`. It
# tries for a minute: etcd may lose its quorum at any moment, because a restore stops all other members at once.
restore_state() {
  local state
  # An etcd that has had quorum is not down, even if it loses that before it has answered.
  state=$(read_restore_state "$1" "$2" 2>>"$LOG") || {
    state=$(wait_for_output 60 "etcd's record of restores" read_restore_state "$1" "$2") || return 1
    [[ $state != down ]] || state=works
  }
  echo "$state"
}

die_without_restore_state() {
  cannot_check "whether etcd has been restored already: $(tail -n 1 "$LOG" | cut -c 1-300)" "let etcd answer, or stop it on all members"
}

# read_restore_state RESTORE HOSTS: is one attempt of restore_state.
read_restore_state() {
  local asked restored
  if ! asked=$(healthy_member "$2"); then
    echo down
    return
  fi
  restored=$(etcd_record "$asked" restored) || return 1
  if [[ $restored == "$1" ]]; then echo restored; else echo works; fi
}
