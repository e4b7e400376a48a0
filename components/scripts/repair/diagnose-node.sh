# The part of the step diagnose that examines what every node has: containerd, the kubelet, and the Node in the cluster.
# Uses containerd/containerd-service.sh (containerd_root), containerd/containerd.sh (has_cri), lib/dates.sh (epoch_seconds).
# Uses lib/lib.sh (LOG), lib/paths.sh (KUBEADM_PKI, KUBELET_CERTIFICATE, KUBELET_CONF, KUBELET_CONFIG_FILE).
# Uses node/kubelet.sh (KUBEADM_FLAGS_FILE), node/node-baseline.sh (BASELINE_COPIES).
# Uses repair/findings.sh (best_error_line, report_cause, service_finding, service_log, service_state).

# bbolt, the database of containerd and etcd, reports a damaged file with these words.
DAMAGED_DATABASE='invalid database|checksum error|version mismatch|file size too small|invalid freelist|freepages|/bbolt[@/].*\.go:[0-9]+'
# A kubelet or a container reports an image whose files are missing or empty with these words.
DAMAGED_IMAGE='exec format error|blob not found|content digest sha256:[0-9a-f]+: not found|failed to stat parent|parent snapshot .* does not exist'

# examine_containerd: looks for damaged data, first by asking a running containerd, and then in the log of a crashed one. If containerd does
# not work for another reason, it reports the service's state.
examine_containerd() {
  local log error
  error=$(database_error)
  [[ -z $error ]] || report_cause containerd damaged "containerd's data are damaged" "$error" || return
  if containerd_works; then return; fi
  if [[ $(service_state containerd) == fails ]]; then
    log=$(service_log containerd)
    error=$(best_error_line <<<"$log")
    # best_error_line has picked the line that best explains the crash. Only that line and the 40 after it, its stack trace, are searched.
    if [[ -n $error && $(grep -aF -A 40 -e "$error" <<<"$log") =~ $DAMAGED_DATABASE|"failed to recover state" ]]; then
      report_cause containerd damaged "containerd's data are damaged" "$error" || return
    fi
  fi
  service_finding containerd "does not serve the kubelet"
}

