# Runs `kubeadm join` on a worker or a control plane node, unless the host is a member of the cluster already, and prints the Node's UID.
# With ONLY_RETURN, the step only brings a control plane node back after a restore. ROLLBACK_FROM is set during a rollback of Kubernetes.
# Uses api/kube.sh (ADMIN_CONF, UNREADY, api_answers, kube, retry_api), api/nodes.sh (delete_node).
# Uses control-plane/control-plane-baseline.sh (add_control_plane_to_baseline), control-plane/control-plane-keys.sh (install_pki).
# Uses control-plane/join-control-plane.sh (HAIRPIN_ADVICE, clear_learners, is_complete_control_plane, mark_control_plane).
# Uses control-plane/join-control-plane.sh (require_another_control_plane, return_after_restore, return_to_etcd).
# Uses control-plane/login-kubeconfig.sh (login_user_kubeconfig), control-plane/user-pods-smoke-test.sh (has_user_pods, start_user_pods).
# Uses control-plane/user-pods.sh (end_all_user_pods, install_user_pods), host/membership.sh (is_set_up, joined_before).
# Uses lib/baseline.sh (begin_baseline, save_baseline), lib/commands.sh (repair_advice, run_logged), lib/files.sh (write_if_changed).
# Uses lib/flush.sh (mark_done), lib/lib.sh (LOG, STATE, as_number, die, note), lib/paths.sh (COMPLETE_DATA, JOINED_FILE, JOIN_CONF).
# Uses lib/wait.sh (wait_for_output, wait_until), network/pod-range.sh (follow_pod_range), node/key-files.sh (kubelet_certificate_expired).
# Uses node/kubelet.sh (KUBELET_PACKAGES), node/node-baseline.sh (add_kubelet_to_baseline), node/patches.sh (write_patches).
# Uses node/rejoin.sh (rejoin_worker, replace_kubelet_in_place, use_join_credential), node/reset.sh (reset_kubeadm).
# Uses os/debian.sh (has_downloads).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${ENDPOINT:?}" "${KUBEADM_CONFIG:?}"
: "${KUBECONFIG_USER?}" "${ETCD_TOPOLOGY:?}" "${PATCHES:=}" "${ONLY_RETURN:=}" "${ROLLBACK_FROM:=}" "${KUBELET_ARGUMENTS:=}"
: "${CLIENT_ENVIRONMENT:=}" "${JOIN_KUBECONFIG:=}"

main() {
  local uid
  if [[ -n $ONLY_RETURN ]]; then
    return_after_restore
    if is_set_up && joined_before; then install_user_pods; fi
    return
  fi
  # A control plane node that has dropped out of a stacked etcd returns to it first. is_member asks the node's own API server, which does
  # not work without its etcd member.
  if [[ $ROLE == control-plane ]] && is_set_up && joined_before; then return_to_etcd; fi
  [[ -z $ROLLBACK_FROM ]] || rejoin_with_wanted_kubelet
  if is_member; then
    note "already a member"
    # After a restore, the Node may lack the labels and the taint of a control plane node, or have another pod range than this host uses.
    [[ $ROLE == worker ]] || mark_control_plane
    follow_pod_range
    # A join that was interrupted near its end has not written its baseline yet.
    joined_before || save_baseline_after_join
  else
    # Without the API, kubeadm would wait without a message.
    reach_api 60 /readyz
    require_join_credential
    join_cluster $SECONDS
    save_baseline_after_join
  fi
  # This marker says that etcd's data on this host belong to a member that has joined.
  [[ $ETCD_TOPOLOGY != stacked || $ROLE == worker ]] || : >"$COMPLETE_DATA"
  mark_done "$JOINED_FILE" "$CLUSTER_ID"
  # A member must not keep the kubeconfig for `kubeadm join`.
  rm -f "$JOIN_CONF"
  [[ $ROLE == worker ]] || start_user_pods
  [[ -z $KUBECONFIG_USER ]] || login_user_kubeconfig
  uid=$(wait_for_output 90 "the kubelet to register its Node" own_node_uid) ||
    die "the kubelet does not register its Node" "journalctl -u kubelet"
  printf %s "$uid"
}

