# The remedies of `kubeadm-ha repair` for the kubelet's files, the node's place in the cluster, and a control plane node's certificates.
# /var/lib/kubelet/pods, with the pods' volumes, is never touched.
# Uses control-plane/certificate-dates.sh (refuse_wrong_clock), control-plane/join-control-plane.sh (mark_control_plane).
# Uses control-plane/kubeadm-certificates.sh (restart_with_renewed_certificates), control-plane/kubeadm-upgrade.sh (use_own_api_server).
# Uses failover/failover-server.sh (return_to_chosen_server), keys/key-files.sh (trust_in_kubeconfigs).
# Uses keys/kubelet-certificates.sh (use_rotated_certificate), lib/commands.sh (run_logged), lib/files.sh (write_file, write_if_changed).
# Uses lib/flush.sh (end_work), lib/lib.sh (die, note), lib/wait.sh (wait_until), network/pod-range.sh (follow_pod_range).
# Uses node/node.sh (api_answers, embedded, kube), node/patches.sh (write_patches), node/rejoin.sh (rejoin_control_plane, rejoin_worker).
# Uses repair/aside.sh (put_aside, refuse_mounts), repair/diagnose-control-plane.sh (broken_certificates).
# Uses repair/diagnose-node.sh (credential_problem, damaged_checkpoints, lacks_kubelet_files, own_node).
# Uses repair/findings.sh (best_error_line, service_log), repair/steps/repair.sh (restart_service).

# repair_checkpoints: puts the kubelet's damaged state files aside, so that it starts without them.
repair_checkpoints() {
  local files
  mapfile -t files < <(damaged_checkpoints "$(service_log kubelet | best_error_line)")
  run_logged systemctl stop kubelet
  put_aside /var/lib/kubelet "${files[@]}"
  restart_service kubelet
}

# repair_credential: lets the node join again in place. The Node stays, unlike after `kubeadm reset`.
repair_credential() {
  local has_files=yes
  if lacks_kubelet_files; then has_files=no; fi
  refuse_mounts /var/lib/kubelet/pki "$KUBELET_CONFIG_FILE" "$KUBEADM_FLAGS_FILE" "$KUBELET_CONF"
  if [[ $ROLE == worker ]]; then
    write_if_changed "$JOIN_CONF" 0600 "$JOIN_KUBECONFIG"
    wait_until 30 "the API" api_answers "$(sed -n 's|^ *server: https://||p' "$JOIN_CONF")" /readyz ||
      die "the node cannot join again, because the Kubernetes API does not answer this host; nothing was changed" \
        "repair the load balancers and the control plane nodes first, then $RUN_AGAIN"
  fi
  run_logged systemctl stop kubelet
  put_aside /var/lib/kubelet /var/lib/kubelet/pki
  put_aside /etc/kubernetes "$KUBELET_CONF"
  [[ $has_files == yes ]] || put_aside /var/lib/kubelet "$KUBELET_CONFIG_FILE" "$KUBEADM_FLAGS_FILE"
  write_patches "$PATCHES"
  if [[ $ROLE == worker ]]; then request_credential; else issue_credential "$has_files"; fi
  # kubeadm may have written other settings than this node's last update did, of which BASELINE_COPIES has a copy.
  [[ ! -f $BASELINE_COPIES$KUBELET_CONFIG_FILE ]] || write_file "$KUBELET_CONFIG_FILE" 0600 <"$BASELINE_COPIES$KUBELET_CONFIG_FILE" || true
  restart_service kubelet
}

# request_credential: lets kubeadm write a worker's files, and waits until the kubelet has got a new certificate from the cluster.
request_credential() {
  rejoin_worker "$JOIN_CONFIG"
  wait_until 180 "the kubelet's new certificate" has_credential ||
    die "the kubelet gets no new certificate: $(service_log kubelet | best_error_line)" "see \`kubectl get csr\`, then $RUN_AGAIN"
  rm -f /etc/kubernetes/bootstrap-kubelet.conf
}