# database_error: prints a running containerd's error for a database that it cannot open, or nothing. containerd keeps running in both of
# these cases. If its main database is damaged, it only disables the plugins that need it, and `plugins ls` shows the error. A snapshotter's
# database is only opened on demand, which `snapshots ls` provokes. With that damage, the Node stays Ready although no container can start.
database_error() {
  local database snapshotter
  {
    timeout 5 ctr --connect-timeout 2s plugins ls --detailed type==io.containerd.metadata.v1 || true
    for database in "$(containerd_root)"/io.containerd.snapshotter.v1.*/metadata.db; do
      [[ -f $database ]] || continue
      snapshotter=${database%/*}
      { timeout 5 ctr --connect-timeout 2s -n k8s.io snapshots --snapshotter "${snapshotter##*.}" ls >/dev/null; } 2>&1 || true
    done
  } 2>>"$LOG" | grep -aE "$DAMAGED_DATABASE" | sed -nE '1s/^\s*(Message:\s*|ctr: )?//p' || true
}

# containerd_works: succeeds if containerd runs, has its CRI plugin, and lists the containers, for which it must read its database.
containerd_works() {
  [[ $(service_state containerd) == runs ]] && timeout 5 ctr -n k8s.io containers ls -q &>/dev/null && has_cri
}

examine_kubelet() {
  local problem error
  problem=$(credential_problem)
  if [[ -z $problem ]] && kubelet_works; then return; fi
  [[ $(service_state kubelet) != fails ]] || error=$(service_log kubelet | best_error_line)
  if [[ -n $problem ]]; then
    report_cause kubelet credential "$problem" "${error:-}"
  elif [[ -n ${error:-} && -n $(damaged_checkpoints "$error") ]]; then
    report_cause kubelet damaged "a checkpoint of the kubelet is damaged: $(damaged_checkpoints "$error" | xargs)" "$error"
  else
    service_finding kubelet "does not answer"
  fi
}

# kubelet_works: succeeds if the kubelet answers at all. A failed TLS handshake (curl's exit code 35) counts as an answer, because the
# kubelet may be waiting for its serving certificate.
kubelet_works() {
  local port
  [[ $(service_state kubelet) == runs ]] || return 1
  port=$(sed -n 's/^port: //p' "$KUBELET_CONFIG_FILE" 2>>"$LOG")
  curl -sk -o /dev/null -m 3 "https://$ADDRESS:${port:-10250}/healthz" || (($? == 35))
}

# lacks_kubelet_files: succeeds if the kubelet has lost a file that only kubeadm can write again. That is its file of flags, or its
# configuration file. The configuration does not count as lost if kubeadm-ha has a copy of it below BASELINE_COPIES.
lacks_kubelet_files() {
  [[ ! -e $KUBELET_CONFIG_FILE && ! -f $BASELINE_COPIES$KUBELET_CONFIG_FILE ]] || ! grep -qs '^KUBELET_KUBEADM_ARGS=' "$KUBEADM_FLAGS_FILE"
}

# credential_problem: prints what is wrong with the files that the kubelet has got from its join, or nothing.
credential_problem() {
  if lacks_kubelet_files; then
    echo "the kubelet's files in /var/lib/kubelet are missing or damaged"
  elif ! grep -qs '^ *client-key' "$KUBELET_CONF"; then
    echo "$KUBELET_CONF is missing or damaged"
  elif [[ $ROLE == worker ]] && ! openssl x509 -noout -in "$KUBEADM_PKI/ca.crt" 2>>"$LOG"; then
    echo "$KUBEADM_PKI/ca.crt is missing or damaged"
  elif grep -qF "$KUBELET_CERTIFICATE" "$KUBELET_CONF"; then
    # The kubelet keeps its client certificate and its key in one file. That file's path is also the name for the message.
    certificate_problem "$KUBELET_CERTIFICATE" "$KUBELET_CERTIFICATE" "$KUBELET_CERTIFICATE"
  fi
}

# certificate_problem NAME CERTIFICATE-FILE KEY-FILE: prints why this certificate and key are unusable, or nothing. NAME is for the message.
# Each file is read only once, so it may be a pipe.
certificate_problem() {
  local certificate key
  certificate=$(openssl x509 -pubkey -dates -noout -in "$2" 2>>"$LOG") || true
  key=$(openssl pkey -pubout -in "$3" 2>>"$LOG") || true
  # The pair belongs together if both have the same public key. The pattern captures the two dates: 1 is the start, and 2 the expiry.
  if [[ -z $key || $certificate != *"$key"* || ! $certificate =~ notBefore=([^$'\n']*).notAfter=([^$'\n']*) ]]; then
    echo "the certificate or the key of $1 is missing or damaged"
  elif (($(epoch_seconds <<<"${BASH_REMATCH[2]}") < $(date +%s))); then
    echo "the certificate $1 has expired"
  elif (($(epoch_seconds <<<"${BASH_REMATCH[1]}") > $(date +%s))); then
    echo "the certificate $1 is not valid yet"
  fi
}

# damaged_checkpoints [ERROR]: prints the kubelet's checkpoint files that are not valid JSON, or that ERROR names. In them, the kubelet
# remembers which CPUs, memory and devices it has given to pods.
damaged_checkpoints() {
  local file
  for file in /var/lib/kubelet/*_state /var/lib/kubelet/device-plugins/kubelet_internal_checkpoint; do
    [[ -f $file ]] || continue
    if [[ ${1:-} == *"${file##*/}"* ]] || ! jq -es 'length == 1' "$file" &>/dev/null; then echo "$file"; fi
  done
}

# examine_node: reports if the kubelet's credential cannot read the Node, or if the Node is not Ready or under pressure.
examine_node() {
  local answer ready pressure tries=0
  # An API server that is starting rejects every credential. So a rejection only counts after five attempts, and any other error at once.
  until answer=$(own_node_conditions 2>&1); do
    if [[ ! $answer =~ Unauthorized|"must be logged in"|Forbidden ]] || ((++tries == 5)); then
      report_unreadable_node "$answer"
      return
    fi
    sleep 2
  done
  ready=$(sed -n 's/^Ready //p' <<<"$answer")
  pressure=$(sed -n 's/Pressure True /Pressure: /p' <<<"$answer")
  if [[ $ready == *NetworkPluginNotReady* ]]; then
    report_cause node pod-network "the Node is not Ready, because the pod network has not set it up" "${ready#* }"
  elif [[ $ready != True* ]]; then
    report_cause kubelet down "the Node is not Ready${ready:+: ${ready#* }}" "$(service_log kubelet | best_error_line)"
  elif [[ -n $pressure ]]; then
    report_cause node pressure "the kubelet evicts pods" "$pressure"
  fi
}

# report_unreadable_node OUTPUT: reports why the kubelet's credential cannot read the Node. The last line of kubectl's output has the error.
report_unreadable_node() {
  local error=${1##*$'\n'}
  case $1 in
    *NotFound*) report_cause node node-missing "the cluster has no Node $HOST_NAME" ;;
    *Unauthorized* | *"must be logged in"* | *"unknown authority"*) report_cause kubelet credential "the API rejects the kubelet's credential" "$error" ;;
    *) report_cause network cut-off "the kubelet does not reach the API at $(sed -n 's/^ *server: //p' "$KUBELET_CONF")" "$error" ;;
  esac
}

# own_node_conditions: prints a line `TYPE STATUS MESSAGE` for each condition of this host's Node, read with the kubelet's credential.
own_node_conditions() {
  timeout 10 kubectl --kubeconfig "$KUBELET_CONF" --request-timeout=4s get --raw "/api/v1/nodes/$HOST_NAME" |
    jq -r '.status.conditions[]? | "\(.type) \(.status) \(.message)"'
}

# report_empty_dirs: prints a line `empty-dir UID NAMESPACE/NAME` for each pod that has files in an emptyDir. `kubeadm-ha repair` warns of
# these volumes, because a repaired kubelet deletes those of the pods that were evicted meanwhile.
report_empty_dirs() {
  local pod uid name
  for pod in /var/lib/kubelet/pods/*-*; do
    [[ -n $(find "$pod"/volumes/kubernetes.io~empty-dir -mindepth 2 -maxdepth 2 -print -quit 2>>"$LOG") ]] || continue
    uid=${pod##*/}
    # The pod's log directory is called NAMESPACE_NAME_UID, so this needs no API.
    name=$(compgen -G "/var/log/pods/*_$uid" | sed -E 's|.*/([^_]*)_([^_]*)_.*|\1/\2|') || true
    printf 'empty-dir\t%s\t%s\n' "$uid" "${name:-$uid}"
  done
}
