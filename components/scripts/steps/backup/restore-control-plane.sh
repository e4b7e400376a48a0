# Brings the first control plane node back in a restore; the others then join it. A stacked etcd is restored here as a cluster of one
# member, and the node's API server is started. An external etcd was restored earlier; the node is then only started if the API is down.
# FROM is the setting restore.from. RESTORE is the restore's id, by which a repeated run sees that the work is done.
# MEMBERS has a line for each node of the stack file. Its column `identity` tells a machine from its replacement (lib/members.sh).
# CREDENTIALS and ACCESS_RBAC describe the credentials that are valid today. CURRENT_CAS and CURRENT_PROXY_CAS are only given if the
# cluster's keys have ever changed, and HAS_REVOKED if credentials were revoked.
# Uses api/cluster-record.sh (cluster_record, record_adopted_cluster, write_cluster_record), api/kube.sh (api_answers, kube).
# Uses api/nodes.sh (delete_node).
# Uses backup/restore.sh (FETCHED_SNAPSHOT, disarm_former_alarm, put_data_aside, record_restore, replace_data, took_part).
# Uses control-plane/control-plane-keys.sh (install_pki), control-plane/kubeadm-upgrade.sh (update_kubeadm_rbac, write_kubeadm_configmap).
# Uses control-plane/static-pods.sh (start_static_pods, stop_stacked_etcd).
# Uses control-plane/user-pods.sh (end_all_user_pods, install_user_pods), etcd/etcd-programs.sh (run_with_own_etcd).
# Uses etcd/etcdctl.sh (etcdctl_at, serves), keys/cluster-keys.sh (grant_access), keys/restored-objects.sh (delete_outdated_objects).
# Uses lib/commands.sh (cannot_check, run_logged), lib/files.sh (write_if_changed), lib/flush.sh (end_work).
# Uses lib/lib.sh (LOG, STATE, die, note), lib/members.sh (new_record, replaced_members, wanted_members), lib/paths.sh (JOINED_FILE).
# Uses lib/records.sh (except, pick), lib/wait.sh (wait_for_output, wait_until), node/patches.sh (write_patches).
# Uses node/reset.sh (reset_kubeadm).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ENDPOINT:?}" "${KUBEADM_CONFIG:?}" "${ETCD_TOPOLOGY:?}"
: "${MEMBERS:?}" "${FROM:?}" "${RESTORE:?}" "${PATCHES:=}" "${CREDENTIALS:=}" "${ACCESS_RBAC:=}" "${CURRENT_CAS:=}" "${HAS_REVOKED:=}"
: "${CURRENT_PROXY_CAS:=}"
# These are only given for an adopted cluster. record_adopted_cluster reads them.
: "${CLUSTER_ID:=}" "${SETTINGS:=}"

# This file exists while `kubeadm init` runs, so that the next run notices an interruption.
INIT_UNFINISHED=$STATE/kubeadm-restore

main() {
  # The restore is skipped if this host's file LAST_RESTORE has the id already (took_part), or if the cluster's record has it.
  took_part "$RESTORE" || cluster_is_restored || restore_control_plane
  record_restore "$RESTORE"
  rm -f "$FETCHED_SNAPSHOT"
}

# cluster_is_restored: succeeds if the cluster's record has this restore's id. The step fails if the API runs but cannot be asked.
cluster_is_restored() {
  local restored
  restored=$(wait_for_output 60 "the cluster's record of restores" read_restored_cluster) ||
    cannot_check "whether the cluster has been restored already: $(tail -n 1 "$LOG" | cut -c 1-300)" "let the API answer, or stop all API servers"
  [[ $restored == "$RESTORE" ]]
}

# read_restored_cluster: prints the id of the last restore. It prints nothing if the API is down, lacks the cluster's
# record, or refuses our administrator, because such a cluster has not been restored. Any other error fails, so that the caller tries again.
read_restored_cluster() {
  local error=/run/kubeadm-ha/record-error
  api_answers "$ENDPOINT" /readyz || return 0
  # The restore has just stopped the other members. /readyz caches etcd's state for a second, so it may still succeed although etcd has lost
  # its quorum. The read then hangs, and kubectl tries twice. The API is down meanwhile, so the read gets a short time limit.
  cluster_record restored --request-timeout=3s 2>"$error" && return
  cat "$error" >&2
  grep -qE '\((NotFound|Forbidden|Unauthorized)\)' "$error"
}

