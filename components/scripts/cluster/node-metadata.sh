# Gives a Node the labels and taints of the stack file. read_annotations must have run.
# Uses api/kube.sh (kube), cluster/node-annotations.sh (annotation_is, annotation_of).
# Uses control-plane/join-control-plane.sh (CONTROL_PLANE_TAINT, EXCLUDING_LABEL, mark_node_dedicated), lib/commands.sh (run_logged).

# apply_metadata NODE label|taint WANTED: sets the Node's labels or taints as the stack file has them. An annotation records which are ours.
# So a label that has left the stack file is removed, and a label that somebody else has set stays.
apply_metadata() {
  local name=$1 kind=$2 wanted=$3 annotation=kubeadm-ha/$2s before needed arguments
  if annotation_is "$name" "$annotation" "$wanted"; then return 0; fi
  before=$(annotation_of "$name" "$annotation")
  needed=$(metadata_changes "$before" "$wanted" "$kind" | still_needed "$name" "$kind")
  mapfile -t arguments <<<"$needed"
  [[ -z $needed ]] || run_logged kube "$kind" node "$name" --overwrite "${arguments[@]}"
  run_logged kube annotate node "$name" --overwrite "$annotation=$wanted"
}

# metadata_changes OLD NEW KIND: prints kubectl's arguments that lead from the old list to the new one: all of the new list, and `key-` for
# what only the old list has. The old list comes from an annotation, which a kubelet can write. So an old entry that is no valid key is left
# out, because kubectl might take it for an option.
metadata_changes() {
  local entry key old
  local -A wanted=()
  for entry in ${2//,/ }; do
    wanted[$(key_of "$entry" "$3")]=1
    printf '%s\n' "$entry"
  done
  IFS=, read -ra old <<<"$1"
  for entry in "${old[@]}"; do
    key=$(key_of "$entry" "$3")
    [[ $key =~ ^[A-Za-z0-9][A-Za-z0-9./_-]*(:[A-Za-z]+)?$ ]] || continue
    [[ -n ${wanted[$key]:-} ]] || printf '%s-\n' "$key"
  done
}

# key_of ENTRY label|taint: prints what identifies the entry: `key` for a label `key=value`, and `key:effect` for `key=value:effect`.
key_of() {
  if [[ $2 == taint ]]; then printf '%s:%s' "${1%%[=:]*}" "${1##*:}"; else printf '%s' "${1%%=*}"; fi
}

# still_needed NODE label|taint < ARGUMENTS: filters the arguments for `kubectl taint`, which fails at the removal of a taint that is gone
# already. Such removals are dropped. `kubectl label` does not mind them, so for labels all arguments pass.
still_needed() {
  local present
  # This function runs in a pipeline, so `exec` only replaces that subshell.
  [[ $2 == taint ]] || exec cat
  present=$(kube get node "$1" -o 'jsonpath={range .spec.taints[*]}{.key}:{.effect}{"\n"}{end}') || return 1
  # A removal ends in `-`. awk first reads the Node's taints, and then keeps each argument that is no removal, or removes one of those.
  awk 'NR == FNR { present[$0 "-"] = 1; next } !/-$/ || $0 in present' <(printf '%s\n' "$present") -
}

# set_scheduling NODE schedulable|dedicated LABELS: removes or sets the taint and the label (EXCLUDING_LABEL) with which kubeadm keeps pods
# and external load balancers off a control plane node. The label stays if the stack file has it in LABELS. An annotation records what was
# set last. Without the annotation the node is dedicated, as kubeadm has left it.
set_scheduling() {
  local name=$1 scheduling=$2 before present annotation=kubeadm-ha/control-plane
  before=$(annotation_of "$name" "$annotation")
  [[ ${before:-dedicated} != "$scheduling" ]] || return 0
  if [[ $scheduling == schedulable ]]; then
    present=$(printf '%s-\n' "$CONTROL_PLANE_TAINT" | still_needed "$name" taint)
    [[ -z $present ]] || run_logged kube taint node "$name" --overwrite "$present"
    [[ ,$3 == *",$EXCLUDING_LABEL="* ]] || run_logged kube label node "$name" --overwrite "$EXCLUDING_LABEL-"
  else
    mark_node_dedicated "$name"
  fi
  run_logged kube annotate node "$name" --overwrite "$annotation=$scheduling"
}
