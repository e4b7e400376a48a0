# Ends a change of keys when all hosts have followed: it restarts the pods that kubeadm-ha has installed, if they depend on an old key, and
# records the phase for `kubeadm-ha status`.
: "${HOST_NAME:?}" "${KEYS_STAGE:?}" "${PHASE:?}" "${REPLACED?}" "${PODS_DEPEND_ON?}"

main() {
  local before=''
  if [[ $PODS_DEPEND_ON == sa ]]; then warn_of_token_secrets; fi
  ! is_recorded || return 0
  if [[ $PHASE == switch && " $REPLACED " == *" ca "* ]]; then
    before=$(pods_before)
    warn_of_cut_off_pods "$before"
  fi
  if [[ -n $PODS_DEPEND_ON ]]; then
    before=$(date -u +%FT%TZ)
    restart_own_pods
  fi
  write_cluster_record keys "$(jq -nc --arg stage "$KEYS_STAGE" --arg phase "$PHASE" --arg keys "$REPLACED" --arg before "$before" \
    '{stage: $stage, phase: $phase, keys: ($keys | split(" "))} + if $before == "" then {} else {podsBefore: $before} end')"
}

is_recorded() {
  [[ $(cluster_record keys) == "{\"stage\":\"$KEYS_STAGE\",\"phase\":\"$PHASE\","* ]]
}

# warn_of_cut_off_pods TIME: names the pods that have not restarted since all hosts trust the new CA.
warn_of_cut_off_pods() {
  local pods
  [[ -n $1 ]] || return 0
  # shellcheck disable=SC2016 # These variables are jq's.
  pods=$(survey pods && ask_survey '$cluster.onNode[][] | select(.tokenSince and .tokenSince < $before and (.ending | not))
    | "\(.namespace)/\(.name)"' --arg before "$1") || not_checked "which pods only know the old CA" "\`kubeadm-ha status\` lists them"
  [[ -z $pods ]] || warn "these pods only know the old CA, so they can no longer call the Kubernetes API: $(in_one_line "$pods" 10)" \
    "run \`kubeadm-ha restart-pods\`, which restarts them in turn"
}

# restart_own_pods: a rollout that does not end is left to the verification, which knows the nodes in maintenance.
restart_own_pods() {
  local workloads workload
  workloads=$(network_daemons | sed 's|/| daemonset/|')$'\n'$(own_deployments | sed 's/^/kube-system /')
  note "restarting the cluster's own pods"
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

# own_deployments: prints CoreDNS, and the Deployments in kube-system that belong to metrics-server or the pod network.
own_deployments() {
  kube -n kube-system get deployments -o json | jq -r --arg owner "$OWNER_ANNOTATION" '.items[].metadata
    | select(.name == "coredns" or (.annotations[$owner] | IN("metrics-server", "pod-network"))) | "deployment/\(.name)"'
}

# warn_of_token_secrets: Kubernetes never gives such a Secret a new token. The table has only names and sizes.
warn_of_token_secrets() {
  local found
  found=$(kube get secrets -A --field-selector type=kubernetes.io/service-account-token --no-headers 2>>"$LOG" |
    awk 'NR <= 10 { printf "%s%s/%s", (NR > 1 ? ", " : ""), $1, $2 } END { if (NR > 10) printf " and %d more", NR - 10 }')
  [[ -z $found ]] || warn "these Secrets may have a token of the old key, which ends with the phase drop: $found" \
    "delete each one and create it again, and give its new token to whoever uses it"
}
