# Reads the cluster's state from the API server on this host, for `kubeadm-ha status` and the metrics. The requests use curl, which starts
# much faster than kubectl. Each function read_* prints a "reading", a line of JSON (cli/commands/status/facts.ts):
# - normally its result, such as {"nodes": […]}, in which times are ages in seconds, by this host's clock
# - {"slow": ["nodes"]} if no answer comes within READ_SECONDS
# - nothing after an error
# Uses control-plane/serving-approval.sh (approves_kubelets), lib/ports.sh (tcp_open), network/pod-paths.sh (reach_pods, runs_flannel).
# Uses node/node.sh (embedded).

# read_lists READING FILTER PATH...: fetches these lists of the API, and prints what jq's FILTER makes of all their items. The function only
# starts the requests, and adds its filter to READINGS. read_together then runs one jq for all the filters.
read_lists() {
  local input
  # Outside of read_together, READINGS is not set, and the function calls itself through read_together.
  if [[ ! -v READINGS ]]; then
    read_together read_lists "$@"
    return
  fi
  # The answers arrive on a new file descriptor, which jq will read into a variable with the reading's name.
  exec {input}< <(fetch_lists "${@:3}")
  READ_INPUTS+=(--slurpfile "$1" "/dev/fd/$input")
  READINGS+=", (\$$1 | reading(\"$1\"; $2))"
}

# read_together COMMAND...: runs the command so that its calls of read_lists ask at the same time, and share one jq, whose start takes
# longer than a request.
read_together() {
  local READINGS=empty READ_INPUTS=() READ_CERTIFICATE READ_KEY
  [[ -f $ADMIN_CONF ]] || return 0
  READ_CERTIFICATE=$(embedded certificate "$ADMIN_CONF") READ_KEY=$(embedded key "$ADMIN_CONF")
  "$@"
  # `age` turns a time into the seconds since then. `reading` gets what fetch_lists has printed: for "slow" it names the reading, for
  # nothing it prints nothing, and otherwise it gives the items of all lists to the filter, whose errors it drops.
  TZ=UTC jq -nrc "${READ_INPUTS[@]}" 'def age: if . then now - (.[:19] + "Z" | fromdate) | floor else null end;
    def reading($name; filter): if . == ["slow"] then {slow: [$name]} else select(. != []) | (try [[.[].items[]] | filter] catch [])[] end;
    '"$READINGS" 2>>"$LOG" || true
}

# fetch_lists PATH...: prints all these lists, or "slow", or nothing. The key comes through a pipe and can only be read once, so all
# requests share one connection. The API server would indent its answers for the user agent `curl`.
fetch_lists() {
  local found status=0
  # Each path gets the server's URL in front. `timeout` exits with 124 when the time is up.
  found=$(timeout "${READ_SECONDS:-2}" curl -q -gsf -A kubeadm-ha --fail-early --compressed --cacert "$PKI/ca.crt" --cert <(echo "$READ_CERTIFICATE") \
    --key <(echo "$READ_KEY") "${@/#/${SERVER:-https://$ADDRESS:6443}}" || exit) || status=$?
  case $status in
    # Anything but JSON would end the jq that all readings share.
    0) [[ $found != '{'* ]] || printf '%s\n' "$found" ;;
    124) echo '"slow"' ;;
  esac
}

# read_nodes: is the only reading that goes through the load balancer, so an answer shows that the API is available to its clients. With
# flannel, the same list has the addresses for reach_pods: a node's end of the tunnel has the first address of its pod subnet, in each
# family.
read_nodes() {
  local server found nodes
  server=$(sed -n 's/^ *server: //p' "$ADMIN_CONF" 2>>"$LOG") || true
  # The first line of `found` is the reading, in which `closedBy` says what keeps new pods off a node. Each further line is `NODE ADDRESS`
  # for reach_pods.
  found=$(SERVER=$server read_lists nodes "$VERSION_OF_NODE"'{nodes: map({
    name: .metadata.name,
    version: kubelet_version,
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
  # A local claim is one whose volume has a node affinity that names exactly one host.
  read_lists localClaims '{localClaims: map(select(.status.phase == "Bound").spec | {name: "\(.claimRef.namespace)/\(.claimRef.name)",
    node: (.nodeAffinity.required.nodeSelectorTerms | select(length == 1)[0].matchExpressions[]?
      | select(.key == "kubernetes.io/hostname" and .operator == "In").values | select(length == 1)[0])})}' '/api/v1/persistentvolumes?resourceVersion=0'
}

# This jq function selects the pods that no other node can replace while their own node may still run them: pods of StatefulSets, and pods
# with a volume.
STUCK_POD='def stuck_pod: select(.status.phase | IN("Succeeded", "Failed") | not)
  | select(any(.metadata.ownerReferences[]?; .kind == "StatefulSet") or any(.spec.volumes[]?; .persistentVolumeClaim))
  | {name: "\(.metadata.namespace)/\(.metadata.name)", node: .spec.nodeName};'

# read_stuck_pods NODES-READING: prints such pods of the first ten silent nodes.
read_stuck_pods() {
  local lists
  mapfile -t lists < <(jq -r '[.nodes[] | select(.silent)][:10][] | "/api/v1/pods?fieldSelector=spec.nodeName%3D\(.name)&resourceVersion=0"' <<<"$1")
  read_lists stuckPods "$STUCK_POD"'{stuckPods: map(stuck_pod)}' "${lists[@]}"
}

