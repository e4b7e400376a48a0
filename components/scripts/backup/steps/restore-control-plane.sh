# Brings the first control plane node back in a restore; the others then join it. With stacked etcd, its member is restored as a cluster of
# one, and its API server is started. An external etcd was restored earlier, and the node is then only started if no API server answers.
# FROM is restore.from, and RESTORE is the restore's id, by which a repeated run sees that the work is done.
# CREDENTIALS and ACCESS_RBAC describe the credentials that are valid today. CURRENT_CAS and CURRENT_PROXY_CAS are only given if the
# cluster's keys have ever changed, and HAS_REVOKED if credentials were revoked.
# Uses backup/restore.sh (disarm_former_alarm, put_data_aside, replace_data, took_part), cluster/check-upgrade.sh (write_kubeadm_configmap).
# Uses cluster/cluster.sh (cluster_record, install_pki, record_adopted_cluster, write_cluster_record).
# Uses control-plane/kubeadm-upgrade.sh (update_kubeadm_rbac), control-plane/static-pods.sh (start_static_pods, stop_stacked_etcd).
# Uses control-plane/user-pods.sh (end_all_user_pods, install_user_pods), etcd/etcd-programs.sh (find_own_etcd).
# Uses etcd/etcdctl.sh (etcdctl_at, serves), keys/cluster-keys.sh (grant_access), keys/restored-objects.sh (delete_outdated_objects).
# Uses lib/commands.sh (cannot_check, run_logged), lib/files.sh (write_if_changed), lib/flush.sh (end_work, mark_done).
# Uses lib/lib.sh (die, note), lib/members.sh (new_record, replaced_members, wanted_members), lib/records.sh (except, pick).
# Uses lib/wait.sh (wait_until), node/node.sh (api_answers, delete_node, kube, reset_kubeadm), node/patches.sh (write_patches).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${ENDPOINT:?}" "${KUBEADM_CONFIG:?}" "${ETCD_TOPOLOGY:?}"
: "${MEMBERS:?}" "${FROM:?}" "${RESTORE:?}" "${PATCHES:=}" "${CREDENTIALS:=}" "${ACCESS_RBAC:=}" "${CURRENT_CAS:=}" "${HAS_REVOKED:=}"
: "${CURRENT_PROXY_CAS:=}"
# These are only given for a cluster that was taken over.
: "${CLUSTER_ID:=}" "${SETTINGS:=}" "${JOIN_RBAC:=}"

# This file exists while `kubeadm init` runs, so that the next run notices an interruption.
KUBEADM_RUNS=$STATE/kubeadm-restore

main() {
  took_part "$RESTORE" || cluster_is_restored || restore_control_plane
  mark_done "$LAST_RESTORE" "$RESTORE"
  rm -f "$FETCHED_SNAPSHOT"
}

cluster_is_restored() {
  local restored
  wait_until 60 "the cluster's record of restores" read_restored_cluster ||
    cannot_check "whether the cluster has been restored already: $(tail -n 1 "$LOG" | cut -c 1-300)" "let the API answer, or stop all API servers"
  [[ $restored == "$RESTORE" ]]
}

# read_restored_cluster: sets the caller's `restored` to the id of the last restore, or to nothing if the API is down. A cluster that lacks
# the record or the administrator's rights has not been restored.
read_restored_cluster() {
  local error=/run/kubeadm-ha/record-error
  restored=''
  api_answers "$ENDPOINT" /readyz || return 0
  restored=$(cluster_record restored 2>"$error") && return
  cat "$error"
  grep -qE '\((NotFound|Forbidden|Unauthorized)\)' "$error"
}

restore_control_plane() {
  if [[ -e $KUBEADM_RUNS ]]; then
    note "kubeadm was interrupted here: starting again"
    end_all_user_pods
    reset_kubeadm
    end_work "$KUBEADM_RUNS"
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
  # The snapshot may lack the role bindings of today's credentials.
  grant_access "$CREDENTIALS" "$ACCESS_RBAC"
  # The snapshot may be older than the takeover.
  [[ -z $JOIN_RBAC ]] || record_adopted_cluster
  record_running_settings
  update_kubeadm_rbac
  accept_replaced_machines
}

# restore_stacked_etcd: replaces the member's data, starts the control plane, and records the restore in etcd.
restore_stacked_etcd() {
  note "restoring etcd"
  stop_stacked_etcd
  replace_data
  if [[ -n $CURRENT_CAS || -n $HAS_REVOKED ]]; then
    # The snapshot may have objects with the old keys or credentials, which are deleted before an API server reads them. That takes an
    # etcd of the member's version: find_own_etcd sets OWN_ETCD to it, and may unpack it into the directory ETCD_IMAGE.
    find_own_etcd
    delete_outdated_objects "$OWN_ETCD" "$CURRENT_CAS" "$HAS_REVOKED" "$CURRENT_PROXY_CAS"
    rm -rf "$ETCD_IMAGE"
  fi
  start_control_plane
  wait_until 180 "etcd" serves "$ADDRESS" || die "etcd does not start with the restored data" "see /var/log/pods/kube-system_etcd-*"
  disarm_former_alarm etcdctl_at "$ADDRESS"
  run_logged etcdctl_at "$ADDRESS" put kubeadm-ha/restored "$RESTORE"
}

# reset_former_member: resets a node without kubelet.conf, so that it is set up like a new machine, with manifests and certificates for
# another address (docs/operate/endpoint.md#changing-ip-addresses). The reset empties etcd's directory, so the data are put aside first.
reset_former_member() {
  note "this host has no kubelet.conf: setting it up again"
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    stop_stacked_etcd
    put_data_aside
  fi
  end_all_user_pods
  reset_kubeadm
}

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
  : >"$KUBEADM_RUNS"
  run_logged kubeadm init --config "$STATE/kubeadm-init.yaml" --skip-phases=bootstrap-token,addon,show-join-command
  end_work "$KUBEADM_RUNS"
  # kubeadm has set the taint of a dedicated control plane. Without the annotation, reconcile-members applies the stack file's setting
  # again.
  run_logged kube annotate node "$HOST_NAME" kubeadm-ha/control-plane-
}

# record_running_settings: writes kubeadm's ConfigMap, which nodes read when they join, because the snapshot may be older than a change of
# settings or the last upgrade. The kubelets' settings follow with the first update, which tests them.
record_running_settings() {
  local version
  # The version is that of the running API server, because the stack file may already have the version of the next upgrade.
  version=$(kube get --raw /version | jq -r .gitVersion)
  write_kubeadm_configmap "${version#v}"
}

# accept_replaced_machines: deletes the Nodes of machines that were replaced since the snapshot, so that they join again. It then updates
# the cluster's record of members, and records the restore.
accept_replaced_machines() {
  local recorded name identified
  recorded=$(cluster_record members)
  # MEMBERS has `-` for a machine whose identity this step does not know. Such members are `unconfirmed`, and left to check-members.
  identified=$(pick member name identity!=- <<<"$MEMBERS")
  write_cluster_record unconfirmed "$(except member name "$identified" <<<"$recorded" | pick member name)"
  MEMBERS=$(wanted_members "$recorded")
  for name in $(replaced_members "$recorded"); do
    [[ $name == "$HOST_NAME" ]] || delete_node "$name"
  done
  write_cluster_record members "$(new_record "$recorded")"
  write_cluster_record restored "$RESTORE"
}
