# Finds the pods that Pod Security would refuse, before `profile: hardened` makes a running cluster enforce it. The step check-members calls
# this. Pod Security leaves running pods alone, so nobody would notice until such a pod has to be created again, perhaps in a drain.
# After a restore, check-members runs once more with the parameter ONLY_POD_SECURITY, and only warns of such pods. That is needed because
# the snapshot may be older than the labels with which the user has given namespaces another level.
# Uses api/kube.sh (kube), cluster/check-upgrade.sh (ignored, problem), control-plane/control-plane-files.sh (USED_FILES).
# Uses control-plane/kubeadm-upgrade.sh (read_kubeadm_configmap), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die, not_checked, warn).
# Reads the parameters EXEMPT_NAMESPACES, ONLY_POD_SECURITY.

ENFORCING_LABEL=pod-security.kubernetes.io/enforce
POD_SECURITY_HELP="make the pods meet the Pod Security Standard restricted, or give their namespace another level with\
 \`kubectl label namespace NAME $ENFORCING_LABEL=baseline\` (or privileged)"
# The list that is reported at the end. A line break comes before each entry.
REFUSED_PODS=''

# check_pod_security: ends the step if pods would be refused. Only the run that turns the profile on is checked.
check_pod_security() {
  local recorded
  # EXEMPT_NAMESPACES is only given with the hardened profile.
  if [[ -z $EXEMPT_NAMESPACES ]] || ignored PodSecurity; then return; fi
  recorded=$(read_kubeadm_configmap)
  # If kubeadm's ConfigMap names the profile's admission file, the first control plane node enforces Pod Security already.
  [[ $recorded != *"$USED_FILES/hardened-admission.yaml"* ]] || return 0
  find_refused_pods
  [[ -z $REFUSED_PODS ]] || die "with the hardened profile, these pods could not be created again:$REFUSED_PODS" \
    "$POD_SECURITY_HELP, then $RUN_AGAIN; to go on anyway, set kubernetes.ignorePreflightErrors: [PodSecurity]; no node was changed"
}

# warn_of_pods_after_restore: only warns of such pods, because after a restore the API servers enforce Pod Security already.
warn_of_pods_after_restore() {
  local line
  if ignored PodSecurity; then return; fi
  find_refused_pods
  while read -r line; do
    [[ -z $line ]] || warn "the restored cluster's hardened profile would refuse to create this pod again: $line" "$POD_SECURITY_HELP"
  done <<<"$REFUSED_PODS"
}

# find_refused_pods: adds a line to REFUSED_PODS for each group of pods that would be refused.
find_refused_pods() {
  local namespaces namespace
  # The profile only sets the default level. A namespace with the label keeps its own level, and needs no check.
  namespaces=$(kube get namespaces -l "!$ENFORCING_LABEL" -o 'jsonpath={.items[*].metadata.name}')
  for namespace in $namespaces; do
    [[ " $EXEMPT_NAMESPACES " == *" $namespace "* ]] || add_refused_pods "$namespace"
  done
}

# add_refused_pods NAMESPACE: sets the level `restricted` in a dry run. The API server then warns of the pods that it would refuse, and each
# warning is added to REFUSED_PODS. A warning names one pod for all that fail for the same reasons.
add_refused_pods() {
  local said line labels=("$ENFORCING_LABEL=restricted")
  # The API server only looks at the pods if the labels change what it enforces. After a restore it enforces `restricted` already, so a
  # version label makes the change. v1.999 does not exist, and the server takes it for the newest version.
  [[ -z $ONLY_POD_SECURITY ]] || labels+=("$ENFORCING_LABEL-version=v1.999" --overwrite)
  if ! said=$(kube label namespace "$1" --dry-run=server "${labels[@]}" 2>&1); then
    if [[ $said == *NotFound* ]]; then
      : # The namespace was deleted meanwhile.
    elif [[ -n $ONLY_POD_SECURITY ]]; then
      not_checked "the pods of the namespace $1: $(tail -n 1 <<<"$said")" \
        "\`kubectl label namespace $1 --dry-run=server ${labels[*]}\` names those that Pod Security refuses"
      return
    else
      die "the pods of the namespace $1 cannot be checked: $(tail -n 1 <<<"$said")" \
        "solve that, or set kubernetes.ignorePreflightErrors: [PodSecurity], then $RUN_AGAIN; no node was changed"
    fi
  fi
  # Other admission plugins may warn too, so the output only counts if it has the heading of Pod Security's warnings.
  [[ $said == *"new PodSecurity enforce level"* ]] || return 0
  # sed drops that heading, and keeps the text of the other warnings.
  while IFS= read -r line; do
    REFUSED_PODS+=$'\n'$(problem "$1/$line")
  done < <(sed -n '/^Warning: existing pods in namespace/d; s/^Warning: //p' <<<"$said")
}