# restore_control_plane: cleans up the node if necessary, starts it on the restored data, and brings the cluster's objects up to date.
restore_control_plane() {
  if [[ -e $INIT_UNFINISHED ]]; then
    note "kubeadm was interrupted here: starting again"
    end_all_user_pods
    reset_kubeadm
    end_work "$INIT_UNFINISHED"
  elif [[ -f $JOINED_FILE && ! -e /etc/kubernetes/kubelet.conf ]]; then
    reset_former_member
  fi
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    restore_stacked_etcd
  elif ! wait_until 30 "the API" api_answers "$ENDPOINT" /readyz; then
    start_control_plane
  fi
  wait_until 180 "the API through the load balancer" api_answers "$ENDPOINT" /readyz ||
    die "the Kubernetes API does not answer through the load balancer at $ENDPOINT" \
      "check the load balancer's journal, and journalctl -u kubelet on this host"
  # The snapshot may lack the role binding of today's kubeconfig, and have those of earlier credentials.
  grant_access "$CREDENTIALS" "$ACCESS_RBAC"
  # In an adopted cluster, the snapshot may be older than the takeover, and so lack the cluster's record.
  [[ -z $SETTINGS ]] || record_adopted_cluster
  record_running_settings
  # The snapshot may also lack the roles that the installed kubeadm expects.
  update_kubeadm_rbac "$KUBEADM_CONFIG"
  accept_replaced_machines
}

# restore_stacked_etcd: replaces the member's data, starts the control plane, and records the restore in etcd.
restore_stacked_etcd() {
  note "restoring etcd"
  stop_stacked_etcd
  replace_data
  if [[ -n $CURRENT_CAS || -n $HAS_REVOKED ]]; then
    # The snapshot may have objects with the old keys or credentials. They must be deleted before an API server reads them.
    run_with_own_etcd delete_outdated_objects "$CURRENT_CAS" "$HAS_REVOKED" "$CURRENT_PROXY_CAS"
  fi
  start_control_plane
  wait_until 180 "etcd" serves "$ADDRESS" || die "etcd does not start with the restored data" "see /var/log/pods/kube-system_etcd-*"
  # The snapshot may carry an alarm CORRUPT, with which etcd refuses all writes.
  disarm_former_alarm etcdctl_at "$ADDRESS"
  run_logged etcdctl_at "$ADDRESS" put kubeadm-ha/restored "$RESTORE"
}

# reset_former_member: resets a node that has joined once, but has no kubelet.conf. It is then set up like a new machine, with new manifests
# and certificates, as a change of its address requires (docs/operate/endpoint.md#changing-ip-addresses). The reset empties etcd's
# directory, so the data are first moved to a safe place.
reset_former_member() {
  note "this host has no kubelet.conf: setting it up again"
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    stop_stacked_etcd
    put_data_aside
  fi
  end_all_user_pods
  reset_kubeadm
}

# start_control_plane: starts the static pods that the node has, or runs `kubeadm init` on a node without kubelet.conf.
start_control_plane() {
  # The user's static pods come first, because they may serve the API endpoint.
  install_user_pods
  if [[ -e /etc/kubernetes/kubelet.conf ]]; then
    start_static_pods etcd kube-apiserver
    return
  fi
  # This machine is new, or was reset. Everything that kubeadm would create in the cluster is already in etcd's data.
  install_pki
  write_if_changed "$STATE/kubeadm-init.yaml" 0600 "$KUBEADM_CONFIG"
  write_patches "$PATCHES"
  : >"$INIT_UNFINISHED"
  run_logged kubeadm init --config "$STATE/kubeadm-init.yaml" --skip-phases=bootstrap-token,addon,show-join-command
  end_work "$INIT_UNFINISHED"
  # kubeadm has just tainted the node, whatever the stack file says. The trailing `-` removes our annotation, which makes the step
  # reconcile-members apply the stack file's choice again.
  run_logged kube annotate node "$HOST_NAME" kubeadm-ha/control-plane-
}

# record_running_settings: rewrites the ConfigMap kubeadm-config, which nodes read when they join. The snapshot's copy may be older than a
# change of settings or the last upgrade. The kubelets' shared settings are left to the first step `update`, which tests them.
record_running_settings() {
  local version
  # The version is that of the running API server, because the stack file may already have the version of the next upgrade.
  version=$(kube get --raw /version | jq -r .gitVersion)
  write_kubeadm_configmap "$KUBEADM_CONFIG" "${version#v}"
}

# accept_replaced_machines: deletes the Nodes of machines that were replaced since the snapshot, so that they join again. It then updates
# the cluster's record of members, and records the restore.
accept_replaced_machines() {
  local recorded name identified wanted
  recorded=$(cluster_record members)
  # Any machine may have been replaced since the snapshot, but this step can only tell if MEMBERS has the machine's identity, and not `-`.
  # All other recorded members are listed as `unconfirmed`, and the step check-members compares them later.
  identified=$(pick member name identity!=- <<<"$MEMBERS")
  write_cluster_record unconfirmed "$(except member name "$identified" <<<"$recorded" | pick member name)"
  wanted=$(wanted_members "$recorded" "$MEMBERS")
  for name in $(replaced_members "$recorded" "$wanted"); do
    [[ $name == "$HOST_NAME" ]] || delete_node "$name"
  done
  write_cluster_record members "$(new_record "$recorded" "$wanted")"
  write_cluster_record restored "$RESTORE"
}
