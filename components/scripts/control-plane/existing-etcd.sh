# Lets a control plane node use an etcd that the user runs (`etcd.topology: existing`). Our steps only read from that etcd. They get
# ETCD_ENDPOINTS, its URLs separated by spaces, and ETCD_PREFIX, below which the API servers keep their keys.
# The client files for etcd exist twice: the stack's copy is in $PKI/etcd (ca.crt, client.crt, client.key), where etcdctl_at reads them, and
# the API server's copy is in /etc/kubernetes/pki.
# Uses control-plane/static-pods.sh (end_containers, without_kubelet, works).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, etcdctl_within, host_of, with_etcdctl_keys).
# Uses etcd/snapshots.sh (has_valid_checksum, refuse_full_disk), lib/baseline.sh (without_baseline), lib/commands.sh (RUN_AGAIN).
# Uses lib/files.sh (contains, write_file, write_if_changed), lib/flush.sh (end_work), lib/lib.sh (LOG, PKI, STATE, die, note, warn).
# Uses lib/paths.sh (MANIFESTS), lib/records.sh (pick), lib/wait.sh (wait_until), node/key-files.sh (mode_of_copy).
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
  install -d -m 0700 "$trial"
  without_baseline write_if_changed "$trial/ca.crt" 0600 "$1"
  without_baseline write_if_changed "$trial/client.crt" 0600 "$2"
  without_baseline write_if_changed "$trial/client.key" 0600 "$3"
  for url in ${ETCD_ENDPOINTS:?}; do
    if with_etcdctl_keys "$trial" accepts_our_client "$url"; then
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
  if wait_until 120 "the API server" works kube-apiserver; then end_work "$NEW_ETCD_CA"; fi
}

# healthy_existing_member: prints the host and port of the first member that answers a read, for which it needs quorum.
healthy_existing_member() {
  local url
  for url in ${ETCD_ENDPOINTS:?}; do
    first_key_at "$url" >/dev/null || continue
    echo "${url#https://}"
    return
  done
  return 1
}

# existing_voters: prints a line `NAME CLIENT-URL PEER-HOST` for each voter, and fails if no member serves. The voters are taken from
# etcd's own list, because ETCD_ENDPOINTS may name only some of them, or a load balancer.
existing_voters() {
  local asked list name peer client
  asked=$(healthy_existing_member) || return 1
  if ! list=$(etcd_members "$asked" 2>>"$LOG"); then
    # We log in as the API servers do, and etcd may refuse the list to that user. Then each endpoint counts as one voter.
    [[ $(last_etcd_error) =~ "permission denied"|"user name is empty" ]] || return 1
    for client in $ETCD_ENDPOINTS; do echo "$(host_of "$client") $client $(host_of "$client")"; done
    return
  fi
  while read -r name peer client; do
    peer=$(host_of "https://${peer#*://}") client=${client%%,*}
    # A client URL such as https://127.0.0.1:2379 is useless from another host, so it gets the host of the peer URL instead.
    [[ $client != *://@(127.*|localhost|0.0.0.0):* ]] || client=https://$peer:${client##*:}
    echo "$name $client $peer"
  done < <(pick etcd 'name peer client' learner=false <<<"$list")
}

# die_without_existing_etcd CONSEQUENCE: ends the step after existing_voters has failed.
die_without_existing_etcd() {
  die "your etcd does not answer at $ETCD_ENDPOINTS, so $1" "see that enough of its members run for quorum, then $RUN_AGAIN"
}

# refuse_used_etcd: ends the step if etcd has keys below ETCD_PREFIX. A new cluster would take another cluster's objects, and change them.
refuse_used_etcd() {
  local asked key seen="$CLUSTER_ID ${ETCD_PREFIX:?} ${ETCD_ENDPOINTS:?}"
  # An earlier attempt has found this same etcd empty, so any keys there are this cluster's own.
  if contains "$ETCD_WAS_EMPTY" "$seen"; then return; fi
  if ! { asked=$(healthy_existing_member) && key=$(first_key_at "https://$asked"); }; then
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
  local asked new=$1.new
  [[ ! -f $1 ]] || return 0
  if asked=$(healthy_existing_member); then
    refuse_full_disk "$asked" "${1%/*}"
    note "a snapshot before the takeover"
    if etcdctl_within 600 "$asked" --command-timeout=10m snapshot save "$new" >>"$LOG" 2>&1 && has_valid_checksum "$new"; then
      sync -d "$new"
      mv -f "$new" "$1"
      return
    fi
  fi
  rm -f "$new" "$new.part"
  warn "the takeover goes on without a snapshot of your etcd: $(last_etcd_error)" "take one yourself, with \`etcdctl snapshot save\`"
}
