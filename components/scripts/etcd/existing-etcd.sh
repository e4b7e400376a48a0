# Checks and uses the access to an etcd that the user runs (`etcd.topology: existing`). Steps only read from that etcd. They get
# ETCD_ENDPOINTS, its URLs separated by spaces, and ETCD_PREFIX, below which the API servers keep their keys.
# Uses backup/snapshots.sh (has_valid_checksum, refuse_full_disk), control-plane/static-pods.sh (end_containers, without_kubelet, works).
# Uses etcd/etcdctl.sh (etcdctl_at), lib/files.sh (contains, write_file, write_if_changed), lib/flush.sh (end_work).
# Uses lib/lib.sh (die, note, warn), lib/wait.sh (wait_until), node/node.sh (mode_of_copy).

# This file exists from a change of etcd's CAs until the API server has restarted: it reads them only when it starts.
NEW_ETCD_CA=$STATE/new-etcd-ca
# This file says that etcd was empty before this host ran `kubeadm init`, so any data there now come from an interrupted attempt.
ETCD_WAS_EMPTY=$STATE/etcd-was-empty

# first_key_at URL [OPTION...]: prints the first key below ETCD_PREFIX that this member has, or nothing.
first_key_at() {
  etcdctl_at "${1#https://}" get "${ETCD_PREFIX:?}" --prefix --keys-only --limit=1 "${@:2}" 2>>"$LOG"
}

# accepts_our_client URL: succeeds if this member accepts the certificate in $PKI/etcd, and the CA there accepts the member.
# That needs no quorum.
accepts_our_client() {
  first_key_at "$1" --consistency=s >/dev/null
}

