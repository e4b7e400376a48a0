# Reads the cluster's state from the API server on this host, for `kubeadm-ha status` and the metrics. The requests use curl, which starts
# much faster than kubectl. Each function read_* prints a "reading", a line of JSON (cli/shared/health/facts.ts):
# - normally its result, such as {"nodes": […]}, in which times are ages in seconds, by this host's clock
# - {"slow": ["nodes"]} if no answer comes within READ_SECONDS
# - nothing after an error
# ADMIN_CONF is the administrator's kubeconfig. With `resourceVersion=0` in a URL, the API server answers from its memory, not from etcd.
# Uses api/kube.sh (ADMIN_CONF), api/nodes.sh (VERSION_OF_NODE), api/read-lists.sh (read_lists, read_together).
# Uses api/serving-requests.sh (SERVING_REQUESTS), cluster/pod-paths.sh (reach_pods, runs_flannel).
# Uses control-plane/serving-approval.sh (approves_kubelets), lib/lib.sh (LOG, PKI), lib/ports.sh (tcp_open), lib/records.sh (JQ_COLUMNS).
# Uses network/pod-networks.sh (NETWORK_POD_LISTS), turns/survey.jq (JQ_SURVEY).

# read_nodes: prints the nodes. Only this request goes through the load balancer, so an answer shows that clients can reach the API.
# With flannel, a second reading says whose pods this host can reach. For that, reach_pods gets each node's end of flannel's tunnel, which
# is the first address of the node's pod subnet. With dual stack, a node has one such address for IPv4 and one for IPv6.
read_nodes() {
  local server found nodes
  server=$(sed -n 's/^ *server: //p' "$ADMIN_CONF" 2>>"$LOG") || true
  # The first line of `found` is the reading, in which `closedBy` says what keeps new pods off a node. Each further line is `NODE ADDRESS`
  # for reach_pods. VERSION_OF_NODE defines the jq function `node_version`.
  found=$(SERVER=$server read_lists nodes "$VERSION_OF_NODE"'{nodes: map({
    name: .metadata.name,
    version: node_version,
    ready: any(.status.conditions[]?; .type == "Ready" and .status == "True")}
    + if any(.status.conditions[]?; .type == "Ready" and .status == "Unknown") then {silent: true} else {} end
    + if any(.spec.taints[]?; .key == "node.kubernetes.io/out-of-service") then {outOfService: true} else {} end
    + if any(.status.conditions[]?; .type == "NetworkUnavailable" and .status == "True") then {networkUnavailable: true} else {} end
    + ([.status.conditions[]? | select(.status == "True").type | select(IN("DiskPressure", "MemoryPressure", "PIDPressure"))]
      | if length > 0 then {pressure: .} else {} end)
    + ([(select(.spec.unschedulable) | "cordoned"), (.spec.taints[]? | select(.effect != "PreferNoSchedule") | "taint \(.key)")]
      | if length > 0 then {closedBy: .[0]} else {} end))},
    (.[] | select(.metadata.annotations["flannel.alpha.coreos.com/backend-type"] == "vxlan" and .spec.podCIDR)
      | "\(.metadata.name) \(.spec.podCIDR, (select(.metadata.annotations["flannel.alpha.coreos.com/backend-v6-data"]).spec.podCIDRs[1] | values)
        | split("/")[0])")' /api/v1/nodes)
  nodes=${found%%$'\n'*} server=${server#https://}
  # An endpoint that accepts no connection is not slow, but unavailable.
  if [[ $nodes == '{"slow"'* ]] && ! tcp_open "${server%:*}" "${server##*:}"; then return 0; fi
  printf '%s\n' "$nodes"
  if [[ $nodes == '{"nodes"'* ]] && runs_flannel; then reach_pods "${found#"$nodes"}"; fi
  [[ $nodes != *'"silent":true'* ]] || SERVER=https://$server read_together read_what_waits "$nodes"
}

# read_what_waits NODES-READING: prints the pods and the volume claims that wait for a silent node, a node whose condition Ready is Unknown.
read_what_waits() {
  read_stuck_pods "$1"
  read_local_claims
}

# read_local_claims: prints the claims whose volumes have a node affinity that names exactly one host, each with its node and directory.
read_local_claims() {
  read_lists localClaims '{localClaims: map(select(.status.phase == "Bound").spec | {name: "\(.claimRef.namespace)/\(.claimRef.name)",
    path: (.local // .hostPath).path, node: (.nodeAffinity.required.nodeSelectorTerms | select(length == 1)[0].matchExpressions[]?
      | select(.key == "kubernetes.io/hostname" and .operator == "In").values | select(length == 1)[0])})}' '/api/v1/persistentvolumes?resourceVersion=0'
}

