# Ends a phase of a key rotation, once all hosts have the phase's keys. PHASE is `trust` (both keys are accepted), `switch` (the new key
# signs) or `drop` (the old key goes). The step restarts the pod network and kubeadm-ha's own pods if they depend on an old key, and records
# the phase for `kubeadm-ha status`.
# It then waits until all pods of the pod network are new. These pods copy a token and the CA into a kubeconfig on each host, and may not
# refresh it for hours (Calico: 6 to 12), or ever. With old keys in that kubeconfig, no pod could start after the next phase.
# KEYS_STAGE counts the cluster's changes of keys. REPLACED names the keys that are rotated. PODS_DEPEND_ON is the key whose old version
# running pods may still use: `ca`, `sa` (service accounts), or empty.
# Uses addons/manifests.sh (OWNER_ANNOTATION), api/cluster-record.sh (cluster_record, write_cluster_record), api/kube.sh (kube).
# Uses cluster/node-dns.sh (NODE_DNS_NAME), control-plane/failover-server.sh (CHOSEN_SERVER_FILE), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/lib.sh (LOG, die, not_checked, note, warn), lib/wait.sh (wait_until), lib/words.sh (in_one_line).
# Uses network/installs-cni.jq (JQ_INSTALLS_CNI), network/pod-networks.sh (network_daemons), turns/clearance.sh (old_key_cutoff_time).
# Uses turns/survey.sh (ask_survey, survey, survey_pods_in).
: "${HOST_NAME:?}" "${KEYS_STAGE:?}" "${PHASE:?}" "${REPLACED?}" "${PODS_DEPEND_ON?}"

# While require_new_pods waits: the Ready nodes that still have an old pod, and the lowest number of them so far.
NODES_WITH_OLD_POD='' FEWEST_OLD_PODS=0

main() {
  local networks='' network before
  if [[ $PODS_DEPEND_ON == sa && $PHASE == switch ]]; then warn_of_token_secrets; fi
  [[ -z $PODS_DEPEND_ON ]] || networks=$(cni_daemons)
  # A step that is repeated in the same phase restarts nothing. Either way, old_key_cutoff_time reads the restart's time from the record.
  if ! is_recorded; then restart_and_record "$networks"; fi
  [[ -n $networks ]] || return 0
  before=$(old_key_cutoff_time)
  for network in $networks; do require_new_pods "$network" "$before"; done
}

# cni_daemons: prints the DaemonSets of all pod networks, as NAMESPACE/NAME.
cni_daemons() {
  kube get daemonsets -A -o json | jq -r "$JQ_INSTALLS_CNI"' .items[]
    | select(.spec.template.spec | installs_cni) | "\(.metadata.namespace)/\(.metadata.name)"'
}

# require_new_pods NAMESPACE/DAEMONSET TIME: waits until none of its pods is older than TIME. The time limit starts again with each new pod.
require_new_pods() {
  # The number begins higher than any real one.
  NODES_WITH_OLD_POD='' FEWEST_OLD_PODS=1000000
  while ((FEWEST_OLD_PODS > 0)); do
    wait_until 180 "new pods of ${1#*/}" has_fewer_pods_with_old_keys "$1" "$2" ||
      die "the pod network $1 may still have an old key on these nodes, where no pod would start after the next phase: $(in_one_line "${NODES_WITH_OLD_POD:-unknown}" 10)" \
        "run \`kubeadm-ha restart-pods\`, or delete its pods there one at a time; then $RUN_AGAIN with the phase $PHASE"
  done
}