# rejoin_with_wanted_kubelet: handles a worker whose Node is missing from the snapshot that a rollback has restored. The worker gets the
# older kubelet and joins again, without a reset. The usual ways would both fail: kubeadm refuses to join a kubelet that is newer than the
# API servers, and the step `update`, which could downgrade the kubelet, needs a Node.
rejoin_with_wanted_kubelet() {
  # This only concerns a member for which the step `prepare` has downloaded another kubelet.
  is_set_up && joined_before && has_downloads "$KUBELET_PACKAGES" || return 0
  [[ $(own_node_uid 2>&1 || true) == *NotFound* ]] || return 0
  require_join_credential
  note "joining again in place, with the wanted kubelet"
  write_patches "$PATCHES"
  replace_kubelet_in_place rejoin_worker "$KUBEADM_CONFIG"
  # If the Node does not appear, main goes on to a normal join, which resets the host.
  wait_until 90 "the kubelet to register its Node" own_node_uid || true
}

# save_baseline_after_join: records the files that kubeadm has just written, for `kubeadm-ha drift`. They go into the baseline of the step
# `update`, because that step can write them again, and the join cannot.
save_baseline_after_join() {
  begin_baseline
  add_kubelet_to_baseline
  [[ $ROLE == worker ]] || add_control_plane_to_baseline
  save_baseline update
}

# reach_api SECONDS PATH: ends the step unless the API answers this request through the load balancer in time.
reach_api() {
  local advice="check the load balancer's journal, the route and firewalls"
  [[ $ROLE == worker ]] || advice+="; $HAIRPIN_ADVICE"
  wait_until "$1" "the API through the load balancer" api_answers "$ENDPOINT" "$2" ||
    die "the Kubernetes API does not answer this host through the load balancer at $ENDPOINT" "$advice"
}

# is_member: succeeds if the host needs no join, and fails if it does. A join resets the host. So if the API does not answer, or rejects a
# member's credential, the step ends instead. Only a worker whose credential has expired joins again; a control plane node renews its own.
is_member() {
  local answer
  is_set_up || return 1
  reach_api 30 /healthz
  if answer=$(own_node_uid 2>&1); then
    # The Node exists. Only a control plane node whose join was interrupted can still be incomplete.
    joined_before || [[ $ROLE == worker ]] || is_complete_control_plane
  elif joined_before && [[ $answer != *NotFound* ]] && ! is_worker_with_expired_credential; then
    die "this host is a member, but its kubelet's credential does not get its Node: ${answer%%$'\n'*}" "$(repair_advice "$HOST_NAME")"
  else
    # The Node is gone, the worker's credential has expired, or the host has never completed a join.
    return 1
  fi
}

is_worker_with_expired_credential() {
  [[ $ROLE == worker ]] && kubelet_certificate_expired
}

# own_node_uid: prints the UID of this host's Node, which it reads with the kubelet's credential.
own_node_uid() {
  retry_api kubectl --kubeconfig /etc/kubernetes/kubelet.conf --request-timeout=10s get node "$HOST_NAME" -o 'jsonpath={.metadata.uid}'
}

