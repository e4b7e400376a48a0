# Verifies at the end of a run that the Nodes, API servers and etcd members are those of the stack file, and runs the cluster's smoke test
# (cluster-smoke-test.sh). The step prints a small summary in JSON, and warnings.
# Nodes that are down or in maintenance are "left out" of the checks. Two problems only cause a warning:
# - A node is down. A failure would block the cleanup of removed hosts, and a run that had to change the node has already failed.
# - A policy of the user's, such as an admission webhook, prevents a check. A failure would block the run that corrects the policy. The
#   step detects this by itself, because a setting that skips the check would stay in the stack file after the policy is gone.
# NODES has a line `name address role uid mode` for each wanted node. The uid is `-` for a node that has never joined.
# ETCD_MEMBERS has a line for each member of an external etcd: `id` if it is healthy, `id name` if down, `id name mode` in maintenance.
# In both lists, the mode is `maintenance` for a host in maintenance.
# Uses api/kube.sh (api_answers, kube), api/nodes.sh (node_states, node_versions, nodes_down), api/test-objects.sh (refusal_in).
# Uses control-plane/serving-approval.sh (approve_waiting_requests, warn_of_objections).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, healthy_member, peer_urls).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts).
# Uses lib/commands.sh (RUN_AGAIN, cannot_check, repair_advice, run_logged), lib/fault.sh (FAULT).
# Uses lib/lib.sh (LOG, as_number, die, not_checked, warn), lib/records.sh (among, except, index_by_name, pick), lib/wait.sh (wait_until).
# Uses network/cilium.sh (cilium_operator_runs, wait_for_cilium), network/pod-networks.sh (network_daemons).
# Uses smoke-test/admission-faults.sh (failed_creation, with_addons_to_follow).
# Uses smoke-test/check-results.sh (die_of_failed_check, skipped_checks, warn_of_skipped_checks, was_skipped).
# Uses smoke-test/check-runner.sh (all_pass_now, kube_at_tested_server, with_api_server).
# Uses smoke-test/cluster-smoke-test.sh (require_cluster_works, require_endpoint), smoke-test/ipv6-smoke-test.sh (verify_ipv6_nodes).
# Uses smoke-test/kubelet-smoke-test.sh (allow_node_smoke_tests, check_kubelets_answer, kubelet_answers).
# Uses smoke-test/test-pods.sh (warn_of_full_nodes).
: "${HOST_NAME:?}" "${NODES:?}" "${KUBERNETES_VERSION:?}" "${ENDPOINT:?}" "${DNS_ADDRESS:?}" "${DNS_DOMAIN:?}"
: "${POD_NETWORK:?}" "${POD_NETWORK_HELP:?}" "${ETCD_MEMBERS?}" "${EXISTING_ETCD:=}" "${DUAL_STACK:=}" "${HELD_KUBELETS:=}"

main() {
  local names control_planes peer_urls_in_maintenance
  peer_urls_in_maintenance=$(pick joined-node address mode=maintenance <<<"$NODES" | peer_urls)
  names=$(pick_joined name)
  control_planes=$(pick_joined 'name address' role=control-plane)
  verify_api_servers "$control_planes"
  verify_versions
  verify_api_server_versions "$control_planes"
  [[ -z $DUAL_STACK ]] || verify_ipv6_nodes "$(without_left_out "$names")"
  approve_waiting_requests
  if [[ $POD_NETWORK != none ]]; then
    # POD_NETWORK is `none` for a network that is not checked, `verify`, or `enforcing` if it enforces NetworkPolicy, as only Cilium does.
    [[ $POD_NETWORK != enforcing ]] || verify_cilium
    verify_nodes_ready "$names"
    verify_daemons
  fi
  with_addons_to_follow require_cluster_works "$(pick_joined name mode!=maintenance)" "$ENDPOINT"
  verify_kubelet_clients "$control_planes"
  allow_node_smoke_tests
  # An external etcd was verified on its own hosts (reconcile-etcd-members), and by each API server that is ready. For an etcd that the user
  # runs, only the API servers' readiness counts.
  local etcd_members=$ETCD_MEMBERS
  if [[ -z $etcd_members && -z $EXISTING_ETCD ]]; then
    verify_etcd "$control_planes" "$peer_urls_in_maintenance"
    etcd_members=$control_planes
  fi
  summarize "$(wc -l <<<"$names")" "$(wc -l <<<"$control_planes")" "$(grep -c . <<<"$etcd_members" || true)"
}