# has_fewer_pods_with_old_keys NAMESPACE/DAEMONSET TIME: succeeds if fewer Ready nodes than so far have a pod that is older than TIME.
has_fewer_pods_with_old_keys() {
  local old count
  # `survey` reads the nodes and pods, and ask_survey runs a jq filter on them as $cluster. A pod's `tokenSince` is the start of its oldest
  # container, or null if it has no token for the API. `ending` means that it is being deleted.
  # shellcheck disable=SC2016 # These variables are jq's.
  survey nodes && survey_pods_in "${1%/*}" && old=$(ask_survey '$cluster.ofApplication[$daemon][]?
    | select(.tokenSince and .tokenSince < $before and .created < $before and (.ending | not) and $cluster.nodes[.node].ready).node' \
    --arg daemon "${1%/*}/DaemonSet.apps/${1#*/}" --arg before "$2") || return 1
  count=$(wc -w <<<"$old")
  NODES_WITH_OLD_POD=$old
  if ((count < FEWEST_OLD_PODS)); then
    FEWEST_OLD_PODS=$count
    return 0
  fi
  sleep 2
  return 1
}

# restart_and_record DAEMONSETS: restarts the pods that depend on an old key, and writes the phase into the cluster's record. The record
# also gets the time `podsBefore`: pods that started earlier may still depend on an old key.
restart_and_record() {
  local before=''
  if [[ $PHASE == switch && " $REPLACED " == *" ca "* ]]; then
    # The record still has the time at which the previous phase, `trust`, has restarted the pods.
    before=$(old_key_cutoff_time)
    warn_of_cut_off_pods "$before"
  fi
  if [[ -n $PODS_DEPEND_ON ]]; then
    before=$(date -u +%FT%TZ)
    restart_workloads "$1"
  fi
  write_cluster_record keys "$(jq -nc --arg stage "$KEYS_STAGE" --arg phase "$PHASE" --arg keys "$REPLACED" --arg before "$before" \
    '{stage: $stage, phase: $phase, keys: ($keys | split(" "))} + if $before == "" then {} else {podsBefore: $before} end')"
}

# is_recorded: succeeds if the record already has this stage and phase. A field that does not exist reads `<no value>`, which is no JSON.
is_recorded() {
  [[ $(cluster_record keys | jq -Rr 'fromjson? | "\(.stage) \(.phase)"') == "$KEYS_STAGE $PHASE" ]]
}

# warn_of_cut_off_pods TIME: names the pods that have not restarted since TIME, when all hosts began to trust the new CA.
warn_of_cut_off_pods() {
  local pods
  [[ -n $1 ]] || return 0
  # shellcheck disable=SC2016 # These variables are jq's.
  pods=$(survey pods && ask_survey '$cluster.onNode[][] | select(.tokenSince and .tokenSince < $before and (.ending | not))
    | "\(.namespace)/\(.name)"' --arg before "$1") || not_checked "which pods only know the old CA" "\`kubeadm-ha status\` lists them"
  [[ -z $pods ]] || warn "these pods only know the old CA, so they can no longer call the Kubernetes API: $(in_one_line "$pods" 10)" \
    "run \`kubeadm-ha restart-pods\`, which restarts them in turn"
}

# restart_workloads DAEMONSETS: restarts these DaemonSets, kube-proxy, and what kubeadm-ha has installed. A slow rollout only gives a
# warning here, because require_new_pods and the step `verify` check the pods later, and allow for nodes that are down or in maintenance.
restart_workloads() {
  local workloads workload
  # `workloads` gets a line `NAMESPACE KIND/NAME` for each. The loops skip the lines that lack a word, which come from empty lists.
  workloads=$({ network_daemons && echo "$1"; } | sort -u | sed 's|/| daemonset/|')$'\n'$(kubeadm_ha_workloads | sed 's/^/kube-system /')
  note "restarting the pod network and the cluster's own pods"
  while read -r -a workload; do
    ((${#workload[@]} == 2)) || continue
    run_logged kube -n "${workload[0]}" rollout restart "${workload[1]}"
  done <<<"$workloads"
  while read -r -a workload; do
    ((${#workload[@]} == 2)) || continue
    wait_until 120 "${workload[1]}" kube -n "${workload[0]}" rollout status --timeout=15s "${workload[1]}" ||
      warn "${workload[1]} has not restarted all its pods yet" "before the next phase, see that \`kubeadm-ha status\` lists none of them"
  done <<<"$workloads"
}

# kubeadm_ha_workloads: prints KIND/NAME of what kubeadm-ha has installed in kube-system: the Deployments of CoreDNS, metrics-server and the
# pod network, and CoreDNS's DaemonSet if there is one.
kubeadm_ha_workloads() {
  kube -n kube-system get deployments -o json | jq -r --arg owner "$OWNER_ANNOTATION" '.items[].metadata
    | select(.name == "coredns" or (.annotations[$owner] | IN("metrics-server", "pod-network"))) | "deployment/\(.name)"'
  # CHOSEN_SERVER_FILE exists with `failover: fast`, which may put a CoreDNS pod on each node.
  [[ ! -f $CHOSEN_SERVER_FILE ]] || kube -n kube-system get daemonset "$NODE_DNS_NAME" --ignore-not-found -o name
}

# warn_of_token_secrets: names the Secrets with a service account's token, which Kubernetes never renews. kubectl prints only a table of
# the Secrets, so no token is read.
warn_of_token_secrets() {
  local found
  found=$(kube get secrets -A --field-selector type=kubernetes.io/service-account-token --no-headers 2>>"$LOG" |
    awk 'NR <= 10 { printf "%s%s/%s", (NR > 1 ? ", " : ""), $1, $2 } END { if (NR > 10) printf " and %d more", NR - 10 }')
  [[ -z $found ]] || warn "these Secrets may have a token of the old key, which ends with the phase drop: $found" \
    "delete each one and create it again, and give its new token to whoever uses it"
}
