# Removes kubeadm-ha's own objects, annotations and etcd keys from a cluster, for `kubeadm-ha release`. That command (the step hand-over)
# leaves a running cluster that no stack manages any more.
# Uses addons/applied-addons.sh (ADDON_LABEL), addons/manifests.sh (OWNER_ANNOTATION), api/cluster-record.sh (recorded_id).
# Uses api/kube.sh (ADMIN_CONF, kube), api/test-objects.sh (PROBE), etcd/etcdctl.sh (etcdctl_at), host/adoption.sh (was_adopted).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check, run_logged, run_or_die), lib/lib.sh (LIBRARY, PKI, die, owner).
# Uses roster/roster.sh (ROSTER_NAME), turns/turn-record.jq (JQ_TURN_RECORD).

# `kube` (kubectl) uses this kubeconfig. It is kubeadm's own, so it still works after an interrupted release has removed ours.
ADMIN_CONF=/etc/kubernetes/admin.conf

# check_own_cluster: ends the step unless the API answers for this stack's cluster, by the id in the cluster's record (the ConfigMap
# kubeadm-ha). The record may be missing in two cases: an earlier attempt has removed it, or an adoption failed before it wrote the record.
check_own_cluster() {
  local id
  id=$(recorded_id) || die "the Kubernetes API does not answer with $ADMIN_CONF" "repair the cluster (\`kubeadm-ha status\`), then $RUN_AGAIN"
  if [[ $id == "$CLUSTER_ID" ]]; then return 0; fi
  if [[ -z $id ]] && { is_released || was_adopted; }; then return 0; fi
  die "another cluster answers for $ADMIN_CONF (id ${id:-none})" "see that the endpoint leads to this stack's load balancer"
}

# refuse_open_turns: ends the step if kubeadm-ha still has a node cordoned. Only our annotation (turns/turn-record.sh) says that the cordon
# is not the user's, and the annotation is about to be removed.
refuse_open_turns() {
  local found
  # `turn.by` is the command that has cordoned the node.
  found=$(kube get nodes -o json | jq -r "$JQ_TURN_RECORD"' [.items[] | select(turn.cordon) | "\(.metadata.name) (\(turn.by))"] | join(", ")') ||
    cannot_check "whether a node is out of service" "see that the API answers"
  [[ -z $found ]] || die "these nodes are still out of service: $found" "let that command finish, or uncordon them; then $RUN_AGAIN"
}

# remove_cluster_records: removes our objects and annotations. The cluster's record goes last, because it lists the annotated objects.
remove_cluster_records() {
  local record
  check_own_cluster
  remove_our_roles
  # PROBE is the label of the smoke test's objects. The `-` behind each annotation tells kubectl to remove it.
  run_logged kube -n kube-system delete daemonsets,services,networkpolicies -l "app=$PROBE" --wait=false
  run_logged kube annotate nodes --all kubeadm-ha/{labels,taints,control-plane,leaving,pool,turn}-
  record=$(kube -n kube-system get configmap kubeadm-ha --ignore-not-found -o json)
  # Each field `objects.NAME` of the record lists the objects that kubeadm-ha has applied for the add-ons or the pod network.
  jq -r '.data | to_entries[] | select(.key | startswith("objects.")).value' <<<"$record" | disown_objects
  # kubeadm-ha keeps its records of add-ons in Secrets with this label.
  run_logged kube -n kube-system delete secrets -l "$ADDON_LABEL"
  run_logged kube -n kube-system delete configmap "$ROSTER_NAME" kubeadm-ha --ignore-not-found
}

# remove_our_roles: deletes our roles and their bindings. Those of the joiners are left if no run has followed a release before 2.0.
remove_our_roles() {
  local all ours
  all=$(kube -n kube-system get rolebindings,clusterrolebindings,roles,clusterroles -o name)
  mapfile -t ours < <(grep -E '/kubeadm-ha:(joiners:.*|drain|probe|roster)$' <<<"$all" || true)
  ((${#ours[@]} == 0)) || run_logged kube -n kube-system delete --ignore-not-found "${ours[@]}"
}

# disown_objects < LINES: removes OWNER_ANNOTATION, which marks an object as kubeadm-ha's, from each `KIND GROUP NAMESPACE NAME`. The group
# `-` is the core group. A remaining annotation does no harm, so a failure is only a warning, and an object that is gone is ignored.
disown_objects() {
  local kind group namespace name said
  while read -r kind group namespace name; do
    [[ -n $kind ]] || continue
    [[ $group == - ]] || kind+=.$group
    said=$(kube -n "$namespace" annotate "$kind/$name" "$OWNER_ANNOTATION-" 2>&1 </dev/null) ||
      [[ $said =~ NotFound|"doesn't have a resource type" ]] ||
      printf 'warning: %s keeps the annotation %s: %s\n' "$kind/$name" "$OWNER_ANNOTATION" "${said##*$'\n'}"
  done
}

# remove_etcd_records: deletes etcd's keys below kubeadm-ha/. Two kinds of hosts skip this. On a host without etcdctl, an earlier attempt
# has deleted the keys, and then our programs. A host without a client certificate for etcd has never written any keys.
remove_etcd_records() {
  [[ -x $LIBRARY/etcdctl && -f $PKI/etcd/client.key ]] || return 0
  run_or_die "etcd does not delete the keys of kubeadm-ha" "see that the member on this host runs and that etcd has quorum, then $RUN_AGAIN" \
    etcdctl_at "$ADDRESS" del kubeadm-ha/ --prefix
}

# is_released: succeeds if the action `mark` has run here.
is_released() {
  [[ $(owner) == "released-$CLUSTER_ID $HOST_NAME $ROLE" ]]
}