# summarize NODES CONTROL-PLANES ETCD-MEMBERS: prints the summary with these three counts, and the warnings.
summarize() {
  local unavailable down cordoned network=true
  if [[ $POD_NETWORK == none ]] || was_skipped pods || was_skipped podNetwork; then network=false; fi
  # `name!=` selects the etcd members whose lines have a name: those that are down or in maintenance.
  unavailable=$({ left_out && pick etcd-report name name!= <<<"$ETCD_MEMBERS"; } | sort -u)
  jq -Rnc --argjson nodes "$1" --argjson controlPlanes "$2" --argjson etcdMembers "$3" --argjson podNetwork "$network" \
    --arg verifiedAt "$(date -u +%FT%TZ)" --arg skipped "$(skipped_checks)" '
    {$nodes, $controlPlanes, $etcdMembers, $podNetwork, $verifiedAt, unavailable: [inputs | select(. != "")]}
    + if $skipped == "" then {} else {notChecked: ($skipped | split("\n"))} end' <<<"$unavailable"
  # Hosts in maintenance need no warning here, because the stack file and Pulumi already say so.
  down=$(grep -vxF "$(in_maintenance)" <<<"$unavailable" | paste -sd ' ') || true
  [[ -z $down ]] || warn "down, and so not verified: $down" \
    "bring them back; set \`maintenance: true\` in the entry of one that stays down for a while, \`gone: true\` if it is permanently lost"
  warn_of_full_nodes
  warn_of_skipped_checks
  warn_of_objections
  cordoned=$(kube get nodes --field-selector spec.unschedulable=true --no-headers -o custom-columns=:.metadata.name 2>>"$LOG") ||
    not_checked "whether nodes are cordoned" "\`kubectl get nodes\` shows them"
  cordoned=$(grep -vxF "$unavailable" <<<"$cordoned" | paste -sd ' ') || true
  [[ -z $cordoned ]] || warn "cordoned, so no new pods start there: $cordoned" \
    "unless you want that, for example after an interrupted \`kubeadm-ha maintenance\`: \`kubectl uncordon NAME\`"
}

# pick_joined COLUMNS [CONDITION...]: picks from NODES, without the nodes that have never joined.
pick_joined() {
  pick joined-node "$1" uid!=- "${@:2}" <<<"$NODES"
}

in_maintenance() {
  pick_joined name mode=maintenance
  pick etcd-report name mode=maintenance <<<"$ETCD_MEMBERS"
}

# left_out: prints the names of the nodes that are down, and of the hosts in maintenance.
left_out() {
  in_maintenance
  nodes_down
}

# left_out_nodes: prints the names in left_out that have a Node object. Only these count among a DaemonSet's wanted pods.
left_out_nodes() {
  node_states | among node-state name "$(left_out)" | pick node-state name
}

# without_left_out LINES: prints the lines that do not begin with a name in left_out. A failed request is no error, because waits call this.
without_left_out() {
  except host name "$(left_out || true)" <<<"$1"
}

# verify_versions: ends the step unless each kubelet has its wanted version. That is the cluster's, unless the node's pool sets
# `kubeletVersion`. HELD_KUBELETS has a line `NAME VERSION` for each node of such a pool.
verify_versions() {
  local versions name wrong='' behind=()
  local -A version=() held=()
  versions=$(node_versions)
  index_by_name version node-version version "$versions"
  index_by_name held node-version version "$HELD_KUBELETS"
  for name in $(pick_joined name mode!=maintenance); do
    [[ ${version[$name]:-} != "${held[$name]:-v$KUBERNETES_VERSION}" ]] || continue
    wrong+=$'\n'"    $name: ${version[$name]:-no such Node}${held[$name]:+, but its pool has the kubeletVersion ${held[$name]#v}}" behind+=("$name")
  done
  [[ -z $wrong ]] || die "not at v$KUBERNETES_VERSION:$wrong" \
    "if a host is down, set \`maintenance: true\` in its entry; for those that are up, $(repair_advice "${behind[@]}")"
}

