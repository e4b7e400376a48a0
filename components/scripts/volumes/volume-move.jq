# Predicts what happens to pods when their local volumes move to another node, and on which nodes those pods could run. After a move the
# pods can only run on the target, so this checks more of the scheduler's rules than a drain does. A trial pod could ask the scheduler
# itself, but it would need the application's labels, and would then get the application's traffic.
#
# The step volume-claims calls the last three functions, with its REQUEST as $request.
# `$users` are the pods that use the volumes. `$cluster` (survey.jq) has `nodes` by name, `owners` by application, and all pods twice: in
# `onNode` by node, and in `ofApplication` by application. An application is the owner of some pods, such as a Deployment.
# These fields of a pod are used here:
# - `ending`: the pod is being deleted.
# - `role`: "task" for a pod that runs only once, such as a Job's.
# - `wants`: the pod's node selectors, tolerations and volumes. A volume's `terms` are its node affinity.
# - `neighbors`: the required anti-affinities (`avoids`), affinities (`joins`), topology spreads (`spreads`) and host ports (`ports`).
# Needs selectors.jq, placement.jq, health.jq, budgets.jq, judgement.jq, drain.jq.

# Gives the pods that use one of these claims, each named as `namespace/name`.
def pods_using($claims): [$cluster.onNode[][] | select(any("\(.namespace)/\(.claims[])"; IN($claims[])))];

# Takes pods that all go down together, and gives the names of the PodDisruptionBudgets that would refuse their eviction now. `budgets`
# gives a pod's budgets. So a budget is listed once for each of its pods, and refuses if that count exceeds the evictions that it allows.
def refusing_budgets: [.[] | select(.ending | not) | . as $pod | budgets | select(. as $budget | $pod | is_subject_to($budget))]
  | group_by(.name) | map(select(length > .[0].allowed)[0].name);

# Takes an application as `judge` (judgement.jq) describes it, and gives {why, fix} if a move must not stop the application, or else null.
# These are the reasons that apply to a move, but not to a drain. `mayClear` in the result says that waiting may help.
# - `is_node_bound`: the pod is a DaemonSet's, or a static pod.
# - `.effect == "ends"`: the pod would not come back. `judge` has already put the reason into `.why`.
# - `.holds`: the application has several replicas, but these pods are its only Ready ones.
def move_blocker($pods): ($pods | refusing_budgets) as $budgets
  | if $pods[0] | is_node_bound then {why: "its pod belongs to its node", fix: "remove the claim from that pod"}
    elif $pods[0].role == "task" then {why: "its pod would be ended before it has finished", fix: "wait until the pod has finished, or delete it"}
    elif .effect == "ends" then {why, fix: "see that the pod is created again, or delete it yourself"}
    elif any($pods[]; is_on_dead_node) then {why: "its node is not Ready, so its pods would not end", fix: "repair the node with `kubeadm-ha repair`"}
    elif .holds then {why: "all its Ready pods use these volumes"}
    elif $budgets != [] then {why: "the PodDisruptionBudget \($budgets | join(" and ")) does not allow the eviction",
      fix: "let an operator give the pod's role to another pod, or relax or delete the PodDisruptionBudget",
      mayClear: any($cluster.ofApplication[.id][]; is_starting)}
    else null end;

# Gives the effect of the move on each application of these pods, in the form that the step preview-turns prints. The effects are:
# - `blocks`: `judge` or move_blocker refuses the move.
# - `waits`: the same, but waiting may help.
# - `pauses`: the application has no Ready pod for a while.
# - `moves`: all other cases.
def judge_move($node; $users):
  def with_move_blocker: .id as $id | move_blocker($users | map(select(.application == $id))) as $blocker
    | if $blocker then . + $blocker + {effect: "blocks"} else . end;
  def move_effect: if .effect == "blocks" and .mayClear then "waits" elif .effect | IN("blocks", "pauses") then .effect else "moves" end;
  judge({kind: "volumes", nodes: [$node], evicts: [$users[].uid]})
  | map(if .effect == "blocks" then . else with_move_blocker end
    | {application, kind, why, fix, pods, budgets: [], effect: move_effect} | del(.why, .fix | nulls));

