# Decides whether nodes can be taken out of service now, and which pods to evict first. Such a drain or kubelet restart is a "turn"
# (docs/develop/design.md#turns). The promise is that an application with several replicas always keeps a Ready pod. Begin reading at
# `judge`, near the end, which both a run and its preview call.
#
# `ask_survey` (survey.sh) provides two variables, and the functions of placement.jq, health.jq and budgets.jq:
#   $rules        the user's rules: `mayInterrupt` lists applications that may go down, and `emergency` allows that for all
#   $cluster      `nodes` by name, `owners` by application, the pods `onNode` and `ofApplication`, and the `records` of all turns
# An application is the pods of one owner, and has an id such as shop/Deployment.apps/web. These are some fields of a pod (survey.jq):
#   role          `static`, `daemon`, `bare` without an owner, `task` if it runs only once, or else `replica`
#   ending        the deletionTimestamp of a terminating pod
#   probed        a container has a readiness or startup probe
#   tokenSince    since when the pod has run with its token for the API
# A pod is "node-bound" if it is static or a DaemonSet's. It "serves" if it is Ready, and has stayed so for long enough to be relied on.
#
# A turn is an object with these fields:
#   nodes         the names of the nodes
#   kind          `restart` of the kubelet, `drain`, `remove` of the node, `pods` (restarts the pods whose tokens have an old key), or
#                 `volumes` (evicts only the pods of `evicts`); a record also has `leaving` before a removal, and `returned` after a turn
#   kubelet       for a restart: what the new KubeletConfiguration says about room and sysctls
#   podsBefore    for the kind `pods`: the time before which a pod has started with an old key
#   reboots       for a drain: the host may go down afterwards
#   dead          the kubelet does not run, so no pod can be moved
#   unplanned     for a drain: it is only assumed, to learn what would happen if a planned restart turned out to need a drain
#   evicts        once the drain has begun: the UIDs of the pods that the drain awaits
#   first         once the drain has begun: the applications whose budgets allowed no eviction then
#   unguarded     once the drain has begun: the applications that the drain need not keep Ready
# Needs selectors.jq, placement.jq, health.jq, budgets.jq.