# verify_api_server_versions CONTROL-PLANES: asks each API server itself, because a Node only has its kubelet's version.
verify_api_server_versions() {
  local name address version
  while read -r name address; do
    version=$(with_api_server "$address" kube_at_tested_server get --raw /version 2>>"$LOG" | jq -r .gitVersion) ||
      cannot_check "the version of $name's API server" "see why it does not answer at $address:6443"
    [[ ${version%%[-+]*} == "v$KUBERNETES_VERSION" ]] || die "the API server of $name runs $version, and not v$KUBERNETES_VERSION" \
      "$(repair_advice "$name --all-steps"); the repair corrects its manifests, or names the file that overrides them"
  done < <(without_left_out "$1" | pick host 'name address')
}

verify_api_servers() {
  local name address
  while read -r name address; do
    wait_until 90 "$name's API server" ready_or_left_out "$name" "$address" ||
      die "the API server of $name ($address:6443) is not ready" \
        "curl -k 'https://$address:6443/readyz?verbose' says which check fails; $(repair_advice "$name")"
  done < <(pick host 'name address' <<<"$1")
  require_endpoint "$ENDPOINT"
}

# verify_kubelet_clients CONTROL-PLANES: checks that each API server reaches a kubelet. Each server has its own client certificate for that.
# The smoke test is not enough, because the load balancer may have sent all of its requests to one server.
verify_kubelet_clients() {
  local name address servers
  servers=$(except host name "$(in_maintenance)" <<<"$1" | pick host 'name address')
  if all_pass_now own_kubelet_answers "$servers" 2>>"$LOG"; then return 0; fi
  # Only the servers that have failed this quick check get the one that waits.
  servers=$FAULT
  while read -r name address; do
    with_api_server "$address" check_kubelets_answer "$name" || die_of_failed_check "through $name: "
  done <<<"$servers"
}

# own_kubelet_answers NAME ADDRESS: succeeds if the API server at this address reaches the kubelet on its own node.
own_kubelet_answers() {
  with_api_server "$2" kubelet_answers "$1"
}

# wait_in_api SECONDS WHAT COMMAND...: works like wait_until, for a command that asks the API. After a timeout it looks for two causes, and
# ends the step if it finds one: the API is down, or admission refuses the pods that the nodes need.
wait_in_api() {
  wait_until "$@" && return
  require_endpoint "$ENDPOINT"
  require_admitted_daemons
  return 1
}

# require_admitted_daemons: ends the step if admission refuses pods of kube-proxy or the pod network. No node works without them.
require_admitted_daemons() {
  local daemon said
  for daemon in $(network_daemons); do
    # The refusal may be old, so it only counts if the DaemonSet still lacks pods.
    said=$(refusal_in "$(failed_creation "$daemon")") || continue
    daemon_complete "$daemon" 2>>"$LOG" || die "admission refuses the pods of $daemon: $said" \
      "let that policy leave out the namespace ${daemon%/*} with \`kubectl edit\`, and do the same in its add-on if it has one, then $RUN_AGAIN"
  done
}

ready_or_left_out() {
  api_answers "$2:6443" /readyz || grep -qxF "$1" <<<"$(left_out || true)"
}

verify_nodes_ready() {
  # If all nodes are Ready already, `kubectl wait` is skipped: it takes a tenth of a second for each node, even for one that is Ready.
  [[ -n $(except host name "$({ node_states || true; } | pick node-state name ready=True)" <<<"$1") ]] || return 0
  wait_in_api 180 "the nodes" nodes_ready "$1" ||
    die "not Ready: $(node_states | pick node-state name ready=False | paste -sd ' ')" \
      "kubectl describe node NAME, and journalctl -u kubelet on that host; to go on without it, set \`maintenance: true\` in its entry"
}

nodes_ready() {
  local nodes
  mapfile -t nodes < <(without_left_out "$1")
  kube wait --for=condition=Ready --timeout=10s "${nodes[@]/#/node/}"
}

