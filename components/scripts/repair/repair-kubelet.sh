# The remedies of `kubeadm-ha repair` for the kubelet's files, the node's place in the cluster, and a control plane node's certificates.
# /var/lib/kubelet/pods, with the pods' volumes, is never touched. No damaged file is deleted either, but only put aside.
# An argument CONFIG is kubeadm's configuration.
# Uses api/kube.sh (api_answers, embedded, kube), control-plane/certificate-dates.sh (refuse_wrong_clock).
# Uses control-plane/failover-server.sh (return_to_chosen_server), control-plane/join-control-plane.sh (mark_control_plane).
# Uses control-plane/kubeadm-certificates.sh (RENEWING_FILE, restart_with_renewed_certificates).
# Uses control-plane/kubeadm-upgrade.sh (use_own_api_server), lib/commands.sh (RUN_AGAIN, attempt, run_logged, unmask).
# Uses lib/files.sh (write_file, write_if_changed), lib/flush.sh (end_work), lib/lib.sh (die, note).
# Uses lib/paths.sh (JOIN_CONF, KUBELET_CERTIFICATE, KUBELET_CONF, KUBELET_CONFIG_FILE), lib/wait.sh (wait_until).
# Uses network/installs-cni.jq (JQ_INSTALLS_CNI), network/pod-range.sh (follow_pod_range).
# Uses node/key-files.sh (KUBELET_RESTART, SIGNER_CERTIFICATE, trust_in_kubeconfigs).
# Uses node/kubelet-certificates.sh (use_rotated_certificate), node/kubelet.sh (KUBEADM_FLAGS_FILE).
# Uses node/node-baseline.sh (BASELINE_COPIES), node/patches.sh (write_patches).
# Uses node/rejoin.sh (rejoin_control_plane, rejoin_worker, use_join_credential), repair/aside.sh (ASIDE_TIME, put_aside, refuse_mounts).
# Uses repair/diagnose-control-plane.sh (broken_certificates).
# Uses repair/diagnose-node.sh (credential_problem, damaged_checkpoints, lacks_kubelet_files, own_node_conditions).
# Uses repair/findings.sh (best_error_line, service_log).
# Reads the parameters JOIN_CONFIG, JOIN_KUBECONFIG.

# repair_checkpoints: puts the kubelet's damaged state files aside, so that it starts without them.
repair_checkpoints() {
  local files
  # A state file counts as damaged if it is no JSON, or if the kubelet's error names it.
  mapfile -t files < <(damaged_checkpoints "$(service_log kubelet | best_error_line)")
  run_logged systemctl stop kubelet
  put_aside /var/lib/kubelet "${files[@]}"
  restart_service kubelet
}

# repair_credential CONFIG PATCHES: gives the kubelet a new credential, by letting the node join again in place. The Node stays, unlike
# after `kubeadm reset`.
repair_credential() {
  local config=$1 patches=$2 has_files=yes
  if lacks_kubelet_files; then has_files=no; fi
  # These paths may be put aside below, which does not work for a mount point.
  refuse_mounts /var/lib/kubelet/pki "$KUBELET_CONFIG_FILE" "$KUBEADM_FLAGS_FILE" "$KUBELET_CONF"
  if [[ $ROLE == worker ]]; then
    use_join_credential "$JOIN_KUBECONFIG"
    wait_until 30 "the API" api_answers "$(sed -n 's|^ *server: https://||p' "$JOIN_CONF")" /readyz ||
      die "the node cannot join again, because the Kubernetes API does not answer this host; nothing was changed" \
        "repair the load balancers and the control plane nodes first, then $RUN_AGAIN"
  fi
  run_logged systemctl stop kubelet
  put_aside /var/lib/kubelet /var/lib/kubelet/pki
  put_aside /etc/kubernetes "$KUBELET_CONF"
  [[ $has_files == yes ]] || put_aside /var/lib/kubelet "$KUBELET_CONFIG_FILE" "$KUBEADM_FLAGS_FILE"
  write_patches "$patches"
  if [[ $ROLE == worker ]]; then request_credential; else issue_credential "$config" "$has_files"; fi
  # kubeadm may have written other settings than the node's last update did. So the copy from that update is put back, if there is one.
  [[ ! -f $BASELINE_COPIES$KUBELET_CONFIG_FILE ]] || write_file "$KUBELET_CONFIG_FILE" 0600 <"$BASELINE_COPIES$KUBELET_CONFIG_FILE" || true
  restart_service kubelet
}

# request_credential: lets kubeadm write a worker's files, and waits until the kubelet has got a new certificate from the cluster.
request_credential() {
  # JOIN_CONFIG is the configuration of `kubeadm join`. It is not the credential's file, JOIN_CONF.
  rejoin_worker "$JOIN_CONFIG"
  wait_until 180 "the kubelet's new certificate" has_credential ||
    die "the kubelet gets no new certificate: $(service_log kubelet | best_error_line)" "see \`kubectl get csr\`, then $RUN_AGAIN"
}

