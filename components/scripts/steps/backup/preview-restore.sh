# Lists the objects that a restore of the snapshot FROM would lose or revert, and changes nothing. It reads only the keys in etcd, so it
# needs no API server. It prints `snapshot NAME`, and then `created KEY` or `changed KEY` for each object that is newer than the snapshot.
# For `latest`, a host without a snapshot prints nothing. MEMBERS has a line `NAME ADDRESS` for each host with an etcd member.
# Uses backup/etcd-data.sh (MEMBER_DATABASE), backup/get-snapshot.sh (newest_snapshot).
# Uses backup/repository.sh (has_repository, open_repository, read_copies), etcd/etcdctl.sh (etcdctl_within, healthy_member).
# Uses etcd/snapshots.sh (load_backup_settings, snapshot_revision), lib/lib.sh (WITHOUT_LOCK, die).
: "${HOST_NAME:?}" "${ROLE:?}" "${MEMBERS:?}" "${FROM:?}"

# The step only reads, so it does not take the host's lock.
export WITHOUT_LOCK=yes

main() {
  local name=$FROM revision asked
  if [[ $name == latest ]]; then
    if load_backup_settings && has_repository; then
      open_repository
      read_copies etcd
    fi
    name=$(newest_snapshot)
    # Another host may have one.
    [[ -n $name ]] || return 0
  fi
  # A snapshot's name ends with its revision, as in -r4711.db. For a path, the revision is read from the file.
  if [[ $name =~ ^[^/]*-r([1-9][0-9]*)\.db$ ]]; then
    revision=${BASH_REMATCH[1]}
  else
    # A running etcd has locked its own database.
    { [[ -f $name && ! $name -ef $MEMBER_DATABASE ]] && revision=$(snapshot_revision "$name"); } || die "the snapshot $FROM cannot be read"
  fi
  echo "snapshot $name"
  asked=$(healthy_member "$MEMBERS") || die "etcd has no quorum, or this host cannot ask it"
  # etcdctl prints lines `"FIELD" : VALUE` for each key, and awk compares the revisions of its creation and its last change with the
  # snapshot's. Events and leases are left out, because they change all the time, and no user misses them.
  etcdctl_within 120 "$asked" --command-timeout=2m get / --prefix --keys-only -w fields | awk -F ' : ' -v revision="$revision" '
    $1 == "\"Key\"" { key = substr($2, 2, length($2) - 2) }
    $1 == "\"CreateRevision\"" { created = $2 }
    $1 == "\"ModRevision\"" && $2 + 0 > revision + 0 && key !~ "^/[^/]*/(events|leases|masterleases|peerserverleases|ranges)/" {
      if (created + 0 > revision + 0) print "created", key; else print "changed", key
    }'
}
