# shellcheck disable=SC2153 # lib.sh sets STATE
# Finds out, before a restore, which copies of etcd's data this host has, whether they are intact, and how new they are. It changes no copy.
# There are three kinds: the member's database, the databases that earlier restores have replaced and put aside, and snapshots.
# Uses backup/restore.sh (RESTORED_FROM, databases_aside, has_space, has_whole_pages), etcd/etcdctl.sh (etcdctl_within, has_data, serves).
# Uses etcd/snapshots.sh (SNAPSHOTS, can_restore, has_valid_checksum, snapshot_names, snapshot_revision), lib/lib.sh (STATE, as_number).
# Uses lib/paths.sh (ETCD_DATA, ETCD_MEMBER), lib/records.sh (pick), lib/wait.sh (wait_until).

MEMBER_DATABASE=$ETCD_DATA/member/snap/db
# A running etcd locks its database, so a copy is checked in its place.
DATABASE_COPY=$STATE/inspected.db

# inspect_etcd_data ADDRESS [yes]: prints a line `HOST FROM STATE REVISION` for the member on this host, which listens at ADDRESS. It adds
# a line for the newest intact snapshot if that is newer, or with `yes`. FROM is what the setting restore.from must say to choose these
# data: `member`, a database's path, or a snapshot's name. STATE is intact, damaged, empty or unchecked. An unknown REVISION is 0.
inspect_etcd_data() {
  local databases database from result state revision=0 source_revision
  databases=$(member_databases)
  [[ -n $databases ]] || echo "$HOST_NAME member empty 0"
  # Usually only the first database is inspected. It counts as the member's, even if a restore has put it aside.
  for database in $databases; do
    from=$database
    [[ $database != "${databases%%$'\n'*}" ]] || from=member
    result=$(inspect_database "$database" "$1")
    read -r state revision <<<"$result"
    # A restore raises the revision. If nothing was written since, the data are only as new as the restore's source.
    source_revision=$(revision_before_restore "$database" "$revision")
    revision=${source_revision:-$revision}
    echo "$HOST_NAME $from $state $revision"
    # After such an unchanged restore, the next database is inspected too: the restore has replaced it, and it may be newer than the source.
    [[ -n $source_revision ]] || break
  done
  [[ -z ${2:-} ]] || revision=0
  inspect_snapshots "$revision"
}

# revision_before_restore DATABASE REVISION: prints the revision of the restore's source if the database is restored and unchanged, and
# otherwise nothing. A restore leaves the file RESTORED_FROM beside the data, with the line `FIRST-REVISION SOURCE-REVISION`. The database
# is unchanged if its REVISION is still the first one.
revision_before_restore() {
  sed -n "s/^$2 //p" "${1%/snap/db}/$RESTORED_FROM" 2>/dev/null || true
}

# member_databases: prints the member's database, and then the databases that restores have put aside, the latest first. It prints nothing
# for a member that is set up and has lost its data, because what was put aside before its last start may be months old. An external
# member is set up if it has the file ETCD_MEMBER, and a stacked member if it has its manifest.
member_databases() {
  if has_data; then
    echo "$MEMBER_DATABASE"
  elif [[ -e $ETCD_MEMBER || -e /etc/kubernetes/manifests/etcd.yaml ]]; then
    return 0
  fi
  databases_aside
}

# inspect_database FILE ADDRESS: prints the database's state and revision. ADDRESS belongs to the member that may have the file open. The
# body is a subshell, so that the trap and the lock end with it.
inspect_database() (
  local file=$1 revision is_open=no
  trap 'rm -f "$DATABASE_COPY"{,.part}' EXIT
  if [[ ! -f $file ]] || ! has_whole_pages "$file"; then
    echo damaged 0
    return
  fi
  exec 8<"$file"
  # A shared lock keeps a crash-looping etcd from writing to the file during the check. If a running etcd holds the lock, flock fails, and
  # a copy is checked instead.
  flock -ns 8 || is_open=yes file=$DATABASE_COPY
  if ! can_restore; then
    # This host has no etcdutl.
    echo unchecked 0
  elif [[ $is_open == yes ]] && ! copy_open_database "$1" "$2"; then
    echo unchecked 0
  elif ! revision=$(snapshot_revision "$file"); then
    echo damaged 0
  elif [[ ${revision:-0} == 0 ]]; then
    echo empty 0
  else
    echo intact "$revision"
  fi
)

# copy_open_database FILE ADDRESS: writes DATABASE_COPY, unless that could fill the disk.
copy_open_database() {
  has_space "$STATE" "$(stat -c %s "$1")" && wait_until 60 "a copy of etcd's database" copy_between_writes "$@"
}

# copy_between_writes FILE ADDRESS: tries once to write a consistent DATABASE_COPY. An etcd with quorum keeps writing, so it is asked for a
# snapshot. An etcd without quorum may not answer, but its file stops changing within 100 ms. So the file is copied, and cmp confirms that.
copy_between_writes() {
  if serves "$2" && etcdctl_within 600 "$2" --command-timeout=10m snapshot save "$DATABASE_COPY"; then return; fi
  install -m 0600 "$1" "$DATABASE_COPY" && cmp -s "$1" "$DATABASE_COPY"
}

# inspect_snapshots REVISION: prints the line of the newest intact snapshot on this host that has a higher revision.
inspect_snapshots() {
  local name revision
  for name in $(snapshot_names | tac); do
    # A snapshot's name ends in its revision, as in `-r1234.db`, so older snapshots are skipped without being read.
    [[ $name =~ -r([0-9]+)\.db$ && $(as_number "${BASH_REMATCH[1]}") -gt $(as_number "$1") ]] || continue
    # Without etcdutl, the checksum and the name must do.
    revision=${BASH_REMATCH[1]}
    if has_valid_checksum "$SNAPSHOTS/$name" && { ! can_restore || revision=$(snapshot_revision "$SNAPSHOTS/$name"); }; then
      echo "$HOST_NAME $name intact $revision"
      return
    fi
  done
}

# newest_etcd_data < LINES: prints the line of the newest data that are not known to be damaged, or nothing. Among equally new data, it
# prefers checked data, and then a member's data.
newest_etcd_data() {
  # pick drops the lines with the revision 0, which includes all damaged data. sort takes the highest revision first, then
  # `intact` before `unchecked`, then `member` before a snapshot's name or a path.
  pick etcd-data line revision!=0 | sort -s -k 4,4nr -k 3,3 -k 2,2r | sed -n 1p
}
