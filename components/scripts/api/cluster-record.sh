# Reads and writes the cluster's record, the ConfigMap kube-system/kubeadm-ha. It has the cluster's id, its fixed settings, and its nodes
# (`members`, in the layout `member` of lib/records.sh).
# Uses api/kube.sh (kube), host/adoptee.sh (is_former_id), lib/commands.sh (run_logged), lib/lib.sh (STATE), lib/records.sh (except, pick).
# Reads the parameters SETTINGS.

# cluster_record FIELD [OPTION...]: prints a field of the cluster's record. The options go to kubectl, and override those of `kube`.
cluster_record() {
  kube "${@:2}" -n kube-system get configmap kubeadm-ha -o "go-template={{ index .data \"$1\" }}"
}

# recorded_id: prints the id in the cluster's record, or nothing if there is no record.
recorded_id() {
  kube -n kube-system get configmap kubeadm-ha --ignore-not-found -o 'jsonpath={.data.clusterId}'
}

# create_cluster_record RBAC-VERSION [--from-literal=FIELD=TEXT]: creates the record, still without members, from the step's parameters
# CLUSTER_ID and SETTINGS (the settings that cannot change). RBAC-VERSION is the release of kubeadm that has created kubeadm's RBAC roles in
# the cluster. A later update creates those roles again if it has another release of kubeadm.
create_cluster_record() {
  kube -n kube-system create configmap kubeadm-ha --dry-run=client -o yaml \
    --from-literal=clusterId="${CLUSTER_ID:?}" --from-literal=settings="${SETTINGS:?}" --from-literal=members= \
    --from-literal=kubeadmRbac="$1" "${@:2}" >"$STATE/record.yaml"
  run_logged kube apply -f "$STATE/record.yaml"
  rm -f "$STATE/record.yaml"
}

# record_adopted_cluster: gives an adopted cluster the record that the step `init` gives a new one. The record names the installed kubeadm
# as RBAC-VERSION, so kubeadm's roles stay as the user has them until the next upgrade.
record_adopted_cluster() {
  local id
  id=$(recorded_id)
  # An existing record is kept, unless it is from kubeadm-ha 0.1.0, whose records have another format.
  [[ -z $id ]] || is_former_id "$id" || return 0
  create_cluster_record "$(kubeadm version -o short)" --from-literal=adopted=yes
}

# write_cluster_record FIELD TEXT: sets a field of the record. The text goes through a file, because it may be too long for an argument.
write_cluster_record() {
  local patch=$STATE/record-$1.json
  printf %s "$2" | jq -Rs --arg field "$1" '{data: {($field): .}}' >"$patch"
  run_logged kube -n kube-system patch configmap kubeadm-ha --type merge --patch-file "$patch"
  rm "$patch"
}

# unconfirmed_members: prints the names of the nodes that are only known from a restored snapshot, because no run has seen their machines
# since. Such a node is in maintenance, or has left the stack file, or is a worker, which a run only contacts after the restore.
unconfirmed_members() {
  local names
  names=$(cluster_record unconfirmed) || return 1
  # A Go template prints `<no value>` for a field that does not exist.
  printf '%s' "${names#<no value>}"
}

# other_control_planes: prints the addresses of the other control plane nodes that have joined, a line each. Unconfirmed members do not
# count.
other_control_planes() {
  local recorded unconfirmed name address node
  { recorded=$(cluster_record members) && unconfirmed=$(unconfirmed_members); } || return 1
  recorded=$(except member name "$unconfirmed" <<<"$recorded")
  while read -r name address; do
    node=$(kube get node "$name" --ignore-not-found -o name) || return 1
    [[ -z $node ]] || printf '%s\n' "$address"
  done < <(pick member 'name address' role=control-plane name!="$HOST_NAME" <<<"$recorded")
}