# This jq function selects the pods that no other node can replace while their own node may still run them: pods of StatefulSets, and pods
# with a volume.
STUCK_POD='def stuck_pod: select(.status.phase | IN("Succeeded", "Failed") | not)
  | select(any(.metadata.ownerReferences[]?; .kind == "StatefulSet") or any(.spec.volumes[]?; .persistentVolumeClaim))
  | {name: "\(.metadata.namespace)/\(.metadata.name)", node: .spec.nodeName};'

# read_stuck_pods NODES-READING: prints the pods that STUCK_POD selects on the first ten silent nodes.
read_stuck_pods() {
  local lists
  mapfile -t lists < <(jq -r '[.nodes[] | select(.silent)][:10][] | "/api/v1/pods?fieldSelector=spec.nodeName%3D\(.name)&resourceVersion=0"' <<<"$1")
  read_lists stuckPods "$STUCK_POD"'{stuckPods: map(stuck_pod)}' "${lists[@]}"
}

# read_system_pods [NAMESPACE/pods?labelSelector=SELECTOR...]: prints the pods of the control plane, CoreDNS, kube-proxy, the known pod
# networks (NETWORK_POD_LISTS), and the lists in the arguments. A pod's `restarts` are those of the container that has the most.
read_system_pods() {
  local lists=('kube-system/pods?labelSelector='{'tier%3Dcontrol-plane','k8s-app+in+(kube-dns,kube-proxy)'}
    "${NETWORK_POD_LISTS[@]}" "$@")
  lists=("${lists[@]/#//api/v1/namespaces/}")
  # $containers leaves out the init containers that have succeeded. `app` is kube-dns, the name of a DaemonSet, or a component of the
  # control plane. `runsFor` is the time since the most restarted container last started, and `ranFor` how long it ran the time before.
  # JQ_COLUMNS (lib/records.sh) defines `as_word` and `as_line`, which make text from a kubelet safe to print.
  # shellcheck disable=SC2016 # These variables are jq's.
  read_lists pods "$JQ_COLUMNS"'{pods: map(select(.metadata.deletionTimestamp == null and .status.phase != "Failed" and .status.phase != "Succeeded")
    | [(.status.initContainerStatuses[]? | select(.state.terminated.exitCode != 0)), .status.containerStatuses[]?] as $containers
    | ($containers | max_by(.restartCount)) as $most_restarted | .metadata as $meta | {
      name: "\($meta.namespace)/\($meta.name)",
      app: (($meta.labels["k8s-app"] | select(. == "kube-dns")) // ($meta.ownerReferences[0] | select(.kind == "DaemonSet").name | as_word)
        // $meta.labels.component),
      node: .spec.nodeName,
      ready: any(.status.conditions[]?; .type == "Ready" and .status == "True"),
      waitsFor: [$containers[].state.waiting.reason | values | as_line][0],
      restarts: ($most_restarted.restartCount // 0),
      runsFor: ($most_restarted.state.running.startedAt | age),
      ranFor: ($most_restarted.lastState.terminated | if .startedAt and .finishedAt then (.startedAt | age) - (.finishedAt | age) else null end)
    }) | unique_by(.name)}' "${lists[@]/%/"&resourceVersion=0"}"
}

