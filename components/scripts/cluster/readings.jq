# Makes the readings about pods and other objects (readings.sh). Unless a comment says otherwise, a function takes the items of a list.
# Needs read-lists.jq, columns.jq, survey.jq, node-version.jq, stuck-pods.jq, node-readings.jq.

def namespaced_name: "\(.metadata.namespace)/\(.metadata.name)";

# Takes a pod, and gives kube-dns, the name of its DaemonSet, or its component of the control plane.
def system_app: .metadata | (.labels["k8s-app"] | select(. == "kube-dns"))
  // (.ownerReferences[0] | select(.kind == "DaemonSet").name | as_word) // .labels.component;

# Takes a pod. Init containers that have succeeded do not count. `restarts` are those of the container that has the most. `runsFor` is the
# time since that container last started, and `ranFor` how long it ran the time before.
def system_pod: [(.status.initContainerStatuses[]? | select(.state.terminated.exitCode != 0)), .status.containerStatuses[]?] as $containers
  | ($containers | max_by(.restartCount)) as $most_restarted | {
    name: namespaced_name,
    app: system_app,
    node: .spec.nodeName,
    ready: has_condition("Ready"; "True"),
    waitsFor: [$containers[].state.waiting.reason | values | as_line][0],
    restarts: ($most_restarted.restartCount // 0),
    runsFor: ($most_restarted.state.running.startedAt | seconds_ago),
    ranFor: ($most_restarted.lastState.terminated
      | if .startedAt and .finishedAt then (.startedAt | seconds_ago) - (.finishedAt | seconds_ago) else null end)};

def system_pods: map(select(.metadata.deletionTimestamp == null and .status.phase != "Failed" and .status.phase != "Succeeded"))
  | {pods: map(system_pod) | unique_by(.name)};

# Takes a pod without a node. The scheduler has not looked at it if it lacks the condition PodScheduled. Pods that wait for a gate, a device
# or their group do not count, because the scheduler skips them on purpose.
def awaits_scheduler: all(.status.conditions[]?; .type != "PodScheduled")
  and (.spec | .schedulerName == "default-scheduler" and ((.schedulingGates // .resourceClaims // .schedulingGroup // .workloadRef) | not));

# Takes a pod without a node, and says whether the scheduler cannot place it. Pods of DaemonSets do not count, nor do pods that tolerate
# other taints than Kubernetes' own `node.kubernetes.io/*`.
def is_unplaced: .metadata.ownerReferences[0].kind != "DaemonSet"
  and any(.status.conditions[]?; .type == "PodScheduled" and .reason == "Unschedulable")
  and all(.spec.tolerations[]?; .key // "" | startswith("node.kubernetes.io/"));

def waiting_pods: map(select(.metadata.deletionTimestamp == null)) | {
  waitingPods: map(select(awaits_scheduler) | {name: namespaced_name, age: (.metadata.creationTimestamp | seconds_ago)}),
  unplacedPods: map(select(is_unplaced) | namespaced_name)};

# The lease `kubeadm-ha` is the cluster's lock. Only that lease gets `holder` and `since`.
def leases: {leases: map({name: .metadata.name, age: (.spec.renewTime | seconds_ago), seconds: .spec.leaseDurationSeconds}
  + if .metadata.name == "kubeadm-ha" then {holder: .spec.holderIdentity, since: .spec.acquireTime} else {} end)};

# Gives the APIServices that are not available, since when, and why.
def unavailable_apis: {unavailableApis: map(.metadata.name as $name
  | .status.conditions[]? | select(.type == "Available" and .status != "True")
  | {$name, age: (.lastTransitionTime | seconds_ago // 0), why: (.message // .reason // "" | gsub("[^ -~]"; " ")[:300])})};

def volume_moves: {volumeMoves: map(.data.move | fromjson | {claim: .volumes[0].claim, from, to})};

# Takes the cluster's record and the pods as one list, in which only the record has `data`. A pod may still use an old key if it has a token
# for the API, and a container that started before the record's time `podsBefore`.
def key_replacement: (first(.[].data.keys | values) // "{}" | fromjson) as $record | {keyReplacement: {
  phase: ($record.phase // "none"),
  keys: ($record.keys // []),
  pods: map(select($record.podsBefore and .metadata.deletionTimestamp == null and (token_since | . != null and . < $record.podsBefore))
    | namespaced_name)}};

# Takes an object with the answers that read_cluster_lists has fetched, and gives their readings.
def cluster_readings:
  (.leases | reading("leases"; leases)),
  (.pods | reading("pods"; system_pods)),
  (.waiting | reading("waitingPods"; waiting_pods)),
  (.starts | reading("kubeletStarts"; kubelet_starts)),
  (.silences | reading("silences"; silences)),
  (.requests | reading("unapprovedKubelets"; unapproved_kubelets)),
  (.apis | reading("unavailableApis"; unavailable_apis)),
  (.moves | reading("volumeMoves"; volume_moves)),
  (.volumes | reading("localClaims"; local_claims));
