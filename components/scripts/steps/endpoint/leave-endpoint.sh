# The last step when the API's endpoint moves from FORMER_ENDPOINT to ENDPOINT, both HOST:PORT. It waits until kube-proxy and the pod
# network have new pods, and warns of what else still points to the previous endpoint. The next plan repeats these warnings, and refuses to
# give the previous endpoint up while pods depend on it (components/plan/endpoint.ts).
# FORMER_PATTERN is a regular expression that finds the previous endpoint in a text. It is empty if only the load balancers have moved.
# FORMER_ADDRESSES are the addresses at which only the previous load balancers answer.
# Uses api/kube.sh (kube), api/nodes.sh (nodes_down), lib/columns.jq (JQ_COLUMNS), lib/commands.sh (RUN_AGAIN).
# Uses lib/lib.sh (LOG, as_number, die, not_checked, warn), lib/wait.sh (wait_until), lib/words.sh (in_one_line).
# Uses network/pod-networks.sh (INSTALLS_CNI, network_daemons), turns/survey.sh (pages_of).
: "${HOST_NAME:?}" "${ENDPOINT:?}" "${FORMER_ENDPOINT:?}" "${FORMER_PATTERN?}" "${FORMER_ADDRESSES?}"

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
# A pod counts in any of these cases:
# - Its KUBERNETES_SERVICE_HOST is the previous endpoint.
# - That variable has the new endpoint from a ConfigMap that changed after the pod started, so the pod still has the old value.
# - It belongs to a pod network, and has the previous endpoint in its containers' spec or in one of its ConfigMaps.
# shellcheck disable=SC2016 # These variables are jq's.
bound_workloads() {
  local down
  # This matches the previous host:port, but not as a part of a longer name or port.
  local pattern="(?<![\\w.-])${FORMER_ENDPOINT//./\\.}(?!\\d)"
  # This jq function searches all strings in a value for the pattern. It ignores brackets, as in [host]:port.
  local mentions='def mentions: any(.. | strings | gsub("[\\[\\]]"; ""); test($pattern));'
  # If only the load balancers have moved, the endpoint is the same, and no pod has to change.
  [[ -n $FORMER_PATTERN ]] || return 0
  down=$(nodes_down) || return 1
  # The last jq first gets `$maps`, one object with all ConfigMaps by NAMESPACE/NAME, and then the pods that have not ended.
  # - pages_of prints a list of the API page by page. It appends its own parameters, so the paths end with `?` or `&`.
  # - Pods that are being deleted, or whose node is down, are skipped.
  # - `variable` finds the value that a container has for a variable. The last definition wins, and `env` comes after `envFrom`.
  # - `installs_cni` (INSTALLS_CNI) holds for a pod that mounts the host's CNI directories, as the pods of a pod network do.
  # - `as_word` (JQ_COLUMNS) replaces spaces and control characters, which would break the list.
  {
    pages_of /api/v1/configmaps? | jq -c --arg pattern "$pattern" "$mentions"' .items[] | {key: "\(.metadata.namespace)/\(.metadata.name)",
      value: {data: (.data // {} | map_values(select(length < 256))), mentions: (.data | mentions), changed: ([.metadata.managedFields[]?.time] | max)}}' |
      jq -sc from_entries &&
      pages_of '/api/v1/pods?fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&'
  } | jq -nr --arg pattern "$pattern" --arg former "$FORMER_ENDPOINT" --arg present "$ENDPOINT" --arg down "$down" "$JQ_COLUMNS $INSTALLS_CNI $mentions"'
    input as $maps | inputs.items[] | .metadata as $meta | .spec
    | select($meta.deletionTimestamp == null and (.nodeName | IN($down | splits("\\s+")) | not))
    | def map_of($name): $maps["\($meta.namespace)/\($name)"] // empty;
      def variable($name): [(map_of(.envFrom[]?.configMapRef.name) | {value: .data[$name], changed}),
        (.env[]? | select(.name == $name) | {value}, (.valueFrom.configMapKeyRef as $from | map_of($from.name) | {value: .data[$from.key], changed}))
        | select(.value)] | last;
      def has_former_variable: [variable("KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT")] | "\(.[0].value):\(.[1].value // 443)" as $server
        | $server == $former or ($server == $present and any(.[].changed; . > $meta.creationTimestamp));
      def used_maps: map_of(.. | objects | (.configMap, .configMapRef, .configMapKeyRef | objects).name);
      def mentions_former: ([.initContainers, .containers] | mentions) or any(used_maps; .mentions);
    select(any(.initContainers[]?, .containers[]; has_former_variable) or (installs_cni and mentions_former))
    | ($meta.ownerReferences[0] // {kind: "Pod", name: $meta.name}) | "\(.kind | as_word) \($meta.namespace)/\(.name | as_word)"' | sort -u
}

# wait_for_new_pods NAMESPACE/DAEMONSET: waits until all its pods are replaced. The time limit starts again with each new pod.
wait_for_new_pods() {
  # `left` is the number of old pods, and begins higher than any real number.
  local left=1000000
  while ((left > 0)); do
    wait_until 180 "new pods of ${1#*/}" has_fewer_old_pods "$1" ||
      die "${1#*/} still has pods that may use the former endpoint $FORMER_ENDPOINT" \
        "see why with \`kubectl -n ${1%/*} get pods -o wide\`, then $RUN_AGAIN; keep formerLoadBalancer until then"
  done
}

# has_fewer_old_pods NAMESPACE/DAEMONSET: succeeds if fewer pods are outdated than the caller's `left`, and lowers that number. Nodes that
# are down do not count.
has_fewer_old_pods() {
  local outdated down
  down=$(nodes_down) || return 1
  # The status only counts once the controller has seen the present spec. With the strategy OnDelete, Kubernetes replaces no pod.
  outdated=$(kube -n "${1%/*}" get daemonset "${1#*/}" -o json | jq -e 'select(.status.observedGeneration >= .metadata.generation)
    | if .spec.updateStrategy.type == "OnDelete" then 0 else .status.desiredNumberScheduled - (.status.updatedNumberScheduled // 0) end' | as_number) || return 1
  [[ -n $outdated ]] || return 1
  outdated=$((outdated - $(wc -w <<<"$down")))
  ((outdated < left)) && left=$outdated
}

# former_dns_record: prints a line if the new endpoint's name still resolves to one of FORMER_ADDRESSES.
former_dns_record() {
  local address addresses
  addresses=$(getent ahostsv4 "${ENDPOINT%:*}" | cut -d ' ' -f 1) || true
  for address in $FORMER_ADDRESSES; do
    if grep -qxF "$address" <<<"$addresses"; then printf 'the DNS record of %s (%s)\n' "${ENDPOINT%:*}" "$address"; fi
  done
}

# mentioning_objects: prints the names of the objects that match FORMER_PATTERN. The ConfigMaps of kubeadm and kubeadm-ha are left out. They
# may match without any harm, because they list the hosts' addresses, and keep the previous name for the API servers' certificates.
mentioning_objects() {
  local kind
  [[ -n $FORMER_PATTERN ]] || return 0
  for kind in configmaps secrets daemonsets deployments statefulsets cronjobs; do
    kube get "$kind" -A -o json | jq -r --arg pattern "$FORMER_PATTERN" '.items[]
      | "\(.kind) \(.metadata.namespace)/\(.metadata.name)" as $name
      | select($name | IN("ConfigMap kube-system/kubeadm-config", "ConfigMap kube-system/kubeadm-ha") | not)
      | select(any(if .kind == "Secret" then .data[]? | @base64d else .data, .spec | .. | strings end; test($pattern)))
      | $name' || return 1
  done
}