# read_system_pods [NAMESPACE/pods?labelSelector=SELECTOR...]: prints the pods of the control plane, CoreDNS, kube-proxy, the known pod
# networks, and these lists. A pod's restarts are those of the container that has the most. With resourceVersion=0, the API server answers
# from its memory, not from etcd.
read_system_pods() {
  local lists=('kube-system/pods?labelSelector='{'tier%3Dcontrol-plane','k8s-app+in+(kube-dns,kube-proxy)'}
    "${NETWORK_POD_LISTS[@]}" "$@")
  lists=("${lists[@]/#//api/v1/namespaces/}")
  # $containers leaves out the init containers that have succeeded. `app` is kube-dns, the name of a DaemonSet, or a component of the
  # control plane. `ranFor` is the length of the previous run.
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

# read_waiting_pods: prints the pods that the scheduler has not looked at, which lack the condition PodScheduled. Pods that wait for a gate,
# a device or their group are left out, because the scheduler skips them on purpose. The reading also has the ordinary pods that the
# scheduler cannot place. A pod is ordinary if it only tolerates the taints that Kubernetes itself sets on a node in trouble.
read_waiting_pods() {
  read_lists waitingPods '{waitingPods: map(select(.metadata.deletionTimestamp == null and all(.status.conditions[]?; .type != "PodScheduled")
    and (.spec | .schedulerName == "default-scheduler" and ((.schedulingGates // .resourceClaims // .schedulingGroup // .workloadRef) | not)))
    | {name: "\(.metadata.namespace)/\(.metadata.name)", age: (.metadata.creationTimestamp | age)}),
    unplacedPods: map(select(.metadata.deletionTimestamp == null and .metadata.ownerReferences[0].kind != "DaemonSet"
      and any(.status.conditions[]?; .type == "PodScheduled" and .reason == "Unschedulable")
      and all(.spec.tolerations[]?; .key // "" | startswith("node.kubernetes.io/"))) | "\(.metadata.namespace)/\(.metadata.name)")}' \
    '/api/v1/pods?fieldSelector=spec.nodeName%3D,status.phase%3DPending&resourceVersion=0'
}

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

# read_unapproved: prints the nodes whose kubelets have been asking for a serving certificate in vain. A kubelet asks weeks before its old
# certificate expires, and again every 15 minutes.
read_unapproved() {
  approves_kubelets || return 0
  # Only the requests of the last 20 minutes count. A kubelet is listed if its newest request has no certificate, and one of its requests
  # has waited for more than two minutes.
  read_lists unapprovedKubelets '{unapprovedKubelets: (map({user: .spec.username, age: (.metadata.creationTimestamp | age), issued: (.status.certificate != null)}
    | select(.age < 1200)) | group_by(.user) | map(select((min_by(.age).issued | not) and any(.[]; .age > 120 and (.issued | not)))[0].user
    | ltrimstr("system:node:")))}' "$SERVING_REQUESTS"
}

# read_kubelets NAMES: prints the HTTP status with which each kubelet answers this API server, or 0 without an answer. Parallel connections
# need a key in a file, so curl uses the API server's client certificate for kubelets, which may use the nodes' proxy. curl writes to
# standard error, which is not buffered, so the answers so far survive the time limit.
read_kubelets() {
  local client=/etc/kubernetes/pki/apiserver-kubelet-client seconds=${READ_SECONDS:-2}
  # curl makes a request for each name in the braces, and prints `URL/STATUS`. Split at the slashes, field 7 is the node, and 10 the status.
  { timeout $((seconds + 1)) curl -s --no-progress-meter -m "$seconds" --parallel --parallel-max 32 --cacert "$PKI/ca.crt" --cert "$client.crt" --key "$client.key" \
    -w '%{stderr}%{url_effective}/%{http_code}\n' "https://$ADDRESS:6443/api/v1/nodes/{$(xargs <<<"$1" | tr ' ' ,)}/proxy/healthz" >/dev/null || true; } 2>&1 |
    awk -F / 'NF == 10 { all = all comma "\"" $7 "\":" $10 + 0; comma = "," } END { if (all) print "{\"kubelets\":{" all "}}" }'
}

# read_key_replacement: prints the phase of a key rotation, as the step end-key-change has recorded it, and the pods that may depend on an
# old key. Such a pod has a token, and a container that started before the recorded time. Of the items, only the ConfigMap has `data`.
read_key_replacement() {
  # shellcheck disable=SC2016 # This variable is jq's.
  read_lists keyReplacement "$JQ_SURVEY"'(first(.[].data.keys | values) // "{}" | fromjson) as $record | {keyReplacement: {
    phase: ($record.phase // "none"), keys: ($record.keys // []),
    pods: map(select($record.podsBefore and .metadata.deletionTimestamp == null and (token_since | . != null and . < $record.podsBefore))
      | "\(.metadata.namespace)/\(.metadata.name)")}}' \
    '/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3Dkubeadm-ha' \
    '/api/v1/pods?fieldSelector=status.phase%3DRunning&resourceVersion=0'
}
