# Cuts the API's objects down to the fields that are needed to decide whether a node can be taken out of service (judgement.jq). survey.sh
# calls a function *_entry for each object. An entry is an object whose only key says what it is, such as {node: {…}} or {pod: {…}}.
# `indexed_cluster`, at the end, joins all entries into $cluster, which the other .jq files read.

# Makes the entry of a Node. $turn is the record of its turn (turn-record.jq), and `minor` is its kubelet's minor version.
def node_entry($turn): {node: {name: .metadata.name, labels: (.metadata.labels // {}), taints: (.spec.taints // []), cordoned: (.spec.unschedulable == true),
  ready: any(.status.conditions[]?; .type == "Ready" and .status == "True"), capacity: .status.capacity, allocatable: .status.allocatable,
  minor: (first(.status.nodeInfo.kubeletVersion // "" | split(".")[1] | tonumber? | numbers) // 0), attached: [.status.volumesAttached[]?.name], $turn}};

# The owner that controls a pod. A pod without one counts as its own owner.
def controller: first(.metadata.ownerReferences[]? | select(.controller)) // {kind: "Pod", apiVersion: "v1", name: .metadata.name};

# Names a pod's application NAMESPACE/KIND.GROUP/NAME after the pod's owner, such as shop/Deployment.apps/web. A ReplicaSet whose name ends
# with the pod's template hash belongs to a Deployment, so the Deployment is named instead. The API accepts any text as an owner's kind and
# name. Both are percent-encoded, because an id must be one word in lines, messages and options.
def application_id($owner): "-\(.metadata.labels["pod-template-hash"])" as $hash | "\(.metadata.namespace)/\(
  if $owner.kind == "ReplicaSet" and ($owner.name | endswith($hash)) then "Deployment.apps/\($owner.name | rtrimstr($hash) | @uri)"
  else "\([$owner.kind] + ($owner.apiVersion | split("/")[:-1]) | join(".") | @uri)/\($owner.name | @uri)" end)";

# A pod's role is `static`, `daemon`, or `bare` if it has no owner. Any other pod is a `replica` if it always restarts, and else a `task`.
def role($owner): {Node: "static", DaemonSet: "daemon", Pod: "bare"}[$owner.kind] // if (.spec.restartPolicy // "Always") == "Always" then "replica" else "task" end;

# The time at which the pod's oldest running container started; null if the pod has no service account token.
def token_since: if any(.spec.volumes[]?.projected.sources[]?; .serviceAccountToken)
  then [.status.containerStatuses[]?.state.running.startedAt | values] | min else null end;

# For each container: since when it runs, how often it has restarted, and its previous run. Finished init containers are left out.
def container_entries: [.status.containerStatuses[]?, (.status.initContainerStatuses[]? | select(.state.terminated | not))
  | {since: .state.running.startedAt, restarts: .restartCount, lastRun: (.lastState.terminated | if . then {reason, startedAt, finishedAt} else . end)}];

# What a pod's spec requires of the pods around it: anti-affinity, affinity, spread constraints and host ports. Empty rules are left out.
def neighbor_rules: {avoids: .affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution,
  joins: .affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution,
  spreads: [.topologySpreadConstraints[]? | select(.whenUnsatisfiable == "DoNotSchedule")],
  ports: [.containers[].ports[]? | select(.hostPort) | "\(.hostPort)/\(.protocol)"]} | with_entries(select(.value | length > 0));

# Makes the entry of a pod. The smoke test's pods, which are in kube-system and have the name label $probe, are left out.
# - `ending` is set if the pod is being deleted.
# - `changed` is when the pod last became Ready or unready, and `sandbox` when its sandbox was last created or lost.
# - `queued` says that the scheduler has not looked at the pod yet.
# - `probed` says that a container has a readiness or startup probe.
# - `requests` has the requests of the containers and sidecars, `initRequests` those of all init containers, and `podRequests` the pod's.
# - `scratch` names the ephemeral volumes, and `wants` has what the pod requires of a node.
def pod_entry($probe): .metadata as $meta | .spec as $spec | select($meta.labels["app.kubernetes.io/name"] != $probe or $meta.namespace != "kube-system")
  | controller as $owner | (first(.status.conditions[]? | select(.type == "Ready")) // {}) as $ready
  | {pod: {namespace: $meta.namespace, name: $meta.name, uid: $meta.uid, labels: $meta.labels, node: $spec.nodeName,
    application: application_id($owner), role: role($owner),
    ending: $meta.deletionTimestamp, grace: $spec.terminationGracePeriodSeconds, created: $meta.creationTimestamp,
    ready: ($ready.status == "True"), changed: ($ready.lastTransitionTime // $meta.creationTimestamp),
    containers: container_entries, sandbox: first((.status.conditions[]? | select(.type == "PodReadyToStartContainers").lastTransitionTime), null),
    pending: (.status.phase == "Pending"), priority: ($spec.priority // 0), queued: ($spec.nodeName == null and .status.conditions == null),
    unschedulable: ($spec.nodeName == null and any(.status.conditions[]?; .reason == "Unschedulable")),
    probed: ([$spec.containers[] | .readinessProbe // .startupProbe // empty] != []), tokenSince: token_since,
    requests: [($spec.containers[], ($spec.initContainers[]? | select(.restartPolicy == "Always"))).resources.requests | values],
    podRequests: $spec.resources.requests, overhead: $spec.overhead,
    initRequests: [$spec.initContainers[]? | .resources.requests | values], sysctls: [$spec.securityContext.sysctls[]?.name],
    claims: [$spec.volumes[]?.persistentVolumeClaim.claimName | values], scratch: [$spec.volumes[]? | select(.ephemeral).name],
    neighbors: ($spec | neighbor_rules),
    wants: {selector: $spec.nodeSelector, terms: $spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms,
      tolerations: ($spec.tolerations // [])}}};

# Makes up to two entries for a bound PersistentVolume: `volume` if it has a node affinity, and `exclusive` if only one node can attach it.
# For a CSI volume, `attachment` is the name under which a Node lists the volume in `attached`. Not every CSI driver attaches its volumes.
def volume_entry: select(.status.phase == "Bound") | .metadata.name as $name | .spec | "\(.claimRef.namespace)/\(.claimRef.name)" as $claim
  | (.nodeAffinity.required | values | {volume: {$name, $claim, terms: .nodeSelectorTerms}}),
    (select(.accessModes == ["ReadWriteOnce"] and (.nfs or .hostPath | not))
      | {exclusive: {$claim, attachment: (.csi | if . then "kubernetes.io/csi/\(.driver)^\(.volumeHandle)" else . end)}});

# Makes the entry of an owner of pods, such as a Deployment. `firstOrdinal` is only set for a StatefulSet that creates its pods in order.
def owner_entry($kind): {owner: {key: "\(.metadata.namespace)/\($kind).apps/\(.metadata.name)", value: (.spec | {replicas, minReady: .minReadySeconds,
  node: .template.spec.nodeName, firstOrdinal: (if .podManagementPolicy == "OrderedReady" then .ordinals.start // 0 else null end)})}};

# Makes the entry of a PodDisruptionBudget. It is `managed` if it has an owner, such as an operator. `evictsUnready` says that the budget
# allows the eviction of pods that are not Ready.
def budget_entry: (.status.desiredHealthy // 0) as $desired | {budget: {namespace: .metadata.namespace, name: .metadata.name, selector: .spec.selector,
  managed: (.metadata.ownerReferences != null), allowed: .status.disruptionsAllowed, $desired, expected: .status.expectedPods,
  evictsUnready: (.spec.unhealthyPodEvictionPolicy == "AlwaysAllow" or ($desired > 0 and .status.currentHealthy >= $desired))}};

# Turns an array into an object that has, for each value of `key`, the list of the elements with that value.
def grouped(key): group_by(key) | map({key: (.[0] | key), value: .}) | from_entries;

# Makes $cluster from an array of all entries.
# - `onNode` has all pods by node, where a pod without a node is under "". `ofApplication` has the same pods by application.
# - Each pod gets the `volume` entries of its claims as `wants.volumes`.
# - `records` has the records of the Nodes' turns.
def indexed_cluster: ([.[].volume | values] | INDEX(.claim)) as $volumes
  | [.[].pod | values | if .claims == [] then . else .wants.volumes = [$volumes["\(.namespace)/\(.claims[])"] | values] end] as $pods
  | {nodes: ([.[].node | values] | INDEX(.name)), $volumes, exclusive: ([.[].exclusive | values] | INDEX(.claim)), records: [.[].node.turn | values],
    owners: ([.[].owner | values] | from_entries), budgets: ([.[].budget | values] | grouped(.namespace)),
    onNode: ($pods | grouped(.node // "")), ofApplication: ($pods | grouped(.application))};
