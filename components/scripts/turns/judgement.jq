# What a turn does to the applications on its nodes (docs/develop/design.md#turns). The run and its preview both use these functions.
# They need placement.jq, and $cluster and $rules of `ask_survey`. A turn is an object with these fields:
#   nodes, kind   see turn-record.sh
#   kubelet       for a restart: what the new KubeletConfiguration says about room and sysctls
#   podsBefore    for the kind `pods`: the time before which a pod has started with an old key
#   dead          the kubelet does not run, so no pod can be moved
#   unplanned     a drain that the node may find it needs, as may the other nodes that have a turn now
#   evicts        once the drain has begun: the UIDs of the pods that the drain awaits
#   first         once the drain has begun: the applications whose budgets allowed no eviction then
#   unguarded     once the drain has begun: the applications that the drain need not keep Ready

# These functions take a turn or its record. A turn without a cordon is over after an hour, because its step is.
def is_drain: .kind == "drain" or .kind == "remove";
def is_recent: now - ((.since | numbers) // 0) < 3600;

# The other nodes that are disturbed now.
def is_in_turn: .turn and (.turn.kind | IN("returned", "leaving") | not) and (.cordoned or (.turn | is_recent));
def busy_nodes($turn): [$cluster.nodes[] | select(is_in_turn and (.name | IN($turn.nodes[]) | not))];

# These functions take an application's id, or a number from a record. A kubelet can write anything into its Node's record.
def short_name: split("/") | "\(.[0])/\(.[2])";
def may_interrupt: $rules.emergency or (short_name | IN($rules.mayInterrupt[]?));
def is_application_id: test("^[a-z0-9][a-z0-9-]*/[A-Za-z][A-Za-z0-9.-]*/[a-z0-9][a-z0-9.-]*\\z");
def is_count: type == "number" and . >= 0 and . < 1e6;

# These functions take a pod.
def is_serving: .ready and (.ending | not);
def is_recreated: .role == "replica" or .role == "daemon";
def is_on_dead_node: .node != null and ($cluster.nodes[.node].ready | not);
def is_starting: (is_on_dead_node | not) and (.ending or ((.ready | not) and now - (.changed | fromdate) < ($rules.readySeconds // 600)));
def has_old_token($turn): $turn.kind == "pods" and .tokenSince != null and .tokenSince < $turn.podsBefore;
def blocking_budgets: . as $pod | $cluster.budgets[.namespace][]? | select(.selector | selects($pod.labels // {})).name;
def is_disrupted_by_other_turn($turn; $busy): .uid as $uid | $busy[.node // ""].turn
  | . != null and ($turn.unplanned or is_drain or any(.disturbs[]?; . == $uid));

def must_leave($turn):
  if $turn.evicts then .uid | IN($turn.evicts[])
  elif $turn.kind == "pods" then has_old_token($turn) and is_recreated
  else (is_node_bound | not) and (($turn | is_drain) or .rejection != null) end;

# Before 1.35, a kubelet that starts reports every pod with a probe as not Ready until the kubelet has probed the pod again.
def loses_readiness($turn; $node): .evicted or ($turn | is_drain) or ($turn.kind == "restart" and .probed and $node.minor < 35);

# The pods on the nodes of a turn, with what the turn does to each. A static pod only counts if the node would have no room for the pod.
def pods_of($turn): [$cluster.nodes[$turn.nodes[]] | values | . as $node | $cluster.onNode[.name] // []
  | (if $turn.kind == "restart" and $turn.kubelet then crowded_out($node | shrunk_room($turn.kubelet)) else {} end) as $crowded
  | .[] | select(.role != "static" or $crowded[.uid])
  | . + {crowded: ($crowded[.uid] != null), rejection: (if $turn.kind == "restart" then rejection($node; $turn.kubelet; $crowded) else null end)}
  | . + {evicted: must_leave($turn)}
  | . + {disturbed: loses_readiness($turn; $node)}];

# The functions from here to `effect` take an application: see `assess` for its fields.
# An operator may create the successor of a pod only when that pod has gone, so the turns that have begun say how many there were.
def replicas: .id as $id | $cluster.replicas[$id] // ([($cluster.ofApplication[$id] | length), ($cluster.records[].ready[$id] | select(is_count))] | max);
def is_replicated: .role == "replica" and replicas > 1;

# The promise that a pod stays Ready holds for an application with several replicas, unless the user has waived the promise.
def is_guarded($turn): .replicated and (.id | (may_interrupt or IN($turn.unguarded[]?)) | not);

# Are the application's last Ready pods among the affected pods? A pod that another turn disturbs does not count as Ready.
def is_at_risk($turn; $busy): (.affected | map({(.uid): true}) | add) as $is_affected | .role != "daemon" and .serving != []
  and all($cluster.ofApplication[.id][] | select(is_serving); $is_affected[.uid] or is_disrupted_by_other_turn($turn; $busy));

# A pinned pod must leave, and no other node takes the pod now. A stranded pod is pinned, and no node will suit it after the turn, either.
def pinned_pods($targets): if .role == "replica" then .leaving | map(select(can_move_to($targets) | not)) else [] end;
def stranded_pods($turn; $targets): .pinned
  | map(. as $pod | select($turn.kind == "remove" or (any($cluster.nodes[.node], $targets[]; . as $node | $pod | suits($node)) | not)));

# The pod that moves first, while the other Ready pods on these nodes keep serving, or null.
def canary($turn; $targets): if .atRisk and .guarded and (.serving | length) > 1 and ($turn.dead | not)
  then first((.serving | sort_by(.evicted | not)[] | select(can_move_to($targets))), null) else null end;
def has_outage: .atRisk and .canary == null;

# Why the turn would break the promise, in words, or null.
def obstacle($turn):
  if is_node_bound then first((.affected[] | select(.crowded) | "\(.rejection), and it cannot run elsewhere"), null)
  elif .guarded and .stranded != [] and $turn.kind != "remove" then .stranded[0] | "\(.name) would end and could start on no node: \(
    first(.rejection // empty, "\(.node) no longer has \(missing_labels($cluster.nodes[.node]))", "no node suits it any more"))"
  elif (.guarded and has_outage) | not then null
  elif $turn.dead then "all its Ready pods are on \($turn.nodes | join(", ")), whose kubelet does not run, so they cannot be moved"
  elif (.serving | length) == 1 then "\(.serving[0].name) is its last Ready pod"
  else "all its Ready pods are on \($turn.nodes | join(", ")), and no other node takes them (see cordons, taints, selectors and volumes)" end;
def is_excused($turn): .obstacle != null and ((.id | may_interrupt) or ($rules.alone and $turn.unguarded == null));

# Makes an application of its pods that a turn affects. Each field may use those above it. $targets are the nodes that may take pods.
def assess($turn; $busy; $targets):
  {id: .[0].application, role: .[0].role, affected: ., serving: map(select(is_serving)), leaving: map(select(.evicted and (.ending | not)))}
  | . + {replicated: is_replicated, atRisk: is_at_risk($turn; $busy), pinned: pinned_pods($targets)}
  | . + {guarded: is_guarded($turn), stranded: stranded_pods($turn; $targets)}
  | . + {canary: canary($turn; $targets)}
  | . + {obstacle: obstacle($turn)}
  | . + {excused: is_excused($turn)};

# While the application depends on the affected pods, the drain holds them: only the canary is evicted, and only if no pod is on its way.
def holds_pods: .atRisk and .guarded and (.excused | not);
def has_starting_pod: any($cluster.ofApplication[.id][]; is_starting);
def to_evict: if holds_pods | not then .leaving elif .canary and (has_starting_pod | not) then [.canary] else [] end;

# Waiting may remove an obstacle while a pod is starting, or while another node has a turn.
def may_clear($turn; $busy): .atRisk and .stranded == [] and ($turn.dead | not) and (has_starting_pod or $busy != {});

def effect($turn; $stays_schedulable):
  if .obstacle and (.excused | not) then {effect: "blocks", why: .obstacle}
  elif $turn.kind == "pods" and .leaving == [] and any(.affected[]; .ending | not) then {effect: "stays", why: "nothing would start it again where it has stopped"}
  elif is_node_bound then {effect: (if .leaving == [] then "none" else "restarts" end)}
  elif .leaving == [] and ((.atRisk and .replicated) | not) then {effect: "none"}
  elif .role == "bare" then {effect: "ends", why: "the pod has no owner that would create it again"}
  elif .role == "task" then {effect: "ends", why: "the pod is ended before it has finished"}
  elif .stranded != [] then {effect: "ends", why: "no node is left that suits \(.stranded | map(.name) | join(", "))"}
  elif has_outage then {effect: "pauses", why: (.obstacle // if .replicated then "you allow that" else "it has a single replica" end)}
  elif .pinned != [] then {effect: "returns"}
  else {effect: (if $stays_schedulable then "restarts" else "moves" end)} end;

# What becomes of each application that a turn affects. Pods with an old key restart without a cordon, unless a budget holds any of them.
def judge($turn): pods_of($turn) as $pods | (busy_nodes($turn) | INDEX(.name)) as $busy
  | ($turn.kind == "pods" and [$pods[] | select(.evicted) | blocking_budgets] == []) as $stays_schedulable
  | [$cluster.nodes[] | select($stays_schedulable or (.name | IN($turn.nodes[]) | not))] as $targets
  | $pods | map(select(.disturbed or has_old_token($turn) or .crowded)) | group_by(.application)
  | map(assess($turn; $busy; $targets) | effect($turn; $stays_schedulable) + {
    id, application: (.id | short_name), kind: (.id | split("/")[1] | split(".")[0]), pods: (.affected | map(.name)), serving, excused,
    budgets: ([.leaving[] | blocking_budgets] | unique), cordons: ($stays_schedulable | not), mayClear: may_clear($turn; $busy),
    holds: holds_pods, evict: (to_evict | map(.uid)), awaits: (.affected | map(select(.evicted)))});

# For each application with a Ready pod on this node, how many Ready pods it has. A turn that has not ended knows what there was before.
def ready_counts($name): [$cluster.records[] | select(is_recent).ready | objects] as $earlier
  | ($cluster.nodes[$name].turn.ready // {}) + ([$cluster.onNode[$name][]? | select(is_serving and is_recreated)
    | .application as $id | {($id): (if .role == "daemon" then 1
      else [([$cluster.ofApplication[$id][] | select(is_serving)] | length), ($earlier[][$id] | select(is_count))] | max end)}] | add);

# After the turn of a node, a stuck pod cannot start, and waiting does not change that.
def is_stuck($node): . as $pod | (is_serving | not) and (
  (.node != $node.name and is_on_dead_node)
  or ($node.turn.kind == "remove" and .node == $node.name and (.ending | not))
  or (.unschedulable and ($node.cordoned or (any($cluster.nodes[]; . as $other | $pod | can_start_on($other)) | not))));

# The applications of a node's turn that have fewer Ready pods than before. The pods that became stuck in this turn were Ready before.
def behind($name): $cluster.nodes[$name] as $node | $node.turn.ready // {} | to_entries[]
  | select((.key | is_application_id and (may_interrupt | not)) and (.value | is_count))
  | .key as $id | ($id | contains("/DaemonSet.")) as $daemon
  | [$cluster.ofApplication[$id][]? | select((.ending | not) and (($daemon | not) or .node == $name))] as $pods
  | [$cluster.ofApplication[$id][]? | select(($daemon | not) and is_stuck($node))] as $stuck
  | {$id, ready: ($pods | map(select(.ready)) | length), stuck: ($stuck | length), before: (if $daemon then [.value, ($pods | length)] | min
    else (.value | floor) - ($stuck | map(select((.changed | fromdate) >= ($node.turn.since // now))) | length) end)}
  | select(.ready < .before);

# The bound volumes that any of these nodes has, and no other node. A volume that only lives as long as its pod is no loss.
def volumes_only_on($names): [$names[] | $cluster.nodes[.] // {name: ., labels: {"kubernetes.io/hostname": .}}] as $leaving
  | [$cluster.nodes[] | select(.name | IN($names[]) | not)] as $staying
  | [$cluster.onNode[$names[]][]? | "\(.namespace)/\(.name)-\(.scratch[])"] as $scratch
  | [$cluster.volumes[] | .terms as $terms | [$leaving[] | select(. as $node | $terms | matches($node)).name] as $nodes
    | select($nodes != [] and (any($staying[]; . as $node | $terms | matches($node)) | not) and (.claim | IN($scratch[]) | not))
    | {claim, volume: .name, $nodes, givenUp: (.claim | IN($rules.mayLoseVolumes[]?))}];

# Such a volume holds up no removal if the user has given the volume up, or if all its nodes are lost already.
def is_written_off($lost): .givenUp or .nodes - $lost == [];
