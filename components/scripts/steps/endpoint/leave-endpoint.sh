# The last step when the API's endpoint moves from FORMER_ENDPOINT to ENDPOINT, both HOST:PORT. It waits until kube-proxy and the pod
# network have new pods, and warns of what else still points to the previous endpoint. The next plan repeats these warnings, and refuses to
# give the previous endpoint up while pods depend on it (components/plan/endpoint.ts).
# FORMER_PATTERN is a regular expression that finds the previous endpoint in a text. It is empty if only the load balancers have moved.
# FORMER_ADDRESSES are the addresses at which only the previous load balancers answer.
# Uses api/endpoint-users.jq (JQ_ENDPOINT_USERS), api/kube.sh (kube), api/nodes.sh (nodes_down), lib/columns.jq (JQ_COLUMNS).
# Uses lib/commands.sh (RUN_AGAIN), lib/lib.sh (LOG, as_number, die, not_checked, warn), lib/wait.sh (wait_until).
# Uses lib/words.sh (in_one_line), network/installs-cni.jq (JQ_INSTALLS_CNI), network/pod-networks.sh (network_daemons).
# Uses turns/survey.sh (pages_of).
: "${HOST_NAME:?}" "${ENDPOINT:?}" "${FORMER_ENDPOINT:?}" "${FORMER_PATTERN?}" "${FORMER_ADDRESSES?}"

# The lowest number of old pods that wait_for_new_pods has seen so far.
FEWEST_OLD_PODS=0

main() {
  local daemons daemon found bound=''
  daemons=$(network_daemons)
  for daemon in $daemons; do wait_for_new_pods "$daemon"; done
  # `found` lists what merely mentions the previous endpoint. `bound` lists the workloads that cannot reach the API without it.
  if ! found=$(former_dns_record && mentioning_objects 2>>"$LOG") || ! bound=$(bound_workloads 2>>"$LOG"); then
    not_checked "what still mentions the former endpoint $FORMER_ENDPOINT: $(tail -n 1 "$LOG" | cut -c 1-300)" \
      "run \`pulumi up --replace '**Command::*-leave-endpoint'\`"
  elif [[ -n $found ]]; then
    found=$(awk 'NR <= 20 { printf "%s%s", (NR > 1 ? ", " : ""), $0 } END { if (NR > 20) printf " and %d more", NR - 20 }' <<<"$found")
    warn "these still mention the former endpoint $FORMER_ENDPOINT: $found" \
      "point those that call the API to $ENDPOINT, and restart their pods (kubeadm-ha/docs/operate/endpoint.md)"
  fi
  [[ -z $bound ]] || warn "the pods of these reach the API only at the former endpoint $FORMER_ENDPOINT: $(in_one_line "$bound" 20)" \
    "give them $ENDPOINT where they are installed from, and restart them (kubeadm-ha/docs/operate/endpoint.md)"
}

# bound_workloads: prints the owners of the pods that call the API at the previous endpoint, and not through the Service `kubernetes`.
# A pod counts by its variables. One of a pod network also counts if it has the previous endpoint anywhere in its settings.
bound_workloads() {
  local down
  # This matches the previous host:port, but not as a part of a longer name or port.
  local pattern="(?<![\\w.-])${FORMER_ENDPOINT//./\\.}(?!\\d)"
  # If only the load balancers have moved, the endpoint is the same, and no pod has to change.
  [[ -n $FORMER_PATTERN ]] || return 0
  down=$(nodes_down) || return 1
  # The last jq first gets one object with all ConfigMaps, and then the pages of the pods that have not ended.
  {
    pages_of /api/v1/configmaps? | jq -c --arg pattern "$pattern" "$JQ_ENDPOINT_USERS"' .items[] | config_map_entry($pattern)' |
      jq -sc from_entries &&
      pages_of '/api/v1/pods?fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&'
  } | jq -nr --arg pattern "$pattern" --arg former "$FORMER_ENDPOINT" --arg present "$ENDPOINT" --arg down "$down" \
    "$JQ_COLUMNS$JQ_INSTALLS_CNI$JQ_ENDPOINT_USERS"' input as $maps | inputs | pods_on_living_nodes($down)
    | select(has_former_variable($maps; $former; $present) or ((.spec | installs_cni) and pod_mentions_endpoint($maps; $pattern))).metadata
    | (.ownerReferences[0] // {kind: "Pod", name}) as $owner | "\($owner.kind | as_word) \(.namespace)/\($owner.name | as_word)"' | sort -u
}

# wait_for_new_pods NAMESPACE/DAEMONSET: waits until all its pods are replaced. The time limit starts again with each new pod.
wait_for_new_pods() {
  # The number begins higher than any real one.
  FEWEST_OLD_PODS=1000000
  while ((FEWEST_OLD_PODS > 0)); do
    wait_until 180 "new pods of ${1#*/}" has_fewer_old_pods "$1" ||
      die "${1#*/} still has pods that may use the former endpoint $FORMER_ENDPOINT" \
        "see why with \`kubectl -n ${1%/*} get pods -o wide\`, then $RUN_AGAIN; keep formerLoadBalancer until then"
  done
}

# has_fewer_old_pods NAMESPACE/DAEMONSET: succeeds if fewer pods are outdated than so far. Nodes that are down do not count.
has_fewer_old_pods() {
  local outdated down
  down=$(nodes_down) || return 1
  # The status only counts once the controller has seen the present spec. With the strategy OnDelete, Kubernetes replaces no pod.
  outdated=$(kube -n "${1%/*}" get daemonset "${1#*/}" -o json | jq -e 'select(.status.observedGeneration >= .metadata.generation)
    | if .spec.updateStrategy.type == "OnDelete" then 0 else .status.desiredNumberScheduled - (.status.updatedNumberScheduled // 0) end' | as_number) || return 1
  [[ -n $outdated ]] || return 1
  outdated=$((outdated - $(wc -w <<<"$down")))
  ((outdated < FEWEST_OLD_PODS)) && FEWEST_OLD_PODS=$outdated
}

# former_dns_record: prints a line if the new endpoint's name still resolves to one of FORMER_ADDRESSES.
former_dns_record() {
  local address addresses
  addresses=$(getent ahostsv4 "${ENDPOINT%:*}" | cut -d ' ' -f 1) || true
  for address in $FORMER_ADDRESSES; do
    if grep -qxF "$address" <<<"$addresses"; then printf 'the DNS record of %s (%s)\n' "${ENDPOINT%:*}" "$address"; fi
  done
}

# mentioning_objects: prints the names of the objects that match FORMER_PATTERN.
mentioning_objects() {
  local kind
  [[ -n $FORMER_PATTERN ]] || return 0
  for kind in configmaps secrets daemonsets deployments statefulsets cronjobs; do
    kube get "$kind" -A -o json | jq -r --arg pattern "$FORMER_PATTERN" "$JQ_ENDPOINT_USERS"' objects_mentioning($pattern)' || return 1
  done
}
