# Adopts a running cluster: runs once in the place of `kubeadm init`, on the first control plane node, before any component is restarted.
# The step checks that the stack has this cluster's keys. Unless a restore follows, it then takes a snapshot of etcd, and writes
# kubeadm-ha's record into the cluster. The cluster is either new to kubeadm-ha, or was already ours in a stack whose Pulumi state was lost.
# Uses api/cluster-record.sh (record_adopted_cluster, recorded_id), control-plane/control-plane-keys.sh (key_copies).
# Uses control-plane/existing-etcd.sh (save_existing_etcd), etcd/etcdctl.sh (serves).
# Uses etcd/snapshots.sh (snapshot_before, snapshot_before_takeover), host/adoptee.sh (is_former_id).
# Uses host/adoption.sh (BEFORE_ADOPTION, was_adopted), host/membership.sh (is_set_up, joined_before).
# Uses keys/cluster-keys.sh (refuse_revoked_credentials), lib/commands.sh (RUN_AGAIN, cannot_check), lib/lib.sh (LOG, PKI, die, note).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${SETTINGS:?}" "${ETCD_TOPOLOGY:?}" "${ETCD_ENDPOINTS:=}" "${ETCD_PREFIX:=}"
: "${RESTORE_FOLLOWS:=}" "${CREDENTIALS:=}"

main() {
  local id
  { is_set_up && joined_before; } || die "this host is no member of a cluster, so there is nothing to take over" \
    "put a control plane of the running cluster first in controlPlanes; for a new cluster, remove the section adopt and use another stack"
  refuse_other_keys
  # RESTORE_FOLLOWS is given if the cluster was already ours, and the stack file asks to restore etcd from a backup. etcd may then be down,
  # so everything below, which needs the API or etcd, is skipped.
  if [[ -n $RESTORE_FOLLOWS ]]; then
    note "this cluster is ours already, and is about to be restored: its API need not answer"
    return
  fi
  wait_until 60 "the API" recorded_id ||
    die "the Kubernetes API does not answer this stack's administrator: $(tail -n 1 "$LOG" | cut -c 1-300)" \
      "check the endpoint, and that the ClusterRoleBinding kubeadm:cluster-admins exists, then $RUN_AGAIN; the cluster was not changed"
  id=$(recorded_id)
  # The takeover goes on if the cluster has no record, has our id, or has the id that kubeadm-ha 0.1.0 gave it (is_former_id).
  [[ -z $id || $id == "$CLUSTER_ID" ]] || is_former_id "$id" ||
    die "another stack of kubeadm-ha has this cluster (id $id); the cluster was not changed" \
      "go on with that stack, or run \`kubeadm-ha release\` there first"
  # CREDENTIALS is the number `keys.credentials`. If the cluster has a higher number, it has revoked this stack's credentials.
  [[ -z $CREDENTIALS ]] || refuse_revoked_credentials "$CREDENTIALS"
  [[ $ETCD_TOPOLOGY != stacked ]] || snapshot_stacked_etcd "$id"
  # ETCD_ENDPOINTS is only given for an etcd that the user runs, and only with backups enabled.
  if [[ -n $ETCD_ENDPOINTS ]] && was_adopted; then save_existing_etcd "$BEFORE_ADOPTION/etcd.db"; fi
  record_adopted_cluster
}

# refuse_other_keys: ends the step unless the stack's keys are the cluster's. The step `update` later copies the stack's keys over
# kubeadm's, so other keys would break the cluster.
refuse_other_keys() {
  local ours used key
  # Only the CAs' keys and the service accounts' key are compared.
  while read -r ours used; do
    [[ $used =~ (ca|sa)\.key$ ]] || continue
    key=$(openssl pkey -pubout -in "$ours") || cannot_check "whether the stack has the cluster's keys" "see why openssl cannot read $ours"
    [[ $key == "$(openssl pkey -pubout -in "$used" 2>>"$LOG")" ]] || [[ ! -f $used ]] ||
      die "${ours#"$PKI"/} in the secret pki is not the key that the cluster uses, $used; the cluster was not changed" \
        "give this stack up with \`pulumi stack rm --force\`, and run \`kubeadm-ha adopt\` again"
  done < <(key_copies)
}

# snapshot_stacked_etcd RECORDED-ID: takes a snapshot of the stacked etcd, unless backups are disabled. At a cluster's first adoption,
# snapshot_before_takeover also keeps that snapshot as BEFORE_ADOPTION/etcd.db. A cluster that has our id already only gets an ordinary
# snapshot, so that this file is not overwritten.
snapshot_stacked_etcd() {
  serves "$ADDRESS" || die "the etcd member on this host does not serve; the cluster was not changed" "repair it, then $RUN_AGAIN"
  if [[ $1 == "$CLUSTER_ID" ]]; then snapshot_before "$ADDRESS" "the first run"; else snapshot_before_takeover "$ADDRESS"; fi
}