# issue_credential CONFIG HAS-FILES: signs the kubelet's certificate on a control plane node. The node cannot ask the API for it, because
# its own API server may be the only one, and needs a kubelet to start. HAS-FILES is `no` if kubeadm must also write the kubelet's settings.
issue_credential() {
  # ASIDE_TIME is the time of this repair. kubeadm embeds the new certificate and key in the kubeconfig, from where they go into this file.
  local file=${KUBELET_CERTIFICATE%/*}/kubelet-client-$ASIDE_TIME.pem
  issue_again "$1" kubeconfig kubelet
  write_if_changed "$file" 0600 "$(embedded certificate "$KUBELET_CONF" && embedded key "$KUBELET_CONF")"
  # The kubelet only rotates a certificate behind a link.
  run_logged ln -sfn "$file" "$KUBELET_CERTIFICATE"
  # kubeadm has written a plain kubeconfig. These calls restore our changes to it: the rotating certificate, the node's own API server or
  # the server that the failover has chosen, and all trusted CAs.
  use_rotated_certificate
  use_own_api_server
  return_to_chosen_server kubelet
  trust_in_kubeconfigs
  # The marker KUBELET_RESTART says that the kubelet has yet to read new CAs. It is removed, because the caller restarts the kubelet anyway.
  end_work "$KUBELET_RESTART"
  [[ $2 == yes ]] || rejoin_control_plane "$1"
}

has_credential() {
  [[ -z $(credential_problem) ]]
}

# repair_registration: brings back a deleted Node. The kubelet is restarted, because it only registers its Node when it starts. So is the
# pod network's pod, because it only writes its addresses into the Node when it starts. own_node_conditions succeeds if the Node exists.
repair_registration() {
  local created
  own_node_conditions &>/dev/null || restart_service kubelet
  wait_until 90 "the kubelet to register its Node" own_node_conditions ||
    die "the kubelet does not register its Node: $(service_log kubelet | best_error_line)" "see journalctl -u kubelet, then $RUN_AGAIN"
  [[ $ROLE == worker ]] || mark_control_plane
  created=$(kube get node "$HOST_NAME" -o 'jsonpath={.metadata.creationTimestamp}')
  repair_pod_network "$created"
  # The new Node may have got another range of pod addresses, with which flannel and the pods must then be restarted.
  follow_pod_range
}

# repair_pod_network [TIME]: deletes the pod network's pods on this node; with a time, only the older pods. Their successors set the node up
# again. They are recognized as a DaemonSet's pods that mount /etc/cni or /opt/cni (`installs_cni`).
repair_pod_network() {
  local namespace name
  while read -r namespace name; do
    note "deleting the pod $namespace/$name"
    run_logged kube -n "$namespace" delete pod "$name" --wait=false --ignore-not-found
  done < <(kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" -o json | jq -r --arg time "${1:-}" "$JQ_INSTALLS_CNI"'.items[]
    | select($time == "" or .metadata.creationTimestamp < $time)
    | select(.metadata.ownerReferences[0].kind == "DaemonSet" and (.spec | installs_cni)) | "\(.metadata.namespace) \(.metadata.name)"')
}

# repair_certificates CONFIG: lets kubeadm issue the broken certificates and kubeconfigs of a control plane node again.
repair_certificates() {
  local name
  refuse_wrong_clock
  # A name is a path below /etc/kubernetes without its extension: `pki/apiserver` for a certificate, or `scheduler` for a kubeconfig.
  for name in $(broken_certificates | cut -d ' ' -f 1); do
    if [[ $name == pki/* ]]; then
      put_aside /etc/kubernetes "/etc/kubernetes/$name".{crt,key}
      name=${name#pki/}
      # kubeadm calls the phase for etcd/server `etcd-server`.
      issue_again "$1" certs "${name/\//-}"
    else
      put_aside /etc/kubernetes "/etc/kubernetes/$name.conf"
      # restart_with_renewed_certificates below restarts the components whose files are listed in RENEWING_FILE.
      echo "$name.conf" >>"$RENEWING_FILE"
      issue_again "$1" kubeconfig "$name"
      return_to_chosen_server "$name"
    fi
  done
  # SIGNER_CERTIFICATE only exists during a rotation, while there are two CAs. kubeadm has written only one of them into the kubeconfigs.
  if [[ -f $SIGNER_CERTIFICATE ]]; then trust_in_kubeconfigs; fi
  restart_with_renewed_certificates
}

# issue_again CONFIG PHASE NAME: runs `kubeadm init phase PHASE NAME`, where PHASE is `certs` or `kubeconfig`.
issue_again() {
  note "issuing $3 again"
  run_logged kubeadm init phase "$2" "$3" --config /dev/stdin <<<"$1"
}

# restart_service NAME: unmasks and restarts the service. It does not wait for etcd, whose service is only ready once etcd has quorum.
restart_service() {
  unmask "$1.service"
  attempt systemctl reset-failed "$1"
  # SIGCONT wakes a frozen process, which would otherwise only end at its unit's time limit.
  attempt systemctl kill --kill-who=main --signal=CONT "$1"
  if [[ $1 == etcd ]]; then attempt systemctl restart --no-block etcd; else attempt systemctl restart "$1"; fi
}