# A turn's record is an annotation of the Node, and its field `since` is when the turn began. These functions take a turn or its record.
def is_drain: .kind == "drain" or .kind == "remove";
# An hour is the time limit of a turn's step.
def is_recent: (.since // 0 | age) < 3600;

# A record's `ready` has each application's number of Ready pods before the turn. After an interruption, the record stays until its command
# runs again, so these numbers are no longer trusted after a day.
def is_expired: (.since // now | age) > 86400;
def recorded_counts: if is_expired then {} else .ready // {} end;

# Whether this node has a turn now. A record may be left over, so it only counts for an hour, or for a day if the node is cordoned.
def is_in_turn: .turn and (.turn.kind | IN("returned", "leaving") | not)
  and (if .cordoned then .turn | is_expired | not else .turn | is_recent end);
# The "busy" nodes are those that have another turn at the same time. Below, $busy has them by name.
def busy_nodes($turn): [$cluster.nodes[] | select(is_in_turn and (.name | IN($turn.nodes[]) | not))];

# These functions take an application's id. The short name of shop/Deployment.apps/web is shop/web.
def short_name: split("/") | "\(.[0])/\(.[2])";
def may_interrupt: $rules.emergency or (short_name | IN($rules.mayInterrupt[]?));
# These functions validate the values in a turn's record, because a kubelet can write anything into its Node's annotations.
def is_application_id: test("^[a-z0-9][a-z0-9-]*/[A-Za-z%][\\w%.~!*'()-]*/[\\w%.~!*'()-]+\\z");
def is_count: type == "number" and . >= 0 and . < 1e6;

# These functions take a pod. A terminating pod of a Deployment "is replaced": its successor is created without waiting for its end.
def is_recreated: .role == "replica" or .role == "daemon";
def is_replaced: .ending and (.application | test("/(Deployment|ReplicaSet)[.]apps/"));
def has_old_token($turn): $turn.kind == "pods" and .tokenSince != null and .tokenSince < $turn.podsBefore;
# Whether the turn of a busy node takes this pod down. A drain takes all pods down, and a restart those in its record's list `disturbs`.
# For an unplanned drain, every other turn counts as a drain.
def is_disrupted_by_other_turn($turn; $busy): .uid as $uid | $busy[.node // ""].turn
  | . != null and ($turn.unplanned or is_drain or any(.disturbs[]?; . == $uid));

# Whether the turn evicts this pod. A drain evicts all pods that are not bound to the node, and a restart only those that the new kubelet
# would reject. The drain does not await a pod that was stuck in Terminating before. That pod blocks the turn, unless the user allows an
# interruption of its application (mayInterrupt).
def must_leave($turn):
  if $turn.evicts then .uid | IN($turn.evicts[])
  elif $turn.kind == "pods" then has_old_token($turn) and is_recreated
  elif is_node_bound or is_stuck_terminating then false
  else ($turn | is_drain) or .rejection != null end;

# Before 1.35, a kubelet that starts reports every pod with a probe as not Ready until the kubelet has probed the pod again.
def loses_readiness($turn; $node): .evicted or ($turn | is_drain) or ($turn.kind == "restart" and .probed and $node.minor < 35);

# The pods on the nodes of a turn. A static pod only counts if the restarted kubelet would have no room for it. Each pod gets these fields:
#   crowded    the resource that the pod would lack, if the restarted kubelet has less room for pods
#   rejection  why the restarted kubelet would end the pod, or null
#   evicted    the turn evicts the pod
#   disturbed  the pod is evicted, or is not Ready for a while
def pods_of($turn): [$cluster.nodes[$turn.nodes[]] | values | . as $node | $cluster.onNode[.name] // []
  | (if $turn.kind == "restart" and $turn.kubelet then crowded_out($node | shrunk_room($turn.kubelet)) else {} end) as $crowded
  | .[] | select(.role != "static" or $crowded[.uid])
  | . + {crowded: $crowded[.uid], rejection: (if $turn.kind == "restart" then rejection($node; $turn.kubelet; $crowded) else null end)}
  | . + {evicted: must_leave($turn)}
  | . + {disturbed: loses_readiness($turn; $node)}];

# The functions from here to `effect` take an application with the fields that `assess` gives it. Above all, `affected` has its pods that
# the turn affects, `ready` those of them that are Ready, and `leaving` those that have yet to be evicted.

# The number of replicas that the application should have. If its owner does not say, its pods are counted. An operator may create a
# successor only when a pod has gone, so a higher count in the record of a turn wins.
def replicas: .id as $id | $cluster.owners[$id].replicas
  // ([($cluster.ofApplication[$id] | length), ($cluster.records[] | recorded_counts[$id] | select(is_count))] | max);

# Whether this pod stays in the cluster: it is not terminating, and is neither on a node of this turn nor on a node that is being removed.
def stays_elsewhere($turn): (.ending or (.node | IN($turn.nodes[])) or ($cluster.nodes[.node // ""].turn.kind | IN("leaving", "remove"))) | not;
def is_replicated($turn):
  if .role == "daemon" then any($cluster.ofApplication[.id][]; stays_elsewhere($turn)) else .role == "replica" and replicas > 1 end;

# An application is guarded if the promise holds for it: it has several replicas, and the user has not waived the promise.
def is_guarded($turn): (.id | may_interrupt or IN($turn.unguarded[]?)) as $is_waived | .replicated and ($is_waived | not);

# A drain leaves a DaemonSet's pod running, so the pod is only lost in a reboot, a removal or an eviction. A pod with the priority
# 2000001000 (system-node-critical), such as kube-proxy or the pod network, only serves its own node, and does not count.
def loses_daemon($turn): ($turn.reboots or $turn.kind == "remove" or .leaving != []) and .affected[0].priority != 2000001000;

# An application is at risk if its last Ready pods are among the affected pods. To be safe, another pod must serve that no other turn
# disturbs.
def is_at_risk($turn; $busy): (.affected | map({(.uid): true}) | add) as $is_affected | .ready != [] and (.role != "daemon" or loses_daemon($turn))
  and all($cluster.ofApplication[.id][]; $is_affected[.uid] or (is_serving | not) or is_disrupted_by_other_turn($turn; $busy));

# A pinned pod must leave, but none of $targets, the nodes that may take pods, takes it now. A stranded pod is pinned, and no node will suit
# it after the turn, either.
def pinned_pods($targets): if .role == "replica" then .leaving | map(select(can_move_to($targets) | not)) else [] end;
def stranded_pods($turn; $targets): .pinned
  | map(. as $pod | select($turn.kind == "remove" or (any($cluster.nodes[.node], $targets[]; . as $node | $pod | suits($node)) | not)));

# Takes a pod, and yields its claims that only one node can attach (`exclusive`), and that another of $pods uses too. The pod cannot move
# while that other pod stays.
def shared_claims($pods): . as $pod | .claims[] | . as $claim | $cluster.exclusive["\($pod.namespace)/\($claim)"] | values
  | select((.attachment | . == null or IN($cluster.nodes[$pod.node].attached[])) and ($claim | IN($pods[] | select(.uid != $pod.uid).claims[])))
  | $claim;

# If all Ready pods of an application are on the turn's nodes, one of them moves first, while the others keep serving. That pod is the
# canary, which is null if none is needed or none can move. It is never the only pod that serves. Pods that do not serve yet are preferred,
# and then pods that must leave anyway.
def needs_canary($turn): .role == "replica" and .atRisk and .guarded and (.ready | length) > 1 and ($turn.dead | not);
def canary($turn; $targets): .ready as $ready
  | if needs_canary($turn) then ($ready | map(select(is_serving)) | length) as $serving
    | first(($ready | sort_by(is_serving, (.evicted | not))[]
      | select(($serving > 1 or (is_serving | not)) and can_move_to($targets) and [shared_claims($ready)] == [])), null)
  else null end;
def has_outage: .atRisk and .canary == null;

# The pods that the turn evicts. A pod on a dead node is lost already, so it holds up no repair.
def evictions($turn): if $turn.dead then [] else [.leaving[], .canary | values | select(is_on_dead_node | not)] end;

# The next functions yield obstacles, which are objects with these fields:
#   why       the reason, in words
#   fix       what helps, unless that is another Ready pod or the user's consent to an interruption
#   mayClear  waiting may remove the obstacle, because a pod is starting, or another node has a turn
#   ends      the evicted pods would not return

# A StatefulSet with the policy OrderedReady creates no pod while one with a lower ordinal is missing or not Ready.
# $last is the evicted pod with the highest ordinal. The obstacle is the first pod below it that is missing or does not serve.
def ordinal_obstacle($turn; $busy): .id as $id | ($cluster.owners[$id].firstOrdinal | values) as $first
  | (evictions($turn) | map(.name | capture("^(?<prefix>.*-)(?<ordinal>[0-9]+)$") | .ordinal |= tonumber) | max_by(.ordinal) | values) as $last
  | ($cluster.ofApplication[$id] | INDEX(.name)) as $pods
  | first("\($last.prefix)\(range($first; $last.ordinal))" | select($pods[.] | . == null or (is_serving | not)))
  | {why: "\($last.prefix)\($last.ordinal) would not be created again while \(.) is not Ready", ends: true,
    fix: "repair the StatefulSet's pod that is not Ready (kubectl describe pod)", mayClear: ($busy != {} or ($pods[.] | . != null and is_starting))};

# Says in words why a pod of the application on another node does not count, for the message below.
def unreliable_pod: (.ready | map(.uid)) as $own | $cluster.ofApplication[.id][] | select(.uid | IN($own[]) | not)
  | if keeps_crashing then "\(.name) keeps crashing" elif is_ready and (is_serving | not) then "\(.name) has not stayed Ready yet" else empty end;

# The obstacle that the application would lose its last Ready pod. Waiting may help if another node has a turn, or a pod elsewhere is
# starting. It may also help if an affected pod has just crashed: that pod may crash again, and then leaves nothing to protect.
def outage_obstacle($turn; $busy): select(.guarded and has_outage) | .ready as $ready | "all its Ready pods are on \($turn.nodes | join(", "))" as $all_here
  | {why: (if $turn.dead then "\($all_here), whose kubelet does not run, so they cannot be moved"
      elif ($ready | length) == 1 then "\($ready[0].name) is its last Ready pod\(first("; \(unreliable_pod)", ""))"
      else first("\($all_here), and they share the claim \($ready[] | shared_claims($ready)), which only one node can attach",
        "\($all_here), and no other node takes them (see cordons, taints, selectors and volumes)") end),
    mayClear: (.stranded == [] and ($turn.dead | not) and ($busy != {}
      or any($cluster.ofApplication[.id][]; if .uid | IN($ready[].uid) then has_just_crashed(1) else is_starting end)))};

# Why the turn would break the promise, or null. The user can waive these obstacles.
def obstacle($turn; $busy): first(
  (select(is_node_bound).affected[] | {why: "\(lack_of_room(.crowded | values)), and it cannot run elsewhere"}),
  (select(.guarded and $turn.kind != "remove").stranded[] | {why: "\(.name) would end and could start on no node: \(
    first(.rejection // empty, "\(.node) no longer has \(missing_labels($cluster.nodes[.node]))", "no node suits it any more"))"}),
  ordinal_obstacle($turn; $busy), outage_obstacle($turn; $busy), null);
# An obstacle is excused if the user allows the interruption, or if the stack has no other node for pods (`alone`) and the drain has yet to
# begin.
def is_excused($turn): .obstacle != null and ((.id | may_interrupt) or ($rules.alone and $turn.unguarded == null));

# Why the drain would never end, or null. This is not checked in an emergency, on a dead node, or once the drain has begun (`unguarded`).
def drain_obstacle($turn; $busy): if $rules.emergency or $turn.dead or $turn.unguarded then null else evictions($turn) as $pods | first(
  (select(($turn | is_drain) and (is_node_bound or (.id | may_interrupt) | not)).affected[] | select(is_stuck_terminating and (is_on_dead_node | not))
    | {why: "\(.name) has been Terminating since \(.ending)",
      fix: "see why the pod does not end (kubectl describe pod), or remove its finalizers and delete it with --force"}),
  overlapping_budgets($pods), (exhausted_budgets($pods) | .mayClear = (.dependsOnTurns and $busy != {})), null) end;

# The obstacle that stops the turn, or null. An obstacle that waiting does not remove comes first.
def blocker($turn; $busy): [(select(.excused | not).obstacle), drain_obstacle($turn; $busy) | values] | first((.[] | select(.mayClear | not)), .[0]);

# Makes an application from those of its pods that a turn affects. $targets are the nodes that may take pods. Each field may use the fields
# above it. `affected` has these pods, `ready` those that are Ready, and `leaving` those that have yet to be evicted. The function that
# computes each other field explains it.
def assess($turn; $busy; $targets):
  {id: .[0].application, role: .[0].role, affected: ., ready: map(select(is_ready)), leaving: map(select(.evicted and (.ending | not)))}
  | . + {replicated: is_replicated($turn), atRisk: is_at_risk($turn; $busy), pinned: pinned_pods($targets)}
  | . + {guarded: is_guarded($turn), stranded: stranded_pods($turn; $targets)}
  | . + {canary: canary($turn; $targets)}
  | . + {obstacle: obstacle($turn; $busy)}
  | . + {excused: is_excused($turn)}
  | . + {blocker: blocker($turn; $busy)};

# While the application depends on the affected pods, the drain holds them back. It only evicts the canary, and only if no other pod is
# starting. A new pod that keeps crashing counts as starting: it may be the last canary's successor, and the next one would crash too.
def holds_pods: .atRisk and .guarded and (.excused | not);
def awaits_successor: .canary.uid as $canary
  | any($cluster.ofApplication[.id][]; .uid != $canary and (is_starting or (keeps_crashing and (.created | is_recent_change))));
def to_evict: if holds_pods | not then .leaving elif .canary and (awaits_successor | not) then [.canary] else [] end;

# Builds the effect `pauses` (see below). $why_single is the reason to give for an application without several replicas.
def pause($why_single): {effect: "pauses", why: (.obstacle.why // if .replicated then "you allow that" else $why_single end)};
# What the turn does to the application. The first case that fits counts:
# - blocks: the turn cannot begin.
# - ends: pods go, and do not come back.
# - stays: a pod with an old key is left running.
# - restarts: pods are created again, and may stay on the node.
# - pauses: the application has no Ready pod for a while.
# - returns: pods wait until the node takes them again.
# - moves: pods go to other nodes.
# - none: the application needs no mention.
def effect($turn; $stays_schedulable):
  if .blocker then {effect: "blocks"} + (.blocker | {why, fix, mayClear})
  elif .obstacle.ends then {effect: "ends", why: .obstacle.why}
  elif $turn.kind == "pods" and .leaving == [] and any(.affected[]; .ending | not) then {effect: "stays", why: "nothing would start it again where it has stopped"}
  elif is_node_bound and .leaving != [] then {effect: "restarts"}
  elif is_node_bound then if .atRisk and $turn.reboots then pause("it runs on no other node") else {effect: "none"} end
  elif .leaving == [] and ((.atRisk and .replicated) | not) then {effect: "none"}
  elif .role == "bare" then {effect: "ends", why: "the pod has no owner that would create it again"}
  elif .role == "task" then {effect: "ends", why: "the pod is ended before it has finished"}
  elif .stranded != [] then {effect: "ends", why: "no node is left that suits \(.stranded | map(.name) | join(", "))"}
  elif has_outage then pause("it has a single replica")
  elif .pinned != [] then {effect: "returns"}
  else {effect: (if $stays_schedulable then "restarts" else "moves" end)} end;

# Lists what becomes of each application that a turn affects. Besides its `effect`, an application says which pods to `evict` now, which
# pods the drain `awaits`, and whether it `holds` pods back. In a turn of the kind `pods`, the node needs no cordon ($stays_schedulable),
# unless a PodDisruptionBudget blocks an eviction.
def judge($turn): pods_of($turn) as $pods | (busy_nodes($turn) | INDEX(.name)) as $busy
  | ($turn.kind == "pods" and [$pods[] | select(.evicted) | blocking_budgets] == []) as $stays_schedulable
  | [$cluster.nodes[] | select($stays_schedulable or (.name | IN($turn.nodes[]) | not))] as $targets
  | $pods | map(select(.disturbed or has_old_token($turn) or .crowded)) | group_by(.application)
  | map(assess($turn; $busy; $targets) | effect($turn; $stays_schedulable) + {
    id, application: (.id | short_name), kind: (.id | split("/")[1] | split(".")[0]), pods: (.affected | map(.name)), ready, guarded, excused,
    budgets: ([.leaving[] | blocking_budgets] | unique), cordons: ($stays_schedulable | not),
    holds: holds_pods, evict: (to_evict | map(.uid)), awaits: (.affected | map(select(.evicted)))});

# The bound volumes that lie on these nodes, and on no other node. `terms` is a volume's node affinity. Ephemeral volumes ($scratch) are
# left out, because they only live as long as their pod. A node that has no Node object any more is matched by its host name.
def volumes_only_on($names): [$names[] | $cluster.nodes[.] // {name: ., labels: {"kubernetes.io/hostname": .}}] as $leaving
  | [$cluster.nodes[] | select(.name | IN($names[]) | not)] as $staying
  | [$cluster.onNode[$names[]][]? | "\(.namespace)/\(.name)-\(.scratch[])"] as $scratch
  | [$cluster.volumes[] | .terms as $terms | [$leaving[] | select(. as $node | $terms | matches($node)).name] as $nodes
    | select($nodes != [] and (any($staying[]; . as $node | $terms | matches($node)) | not) and (.claim | IN($scratch[]) | not))
    | {claim, volume: .name, $nodes, givenUp: (.claim | IN($rules.mayLoseVolumes[]?))}];

# Such a volume holds up no removal if the user has given the volume up, or if all its nodes are lost already.
def is_written_off($lost): .givenUp or .nodes - $lost == [];
