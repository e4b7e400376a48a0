# Lets a control plane node use an etcd that the user runs (`etcd.topology: existing`). Our steps only read from that etcd. They get
# ETCD_ENDPOINTS, its URLs separated by spaces, and ETCD_PREFIX, below which the API servers keep their keys.
# The client files for etcd exist twice: the stack's copy is in $PKI/etcd (ca.crt, client.crt, client.key), where etcdctl_at reads them, and
# the API server's copy is in /etc/kubernetes/pki. $STATE is /var/lib/kubeadm-ha, and $LOG is the step's log file.
# Uses control-plane/static-pods.sh (end_containers, without_kubelet, works), etcd/etcdctl.sh (etcdctl_at).
# Uses etcd/snapshots.sh (SNAPSHOTS, has_valid_checksum, refuse_full_disk), lib/baseline.sh (without_baseline), lib/commands.sh (RUN_AGAIN).
# Uses lib/files.sh (contains, write_file, write_if_changed), lib/flush.sh (end_work), lib/lib.sh (LOG, PKI, STATE, die, note, warn).
# Uses lib/paths.sh (MANIFESTS), lib/wait.sh (wait_until), node/key-files.sh (mode_of_copy).
# Reads the parameters ETCD_ENDPOINTS, ETCD_PREFIX.

# This file exists from a change of etcd's CAs until the API server has restarted. The API server only reads the CAs when it starts.
NEW_ETCD_CA=$STATE/new-etcd-ca
# This file says that etcd was empty before this host ran `kubeadm init`, so any data there now come from an interrupted attempt.
ETCD_WAS_EMPTY=$STATE/etcd-was-empty

# first_key_at URL [OPTION...]: prints the first key below ETCD_PREFIX that this member has, or nothing.
first_key_at() {
  etcdctl_at "${1#https://}" get "${ETCD_PREFIX:?}" --prefix --keys-only --limit=1 "${@:2}" 2>>"$LOG"
}

# accepts_our_client URL: succeeds if this member accepts our client certificate, and our CA file accepts the member's certificate. The read
# is serializable (--consistency=s), so it also works without quorum.
accepts_our_client() {
  first_key_at "$1" --consistency=s >/dev/null
}

# try_etcd_access CAS CERTIFICATE KEY: tries new credentials, given in PEM, and ends the step unless they work with etcd. A running API
# server keeps its connections, so without this test wrong credentials would only fail later, and on all control plane nodes at once.
try_etcd_access() {
  # The endpoints are sorted into `accepting` and `failing` by the new credentials. `lost` has the failing ones that accept the old ones.
  local trial=$STATE/etcd-trial url accepting=() failing=() lost=() error=''
  install -d -m 0700 "$trial" "$trial/etcd"
  # The new files go into a trial directory, and `PKI=$trial` makes etcdctl use them.
  without_baseline write_if_changed "$trial/etcd/ca.crt" 0600 "$1"
  without_baseline write_if_changed "$trial/etcd/client.crt" 0600 "$2"
  without_baseline write_if_changed "$trial/etcd/client.key" 0600 "$3"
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

# last_etcd_error: prints why etcdctl has just failed. Its last line in the log only says "context deadline exceeded", so the reason is
# taken from the JSON line before that. Without such a line, the last line is printed.
last_etcd_error() {
  local reason
  reason=$(tail -n 2 "$LOG" | jq -Rr 'fromjson? | objects | .error // empty' | tail -n 1)
  printf '%.400s' "${reason:-$(tail -n 1 "$LOG")}"
}

# use_etcd_access: copies the files in $PKI/etcd to where the API server reads them. This is also used with `etcd.topology: external`.
# A new client certificate needs no restart, because the API server reads it at each TLS handshake. A handshake that falls between the
# writes of the key and the certificate fails, and is retried. An adopted API server may still read other paths.
use_etcd_access() {
  local folder=/etc/kubernetes/pki part
  # A node that has not been set up yet has nothing to update.
  [[ -f $MANIFESTS/kube-apiserver.yaml || -f $folder/apiserver-etcd-client.crt ]] || return 0
  # write_file returns 1 if the file already has the text, hence `|| true`.
  if ! cmp -s "$PKI/etcd/ca.crt" "$folder/etcd/ca.crt"; then
    : >"$NEW_ETCD_CA"
    without_baseline write_file "$folder/etcd/ca.crt" "$(mode_of_copy "$folder/etcd/ca.crt")" <"$PKI/etcd/ca.crt" || true
  fi
  for part in key crt; do without_baseline write_file "$folder/apiserver-etcd-client.$part" 0600 <"$PKI/etcd/client.$part" || true; done
}

# revive_with_new_etcd_ca: restarts the API server if etcd's CAs have changed and the server is not ready. With the old CAs it may have lost
# etcd. The node's update would restart it too, but cannot begin without the API.
revive_with_new_etcd_ca() {
  if [[ ! -f $NEW_ETCD_CA ]] || works kube-apiserver; then return; fi
  note "the API server is not ready: restarting it with etcd's new CAs"
  # The kubelet is stopped meanwhile, and starts a new container when it returns.
  without_kubelet end_containers kube-apiserver
  # end_work removes the marker file.
  if wait_until 120 "the API server" works kube-apiserver; then end_work "$NEW_ETCD_CA"; fi
}

# find_existing_member: sets HEALTHY_MEMBER to the host and port of the first member that answers a read, for which it needs quorum.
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
  # An earlier attempt has found this same etcd empty, so any keys there are this cluster's own.
  if contains "$ETCD_WAS_EMPTY" "$seen"; then return; fi
  if ! { find_existing_member && key=$(first_key_at "https://$HEALTHY_MEMBER"); }; then
    die "etcd does not answer at $ETCD_ENDPOINTS: $(last_etcd_error)" "see that enough of its members run for quorum, then $RUN_AGAIN"
  fi
  [[ -z $key ]] || die "etcd already has a cluster's data below $ETCD_PREFIX; nothing was written to it" \
    "use an empty etcd, or another etcd-prefix in kubernetes.cluster.apiServer.extraArgs; if that cluster is gone for good, delete its keys\
 with \`etcdctl del --prefix $ETCD_PREFIX\`; if it runs, see kubeadm-ha/docs/start/adopting.md"
  write_if_changed "$ETCD_WAS_EMPTY" 0600 "$seen"
}

# save_existing_etcd FILE: saves a snapshot of etcd before a takeover, unless FILE exists. A failure is only a warning, because the user is
# responsible for the backups of this etcd, and may not allow our client to take snapshots.
save_existing_etcd() {
  local new=$1.new
  [[ ! -f $1 ]] || return 0
  if find_existing_member; then
    # refuse_full_disk ends the step if the snapshot could fill the disk of the directory SNAPSHOTS.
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