# require_join_credential: ends the step before the host is reset, unless it has a credential that the API accepts. A worker's is in
# JOIN_KUBECONFIG, and may have expired. For a control plane node, the step `certificates` has created JOIN_CONF.
require_join_credential() {
  local said problem="this host has no credential to join the cluster; nothing was changed"
  if [[ $ROLE == control-plane ]]; then
    # The advice names two resources in full, because a pattern such as `*-cp1-*` would also select a host such as cp1-b.
    local both_steps="--replace '**Command::cluster-$HOST_NAME-certificates' --replace '**Command::cluster-$HOST_NAME-join'"
    [[ -f $JOIN_CONF ]] || die "$problem" \
      "run \`pulumi up $both_steps\`, which resets the host and lets it join; in your own program, write the component's name in place of \`cluster\`"
    return
  fi
  local advice
  advice="if the machine is new or reinstalled, increase \`generation\` in its entry; otherwise $(repair_advice "$HOST_NAME")"
  [[ -n $JOIN_KUBECONFIG ]] || die "$problem" "$advice"
  use_join_credential "$JOIN_KUBECONFIG"
  said=$(ADMIN_CONF=$JOIN_CONF kube -n kube-system get configmap kubeadm-config -o name 2>&1) ||
    die "the API refuses this host's join credential, which lasts a day; nothing was changed: ${said##*$'\n'}" \
      "see that the clocks of the control plane nodes agree; $advice"
}

# clear_interrupted_join: removes what an interrupted join has left on this host, and for a control plane node its etcd learner and its
# Node.
clear_interrupted_join() {
  if [[ $ROLE == control-plane ]]; then
    if joined_before; then require_another_control_plane; fi
    clear_learners
  fi
  if has_files_of_kubeadm; then
    note "a join was interrupted here: starting again"
    [[ $ROLE == worker ]] || end_all_user_pods
    reset_kubeadm
    # One of the user's static pods, such as kube-vip, may have held the endpoint's address, which another node must now take over.
    if [[ $ROLE != worker ]] && has_user_pods; then reach_api 60 /readyz; fi
  fi
  if [[ $ROLE == control-plane ]]; then delete_node "$HOST_NAME"; fi
}

has_files_of_kubeadm() {
  compgen -G '/etc/kubernetes/*.conf' >/dev/null || compgen -G '/etc/kubernetes/manifests/*.yaml' >/dev/null ||
    [[ -e /etc/kubernetes/pki/ca.crt || -d /var/lib/etcd/member ]]
}

# join_cluster BEGIN: runs `kubeadm join`. BEGIN is the value of SECONDS at the first attempt. For one minute, two failures are retried:
# - An API server was not ready. A refused connection counts as that too.
# - A worker that was down joins again, and kubeadm refuses it because its old Node still counts as Ready.
join_cluster() {
  local said
  clear_interrupted_join
  [[ $ROLE == worker ]] || install_pki
  write_if_changed "$STATE/kubeadm-join.yaml" 0600 "$KUBEADM_CONFIG"
  write_patches "$PATCHES"
  # After an interrupted `kubeadm init` the kubelet is disabled. --no-reload is enough, because kubeadm reloads systemd itself.
  run_logged systemctl enable --no-reload kubelet
  note "kubeadm join"
  if said=$(kubeadm_join 2>&1); then
    note "kubeadm join has ended"
  elif ((SECONDS - $(as_number "$1") < 60)) && [[ $said =~ $UNREADY|refused|'"Ready" already exists' ]]; then
    sleep 1
    join_cluster "$1"
  else
    # kubeadm_join has already built a whole error message. The ERR trap is removed, because it would print a second message.
    trap - ERR
    printf '%s\n' "$said" >&2
    exit 1
  fi
}

# kubeadm_join: runs kubeadm in the background, and returns its exit code. On a control plane node, it restarts the kubelet as soon as the
# node's own API server is ready. The kubelet has failed to reach that server so far, and would wait up to half a minute before a retry.
kubeadm_join() {
  run_logged kubeadm join --config "$STATE/kubeadm-join.yaml" &
  while [[ $ROLE == control-plane ]] && kill -0 $! 2>>"$LOG"; do
    sleep 0.3
    if api_answers "$ADDRESS:6443" /readyz; then
      run_logged systemctl restart kubelet
      break
    fi
  done
  wait $!
}
