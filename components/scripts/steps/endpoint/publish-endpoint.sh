# Writes a new endpoint into the ConfigMaps from which joining nodes and kube-proxy take it, and into kubeadm-ha's own ConfigMap, the
# cluster's record. Later, the control plane nodes' updates write the endpoint into kubeadm-config, and the step `addons` into the pod
# network.
# Uses api/cluster-record.sh (cluster_record, write_cluster_record).
# Uses control-plane/control-plane-servers.sh (move_kube_proxy, set_server_in_map), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die).
# Uses lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${ENDPOINT:?}"

main() {
  local id settings wanted
  wait_until 90 "the API" cluster_record clusterId || die "the Kubernetes API does not answer at the endpoint $ENDPOINT" \
    "check the load balancer, and that enough control plane nodes are up for quorum, then $RUN_AGAIN; if they are lost: kubeadm-ha/docs/repair/disaster-recovery.md"
  id=$(cluster_record clusterId)
  [[ $id == "$CLUSTER_ID" ]] || die "another cluster answers at the endpoint (id $id)" "see that the endpoint leads to this stack's load balancer"
  set_server_in_map kube-public cluster-info kubeconfig '{}'
  move_kube_proxy
  settings=$(cluster_record settings)
  # shellcheck disable=SC2001 # a whole line
  wanted=$(sed "s|^endpoint=.*|endpoint=$ENDPOINT|" <<<"$settings")
  [[ $wanted == "$settings" ]] || write_cluster_record settings "$wanted"$'\n'
}
