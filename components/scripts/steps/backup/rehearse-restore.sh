# Restores a backup into a second etcd beside the running one, counts the objects in it, and deletes it again. `kubeadm-ha backup` runs it.
# Prints the snapshot's revision, and a line for each kind of object: count name. With ONLY_VOLUMES, it prints etcd's PersistentVolumes
# as JSON instead, for `kubeadm-ha plan --live`. FROM is as restore.from.
# Uses backup/etcd-data.sh (DATABASE_COPY, MEMBER_DATABASE, copy_open_database).
# Uses backup/get-snapshot.sh (chosen_snapshot, get_snapshot, intact_revision, read_copies_for, refuse_unusable_snapshot).
# Uses backup/restore.sh (OTHER_SNAPSHOT_ADVICE, require_etcdutl, require_space, unpack_snapshot).
# Uses etcd/etcdctl.sh (etcdctl_at, etcdctl_within), lib/lib.sh (LIBRARY, LOG, PKI, STATE, die), lib/lock.sh (use_lock).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${FROM:?}" "${ONLY_VOLUMES:=}"

# The step leaves the host's configuration alone, so it takes a lock of its own instead of the host's.
use_lock rehearsal
FOLDER=$STATE/rehearsal
# A client needs etcd's client certificate to connect here, which only this host's root can read.
CLIENT=127.0.0.1:12379 PEER=127.0.0.1:12380

main() {
  local name revision=''
  # The second etcd uses the certificate of this host's member, which is stacked or external.
  local certificate=/etc/kubernetes/pki/etcd/server
  [[ -f $certificate.crt ]] || certificate=/etc/etcd/pki/server
  require_etcdutl
  trap clean_up EXIT
  rm -rf "$FOLDER"
  install -d -m 0700 "$FOLDER"
  if [[ $FROM == member ]]; then
    copy_open_database "$MEMBER_DATABASE" 127.0.0.1 || die "the member's database cannot be copied" "make room in $STATE"
    mv "$DATABASE_COPY" "$FOLDER/snapshot.db"
  else
    read_copies_for "$FROM"
    name=$(chosen_snapshot "$FROM")
    get_snapshot "$FROM" "$name" "$FOLDER/snapshot.db"
    revision=$(intact_revision "$FROM" "$FOLDER/snapshot.db")
    refuse_unusable_snapshot "$name" "$revision" "$OTHER_SNAPSHOT_ADVICE"
  fi
  require_space "$FOLDER" "$(stat -c %s "$FOLDER/snapshot.db")"
  unpack_snapshot "$FOLDER/snapshot.db" "$FOLDER/data" rehearsal "$PEER" "$revision"
  "$LIBRARY/etcd" --name rehearsal --data-dir "$FOLDER/data" \
    --listen-client-urls "https://$CLIENT" --advertise-client-urls "https://$CLIENT" --listen-peer-urls "https://$PEER" \
    --client-cert-auth --trusted-ca-file "$PKI/etcd/ca.crt" --cert-file "$certificate.crt" --key-file "$certificate.key" \
    --peer-client-cert-auth --peer-trusted-ca-file "$PKI/etcd/ca.crt" --peer-cert-file "$certificate.crt" --peer-key-file "$certificate.key" \
    >>"$LOG" 2>&1 &
  wait_until 120 "the restored etcd" etcdctl_at "$CLIENT" endpoint health || die "etcd does not start with the restored data" \
    "$LOG on this host shows why"
  if [[ -n $ONLY_VOLUMES ]]; then
    etcdctl_at "$CLIENT" get /registry/persistentvolumes/ --prefix -w json
    return
  fi
  printf 'revision %s\n' "$revision"
  # The keys have the form /registry/KIND/….
  etcdctl_within 120 "$CLIENT" --command-timeout=2m get /registry --prefix --keys-only | cut -s -d / -f 3 | sort | uniq -c | sort -rn
}

clean_up() {
  # shellcheck disable=SC2046 # process ids
  kill $(jobs -p) 2>>"$LOG" || true
  wait
  rm -rf "$FOLDER"
}