# read_waiting_pods: prints two lists of pods without a node.
# - `waitingPods` are the pods that the scheduler has not looked at, and that therefore lack the condition PodScheduled. Pods that wait for
#   a gate, a device or their group are left out, because the scheduler skips them on purpose.
# - `unplacedPods` are the pods that the scheduler cannot place. Left out are pods of DaemonSets, and pods that tolerate other taints than
#   Kubernetes' own `node.kubernetes.io/*`.
read_waiting_pods() {
  read_lists waitingPods '{waitingPods: map(select(.metadata.deletionTimestamp == null and all(.status.conditions[]?; .type != "PodScheduled")
    and (.spec | .schedulerName == "default-scheduler" and ((.schedulingGates // .resourceClaims // .schedulingGroup // .workloadRef) | not)))
    | {name: "\(.metadata.namespace)/\(.metadata.name)", age: (.metadata.creationTimestamp | age)}),
    unplacedPods: map(select(.metadata.deletionTimestamp == null and .metadata.ownerReferences[0].kind != "DaemonSet"
      and any(.status.conditions[]?; .type == "PodScheduled" and .reason == "Unschedulable")
      and all(.spec.tolerations[]?; .key // "" | startswith("node.kubernetes.io/"))) | "\(.metadata.namespace)/\(.metadata.name)")}' \
    '/api/v1/pods?fieldSelector=spec.nodeName%3D,status.phase%3DPending&resourceVersion=0'
}

# read_leases: prints the leases of kube-system. The lease `kubeadm-ha` is the cluster's lock. Only that lease gets `holder` and `since`.
read_leases() {
  read_lists leases '{leases: map({name: .metadata.name, age: (.spec.renewTime | age), seconds: .spec.leaseDurationSeconds}
    + if .metadata.name == "kubeadm-ha" then {holder: .spec.holderIdentity, since: .spec.acquireTime} else {} end)}' \
    /apis/coordination.k8s.io/v1/namespaces/kube-system/leases
}

# read_unavailable_apis: prints the APIServices that are not available, since when, and why.
read_unavailable_apis() {
  # shellcheck disable=SC2016 # This variable is jq's.
  read_lists unavailableApis '{unavailableApis: map(.metadata.name as $name | .status.conditions[]? | select(.type == "Available" and .status != "True")
    | {name: $name, age: (.lastTransitionTime | age // 0), why: (.message // .reason // "" | gsub("[^ -~]"; " ")[:300])})}' \
    '/apis/apiregistration.k8s.io/v1/apiservices?resourceVersion=0'
}

# These ConfigMaps record the moves of volumes that have not ended (cli/commands/volumes/claims.ts).
VOLUME_MOVES='/api/v1/namespaces/kube-system/configmaps?labelSelector=kubeadm-ha%2Fvolume-move'

read_volume_moves() {
  read_lists volumeMoves '{volumeMoves: map(.data.move | fromjson | {claim: .volumes[0].claim, from, to})}' "$VOLUME_MOVES&resourceVersion=0"
}

# read_kubelet_starts: prints the ages of each kubelet's last four starts. A kubelet writes an event when it starts.
read_kubelet_starts() {
  read_lists kubeletStarts '{kubeletStarts: group_by(.involvedObject.name)
    | map({key: .[0].involvedObject.name, value: map(.metadata.creationTimestamp | age) | sort[:4]}) | from_entries}' \
    '/api/v1/namespaces/default/events?fieldSelector=reason%3DStarting,source%3Dkubelet'
}

# read_unapproved: prints the nodes whose kubelets have been asking for a serving certificate in vain, if kubeadm-ha is to approve such
# requests. A kubelet asks weeks before its old certificate expires, and again every 15 minutes. SERVING_REQUESTS is the requests' API path.
read_unapproved() {
  approves_kubelets || return 0
  # Only the requests of the last 20 minutes count. A kubelet is listed if its newest request has no certificate, and one of its requests
  # has waited for more than two minutes.
  read_lists unapprovedKubelets '{unapprovedKubelets: (map({user: .spec.username, age: (.metadata.creationTimestamp | age), issued: (.status.certificate != null)}
    | select(.age < 1200)) | group_by(.user) | map(select((min_by(.age).issued | not) and any(.[]; .age > 120 and (.issued | not)))[0].user
    | ltrimstr("system:node:")))}' "$SERVING_REQUESTS"
}

# read_kubelets NAMES: prints the HTTP status with which each kubelet answers this API server, or 0 without an answer.
# Parallel connections cannot read the key from a pipe, as fetch_lists does. So curl uses the files of the API server's client certificate
# for kubelets, which may call `nodes/proxy`. curl writes to standard error, which is not buffered, so a timeout loses no earlier answer.
read_kubelets() {
  local client=/etc/kubernetes/pki/apiserver-kubelet-client seconds=${READ_SECONDS:-2}
  # curl makes a request for each name in the braces, and prints `URL/STATUS`. Split at the slashes, field 7 is the node, and 10 the status.
  { timeout $((seconds + 1)) curl -s --no-progress-meter -m "$seconds" --parallel --parallel-max 32 --cacert "$PKI/ca.crt" --cert "$client.crt" --key "$client.key" \
    -w '%{stderr}%{url_effective}/%{http_code}\n' "https://$ADDRESS:6443/api/v1/nodes/{$(xargs <<<"$1" | tr ' ' ,)}/proxy/healthz" >/dev/null || true; } 2>&1 |
    awk -F / 'NF == 10 { all = all comma "\"" $7 "\":" $10 + 0; comma = "," } END { if (all) print "{\"kubelets\":{" all "}}" }'
}

# read_key_replacement: prints the phase of a key rotation, as the step end-key-change has recorded it, and the pods that may still use an
# old key. Such a pod has a token for the API, and a container that started before the time `podsBefore` in the cluster's record.
# `token_since` (survey.jq) gives that start. The filter gets the record and the pods as one list, in which only the record has `data`.
read_key_replacement() {
  # shellcheck disable=SC2016 # This variable is jq's.
  read_lists keyReplacement "$JQ_SURVEY"'(first(.[].data.keys | values) // "{}" | fromjson) as $record | {keyReplacement: {
    phase: ($record.phase // "none"), keys: ($record.keys // []),
    pods: map(select($record.podsBefore and .metadata.deletionTimestamp == null and (token_since | . != null and . < $record.podsBefore))
      | "\(.metadata.namespace)/\(.metadata.name)")}}' \
    '/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3Dkubeadm-ha' \
    '/api/v1/pods?fieldSelector=status.phase%3DRunning&resourceVersion=0'
}