# issue_credential HAS-FILES: signs the kubelet's certificate on a control plane node itself, because its API server may be the only one,
# and needs a kubelet to start. HAS-FILES is `no` if kubeadm must also write the kubelet's settings.
issue_credential() {
  local file=${KUBELET_CERTIFICATE%/*}/kubelet-client-$ASIDE_TIME.pem
  issue_again kubeconfig kubelet
  write_if_changed "$file" 0600 "$(embedded certificate "$KUBELET_CONF" && embedded key "$KUBELET_CONF")"
  # The kubelet only rotates a certificate behind a link.
  run_logged ln -sfn "$file" "$KUBELET_CERTIFICATE"
  # kubeadm has written a plain kubeconfig. These calls give it back the rotating certificate, this node's server, and all trusted CAs.
  use_rotated_certificate
  use_own_api_server
  return_to_chosen_server kubelet
  trust_in_kubeconfigs
  # This marker says that the kubelet has yet to read new CAs, which it does at the restart that follows.
  end_work "$KUBELET_RESTART"
  [[ $1 == yes ]] || rejoin_control_plane "$KUBEADM_CONFIG"
}

has_credential() {
  [[ -z $(credential_problem) ]]
}

# repair_registration: brings back a deleted Node. It restarts the kubelet, which only registers its Node when it starts, and the pod
# network's pod, which only then writes its addresses into the Node. The new Node may get another range of pod addresses.
repair_registration() {
  local created
  own_node &>/dev/null || restart_service kubelet
  wait_until 90 "the kubelet to register its Node" own_node ||
    die "the kubelet does not register its Node: $(service_log kubelet | best_error_line)" "see journalctl -u kubelet, then $RUN_AGAIN"
  [[ $ROLE == worker ]] || mark_control_plane
  created=$(kube get node "$HOST_NAME" -o 'jsonpath={.metadata.creationTimestamp}')
  repair_pod_network "$created"
  follow_pod_range
}

# repair_pod_network [TIME]: deletes the pod network's pods on this node; with a time, only the older pods. Their successors set the node up
# again. They are recognized as a DaemonSet's pods that mount /etc/cni or /opt/cni (`installs_cni`).
repair_pod_network() {
  local namespace name
  while read -r namespace name; do
    note "deleting the pod $namespace/$name"
    run_logged kube -n "$namespace" delete pod "$name" --wait=false --ignore-not-found
  done < <(kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" -o json | jq -r --arg time "${1:-}" "$INSTALLS_CNI"'.items[]
    | select($time == "" or .metadata.creationTimestamp < $time)
    | select(.metadata.ownerReferences[0].kind == "DaemonSet" and (.spec | installs_cni)) | "\(.metadata.namespace) \(.metadata.name)"')
}

# repair_certificates: lets kubeadm issue the broken certificates and kubeconfigs of a control plane node again.
repair_certificates() {
  local name
  refuse_wrong_clock
  for name in $(broken_certificates | cut -d ' ' -f 1); do
    if [[ $name == pki/* ]]; then
      put_aside /etc/kubernetes "/etc/kubernetes/$name".{crt,key}
      name=${name#pki/}
      # kubeadm calls the phase for etcd/server `etcd-server`.
      issue_again certs "${name/\//-}"
    else
      put_aside /etc/kubernetes "/etc/kubernetes/$name.conf"
      # The components whose files RENEWING_FILE names are restarted at the end.
      echo "$name.conf" >>"$RENEWING_FILE"
      issue_again kubeconfig "$name"
      return_to_chosen_server "$name"
    fi
  done
  # SIGNER_CERTIFICATE exists during a rotation, while there are two CAs. kubeadm leaves only the signing CA in a kubeconfig.
  if [[ -f $SIGNER_CERTIFICATE ]]; then trust_in_kubeconfigs; fi
  restart_with_renewed_certificates
}

# issue_again PHASE NAME: runs `kubeadm init phase PHASE NAME`, where PHASE is `certs` or `kubeconfig`.
issue_again() {
  note "issuing $2 again"
  run_logged kubeadm init phase "$1" "$2" --config /dev/stdin <<<"$KUBEADM_CONFIG"
}