# try_etcd_access CAS CERTIFICATE KEY: ends the step unless these credentials work with etcd. An API server keeps its connections, so wrong
# files would only show later, and then on all control plane nodes at once.
try_etcd_access() {
  # Each endpoint is `accepting` or `failing` with the new files. A failing one that works with the present files would be `lost`.
  local trial=$STATE/etcd-trial url accepting=() failing=() lost=() error=''
  install -d -m 0700 "$trial" "$trial/etcd"
  # The files go into a trial directory, which stands in for PKI below. DRAFT='' keeps a file out of the step's baseline.
  DRAFT='' write_if_changed "$trial/etcd/ca.crt" 0600 "$1"
  DRAFT='' write_if_changed "$trial/etcd/client.crt" 0600 "$2"
  DRAFT='' write_if_changed "$trial/etcd/client.key" 0600 "$3"
  for url in ${ETCD_ENDPOINTS:?}; do
    if PKI=$trial accepts_our_client "$url"; then
      accepting+=("$url")
      continue
    fi
    failing+=("$url")
    error=$(last_etcd_error)
    if [[ -f $PKI/etcd/client.key ]] && accepts_our_client "$url"; then lost+=("$url"); fi
  done
  rm -rf "$trial"
  ((${#lost[@]} == 0)) || die "etcd at ${lost[*]} works with the previous files of the secret pki, but not with the new ones: $error" \
    "correct etcd/ca.crt and apiserver-etcd-client.crt, or let etcd trust the new certificate first; this host keeps the previous files"
  ((${#accepting[@]} > 0)) || die "this host cannot read from etcd at ${failing[*]}: $error" \
    "check etcd.endpoints, firewalls, and etcd/ca.crt and apiserver-etcd-client.crt in the secret pki, then $RUN_AGAIN"
  ((${#failing[@]} == 0)) || warn "this host cannot read from etcd at ${failing[*]}: $error" \
    "bring that member back, or correct etcd.endpoints"
}

# last_etcd_error: prints why etcdctl has failed. Its last line only says "context deadline exceeded"; the reason is in the JSON before.
last_etcd_error() {
  local reason
  reason=$(tail -n 2 "$LOG" | jq -Rr 'fromjson? | objects | .error // empty' | tail -n 1)
  printf '%.400s' "${reason:-$(tail -n 1 "$LOG")}"
}

# use_etcd_access: gives a running API server the files in $PKI/etcd, also for an external etcd of ours. The API server reads its key pair
# at each handshake, and repeats a handshake that falls between the two writes. An adopted API server may still read other paths.
use_etcd_access() {
  local folder=/etc/kubernetes/pki part
  [[ -f $MANIFESTS/kube-apiserver.yaml || -f $folder/apiserver-etcd-client.crt ]] || return 0
  if ! cmp -s "$PKI/etcd/ca.crt" "$folder/etcd/ca.crt"; then
    : >"$NEW_ETCD_CA"
    DRAFT='' write_file "$folder/etcd/ca.crt" "$(mode_of_copy "$folder/etcd/ca.crt")" <"$PKI/etcd/ca.crt" || true
  fi
  for part in key crt; do DRAFT='' write_file "$folder/apiserver-etcd-client.$part" 0600 <"$PKI/etcd/client.$part" || true; done
}

# revive_with_new_etcd_ca: restarts an API server that has lost etcd because it still has the former CAs. An update needs the API.
revive_with_new_etcd_ca() {
  if [[ ! -f $NEW_ETCD_CA ]] || works kube-apiserver; then return; fi
  note "the API server is not ready: restarting it with etcd's new CAs"
  # The kubelet is stopped meanwhile, and starts a new container when it returns.
  without_kubelet end_containers kube-apiserver
  if wait_until 120 "the API server" works kube-apiserver; then end_work "$NEW_ETCD_CA"; fi
}

# find_existing_member: sets HEALTHY_MEMBER to the host and port of a member that has quorum.
find_existing_member() {
  local url
  for url in ${ETCD_ENDPOINTS:?}; do
    first_key_at "$url" >/dev/null || continue
    HEALTHY_MEMBER=${url#https://}
    return
  done
  return 1
}

# refuse_used_etcd: ends the step if etcd has keys below ETCD_PREFIX. A new cluster would take another cluster's objects, and change them.
refuse_used_etcd() {
  local key seen="$CLUSTER_ID ${ETCD_PREFIX:?} ${ETCD_ENDPOINTS:?}"
  if contains "$ETCD_WAS_EMPTY" "$seen"; then return; fi
  if ! { find_existing_member && key=$(first_key_at "https://$HEALTHY_MEMBER"); }; then
    die "etcd does not answer at $ETCD_ENDPOINTS: $(last_etcd_error)" "see that enough of its members run for quorum, then $RUN_AGAIN"
  fi
  [[ -z $key ]] || die "etcd already has a cluster's data below $ETCD_PREFIX; nothing was written to it" \
    "use an empty etcd, or another etcd-prefix in kubernetes.cluster.apiServer.extraArgs; if that cluster is gone for good, delete its keys\
 with \`etcdctl del --prefix $ETCD_PREFIX\`; if it runs, see kubeadm-ha/docs/start/adopting.md"
  write_if_changed "$ETCD_WAS_EMPTY" 0600 "$seen"
}

# save_existing_etcd FILE: takes one snapshot. Backups of this etcd are the user's, and it may allow them to other clients only, so a
# refusal is only a warning.
save_existing_etcd() {
  local new=$1.new
  [[ ! -f $1 ]] || return 0
  if find_existing_member; then
    # refuse_full_disk checks the directory SNAPSHOTS, which here is the file's directory.
    SNAPSHOTS=${1%/*} refuse_full_disk "$HEALTHY_MEMBER"
    note "a snapshot before the takeover"
    if ETCDCTL_SECONDS=600 etcdctl_at "$HEALTHY_MEMBER" --command-timeout=10m snapshot save "$new" >>"$LOG" 2>&1 && has_valid_checksum "$new"; then
      sync -d "$new"
      mv -f "$new" "$1"
      return
    fi
  fi
  rm -f "$new" "$new.part"
  warn "the takeover goes on without a snapshot of your etcd: $(last_etcd_error)" "take one yourself, with \`etcdctl snapshot save\`"
}