# verify_daemons: checks kube-proxy and the pod network on every node, because a Ready node may still have such a pod that crashes.
verify_daemons() {
  local daemons daemon
  daemons=$(network_daemons)
  for daemon in $daemons; do
    wait_in_api 120 "${daemon#*/} on every node" daemon_complete "$daemon" || die "${daemon#*/} does not run on every node:
$(pod_states "$daemon")" \
      "kubectl -n ${daemon%/*} logs POD --previous"
  done
}

# pod_states NAMESPACE/DAEMONSET: prints the node of each of the DaemonSet's pods, with the pod's phase and what keeps it from running, such
# as a full disk.
pod_states() {
  local columns=':.metadata.name'
  # A DaemonSet's pod names its node in its affinity, even before it is scheduled.
  columns+=',:.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchFields[0].values[0]'
  columns+=',:.status.phase,:.status.reason,:.status.containerStatuses[*].state.waiting.reason,:.status.message'
  columns+=',:.status.conditions[?(@.reason=="Unschedulable")].message'
  # awk keeps the DaemonSet's pods, drops empty columns, and replaces each pod's name with an indentation.
  kube -n "${1%/*}" get pods --no-headers -o "custom-columns=$columns" |
    awk -v name="${1#*/}-" 'index($1, name) == 1 { gsub(/ <none>/, ""); $1 = "   "; print }' | sort -u
}

# verify_cilium: checks the agents and the operator. The agents work without the operator, but a new node would get no pods.
verify_cilium() {
  wait_for_cilium left_out_nodes || {
    require_endpoint "$ENDPOINT"
    require_admitted_daemons
    die "Cilium does not run with its current settings on every node:
$(pod_states kube-system/cilium)" "kubectl -n kube-system logs POD --all-containers"
  }
  wait_in_api 120 "Cilium's operator" cilium_operator_runs || die "Cilium's operator does not run:
$(pod_states kube-system/cilium-operator)" "kubectl -n kube-system describe pods -l name=cilium-operator"
}

# daemon_complete NAMESPACE/DAEMONSET: succeeds if the DaemonSet has a Ready pod on each of its nodes that is not left out.
daemon_complete() {
  local wanted served
  wanted=$(kube -n "${1%/*}" get daemonset "${1#*/}" -o 'jsonpath={.status.desiredNumberScheduled}' | as_number)
  served=$(ready_pods "$1") && ((wanted > 0)) || return 1
  # The DaemonSet also wants pods on nodes that are left out, so the second test counts these nodes as served.
  (($(count_names "$served") >= wanted)) || (($(count_names "$served" "$(left_out_nodes)") >= wanted))
}

# count_names LINES...: prints how many different names these lines begin with.
count_names() {
  printf '%s\n' "$@" | pick host name | sort -u | wc -l
}

# ready_pods NAMESPACE/DAEMONSET: prints the nodes on which the DaemonSet's pod is Ready. A pod's name without its random ending must equal
# the DaemonSet's name. A test of the prefix would not do, because the pods of cilium-operator also begin with `cilium`.
ready_pods() {
  kube -n "${1%/*}" get pods -o json | jq -r --arg daemon "${1#*/}" '.items[]
    | select((.metadata.name | sub("-[^-]+$"; "")) == $daemon and any(.status.conditions[]?; .type == "Ready" and .status == "True")).spec.nodeName'
}

# verify_etcd CONTROL-PLANES IGNORED-PEER-URLS: checks that stacked etcd's voters are exactly the control plane nodes, and healthy.
# A node in maintenance is ignored on both sides, by its name and by its peer URL. It may be missing from etcd after a restore, or be only
# half added after an interrupted join.
verify_etcd() {
  local asked address wanted
  asked=$(healthy_member "$(stacked_hosts)") || die_without_stacked_member
  wanted=$(except host name "$(in_maintenance)" <<<"$1" | pick host name | sort)
  wait_until 60 "etcd's members" etcd_equals "$asked" "$wanted" "$2" || die "etcd's members are not the control planes of the stack:
$(etcd_members "$asked" | sed 's/^/    /')" "wanted are: $(paste -sd, <<<"$wanted"); remove others with etcdctl (kubeadm-ha/docs/operate/etcd.md);\
 for one that is missing or a learner, $(repair_advice NAME), or set \`maintenance: true\` if its host is down"
  for address in $(without_left_out "$1" | pick host address); do
    run_logged etcdctl_at "$address" endpoint health
  done
}

# etcd_equals ASKED NAMES IGNORED-PEER-URLS: succeeds if exactly these are etcd's members, all started and voting.
etcd_equals() {
  local members
  members=$(etcd_members "$1" | except etcd peer "$3") || return 1
  [[ $(pick etcd name status=started learner=false <<<"$members" | sort) == "$2" && $(wc -l <<<"$members") == "$(wc -l <<<"$2")" ]]
}