# The next two functions take one term of an affinity, anti-affinity or topology spread. term_selects says whether the term, which belongs
# to the pod $owner, selects $pod. Any namespaceSelector counts as selecting every namespace. shares_domain says whether $pod's node and
# $node are in one topology domain: both have the same value in the label that the term names as its topologyKey.
def term_selects($owner; $pod): (.namespaces // [$owner.namespace]) as $namespaces
  | (.namespaceSelector != null or ($pod.namespace | IN($namespaces[]))) and (.labelSelector | selects($pod.labels // {}));
def shares_domain($pod; $node): $node.labels[.topologyKey] as $domain | $domain != null and $cluster.nodes[$pod.node].labels[.topologyKey] == $domain;

# The next functions take a pod, and give a sentence for each reason why it could not run on $node beside the pods in $staying.
# An anti-affinity of either pod may forbid that two pods share a domain.
def anti_affinity_conflicts($node; $staying): . as $pod | $staying[] as $other
  | select(any($pod.neighbors.avoids[]?; term_selects($pod; $other) and shares_domain($other; $node))
    or any($other.neighbors.avoids[]?; term_selects($other; $pod) and shares_domain($other; $node)))
  | "an anti-affinity keeps \($pod.name) away from \($other.namespace)/\($other.name)";

# An affinity conflicts if it selects some pods, and none of them is in the node's domain.
def affinity_conflicts($node; $staying): . as $pod | .neighbors.joins[]?
  | [$staying[] as $other | select(term_selects($pod; $other)) | $other] as $selected
  | select($selected != [] and (any($selected[] as $other | shares_domain($other; $node); .) | not))
  | "an affinity keeps \($pod.name) with \($selected[0].namespace)/\($selected[0].name)";

# A spread conflicts if, with this pod, the node's domain would exceed the emptiest domain by more than maxSkew selected pods. Only domains
# with a node whose labels suit the pod are compared. count_near counts the selected pods in the domain of the node $place.
def spread_conflicts($node; $staying): . as $pod | .neighbors.spreads[]? | . as $term
  | [$staying[] as $other | select(term_selects($pod; $other)) | $other] as $selected
  | def count_near($place): [$selected[] as $other | $term | select(shares_domain($other; $place))] | length;
  def suits_pod: . as $place | .labels[$term.topologyKey] and [$pod | missing_labels($place)] == [];
  ([$cluster.nodes[] | select(suits_pod) | count_near(.)] | min // 0) as $fewest
  | select(count_near($node) + (if term_selects($pod; $pod) then 1 else 0 end) - $fewest > .maxSkew)
  | "a topology spread constraint keeps \($pod.name) away";

# Gives all the conflicts above, and one for each host port of the pod that another pod on the node already has.
def neighbor_conflicts($node; $staying):
  anti_affinity_conflicts($node; $staying), affinity_conflicts($node; $staying), spread_conflicts($node; $staying),
  (.neighbors.ports[]? | select(IN($staying[] | select(.node == $node.name).neighbors.ports[]?)) | "another pod has the host port \(.)");

# Takes pods, and gives the names of the resources that $node has too little of for them and for its staying pods. It checks "pods" (their
# number), and each resource that these pods request. `amount` turns a quantity such as 2Gi into a number. 1.000001 allows for rounding.
def scarce_resources($node; $staying): . as $pods | ("pods", ([.[] | .requests[], .initRequests[], (.podRequests | values) | keys[]] | unique[])) as $resource
  | select(([$pods[], ($staying[] | select(.node == $node.name)) | requested($resource)] | add) > ($node.allocatable[$resource] // 0 | amount) * 1.000001)
  | $resource;

# Takes a node, and gives the first reason why it could not run the pods in $users, or null. $staying are all other pods that have a node.
# Most sentences have no `if`: in jq, a string yields nothing if one of its `\(…)` yields nothing. So a sentence only appears
# if its reason applies.
def why_not_on($users): . as $node | [$cluster.onNode[][] | select(.node and (.ending | not) and (.uid | IN($users[].uid) | not))] as $staying
  | first((select(.ready | not) | "it is not Ready"),
    (select(.cordoned and ($users == [] or any($users[]; tolerates_cordon | not))) | "it is cordoned"),
    ($users[] | "it lacks \(missing_labels($node)) for \(.name)",
      "\(.name) does not tolerate its taint \(untolerated_taints($node) | select(.effect != "PreferNoSchedule").key)",
      "\(.name) also has the claim \(.wants.volumes[]? | select(.terms | matches($node) | not).claim), which it cannot use",
      "the template of \(.name) names the node \($cluster.owners[.application].node | values | select(. != $node.name))",
      neighbor_conflicts($node; $staying)),
    ($users | select(. != []) | map(select(.ending | not)) | "it has too little \(scarce_resources($node; $staying)) left for the pods' requests"),
    null);

# Gives what the move would do to each application, and for each node why the claims' pods could not run there.
def move_preview($request): pods_using($request.claims) as $users
  | {applications: judge_move($request.node; $users), obstacles: ($cluster.nodes | map_values(why_not_on($users)))};

# Gives a round of the eviction of the claims' pods. $which is "all", or "waiting" for those that are pending or on another node than the
# target.
def users_round($request; $which; $memory): pods_using($request.claims)
  | eviction_round($memory // map(select($which == "all" or (.node != null and (.pending or .node != $request.node))).uid));

# Gives a sentence on what is still missing after a move, or nothing if the pods are back. $request.node is the target of the move.
# $request.running and $request.ready say how many pods must run there, and how many of those must be Ready.
def what_lacks($request): pods_using($request.claims) as $users
  | [$users[] | select(.node == $request.node and (.ending or .pending | not))] as $running
  | select(($running | length) < $request.running or ($running | map(select(.ready)) | length) < $request.ready)
  | first(($users[] | select(is_ready | not) | "\(.namespace)/\(.name) \(
      if .ending then "has not ended" elif .node == null then "is not scheduled" elif .pending then "has not started" else "is not Ready" end)"),
    "no pod has been created");
