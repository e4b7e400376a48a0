# What a turn does to the applications on its nodes, as functions for jq (docs/develop/design.md#turns). The run and its preview both use them.
# They work on $cluster and $rules of `ask_survey`. A turn is an object with these fields:
#   nodes, kind   see turn-record.sh
#   kubelet       for a restart: what the new KubeletConfiguration says about room and sysctls
#   podsBefore    for the kind `pods`: the time before which a pod has started with an old key
#   dead          the kubelet does not run, so no pod can be moved
#   unplanned     a drain that the node may find it needs, as may the other nodes that have a turn now
#   evicts        once the drain has begun: the UIDs of the pods that it awaits
#   first         once the drain has begun: the applications whose budgets allowed no eviction then
#   unguarded     once the drain has begun: the applications that it need not keep Ready

# shellcheck disable=SC2016 # These variables are jq's.
JUDGEMENT='
  def short_name: split("/") | "\(.[0])/\(.[2])";
  def may_interrupt: $rules.emergency or (short_name | IN($rules.mayInterrupt[]?));
  def is_whole: . == "drain" or . == "remove";
  def is_recent: now - ((.since | numbers) // 0) < 3600;
  def is_count: type == "number" and . >= 0 and . < 1e6;
  def is_serving: .ready and (.ending | not);
  def is_on_dead_node: .node != null and ($cluster.nodes[.node].ready | not);
  def is_starting: (is_on_dead_node | not) and (.ending or ((.ready | not) and now - (.changed | fromdate) < ($rules.readySeconds // 600)));
  def blocking_budgets: . as $pod | $cluster.budgets[.namespace][]? | select(.selector | selects($pod.labels // {})).name;

  # The pods on the nodes of a turn. `evicted` ones must leave, and `disturbed` ones stop being Ready. Before 1.35, a kubelet that starts
  # reports every pod with a probe as not Ready until it has probed the pod again.
  def pods_of($turn): [$cluster.nodes[$turn.nodes[]] | values | . as $node | $cluster.onNode[.name] // []
    | (if $turn.kind == "restart" and $turn.kubelet then crowded_out($node | shrunk_room($turn.kubelet)) else {} end) as $crowded
    | .[] | select(.role != "static" or $crowded[.uid])
    | (if $turn.kind == "restart" then rejection($node; $turn.kubelet; $crowded) else null end) as $rejection
    | ($turn.kind == "pods" and .tokenSince != null and .tokenSince < $turn.podsBefore) as $old
    | (if $turn.evicts then .uid | IN($turn.evicts[])
      elif $turn.kind == "pods" then $old and (.role == "replica" or .role == "daemon")
      else .role != "daemon" and .role != "static" and (($turn.kind | is_whole) or $rejection != null) end) as $evicted
    | . + {$rejection, $old, $evicted, crowded: ($crowded[.uid] != null),
      disturbed: ($evicted or ($turn.kind | is_whole) or ($turn.kind == "restart" and .probed and $node.minor < 35))}];

  # The other nodes that are disturbed now. A turn without a cordon is over after an hour, because its step is.
  def busy_nodes($turn): [$cluster.nodes[] | select(.turn and (.turn.kind | IN("returned", "leaving") | not) and (.name | IN($turn.nodes[]) | not)
    and (.cordoned or (.turn | is_recent)))];

  # An operator may create the successor of a pod only when that pod has gone, so the turns that have begun say how many there were.
  def replicas_of($id): $cluster.replicas[$id] // ([($cluster.ofApplication[$id] | length), ($cluster.records[].ready[$id] | select(is_count))] | max);

  # What becomes of each application of which a turn disturbs a pod.
  def judge($turn): pods_of($turn) as $pods | (busy_nodes($turn) | INDEX(.name)) as $busy
    | ($turn.kind == "pods" and ([$pods[] | select(.evicted) | blocking_budgets] == [])) as $stays_open
    | [$cluster.nodes[] | select($stays_open or (.name | IN($turn.nodes[]) | not))] as $targets
    | [$pods | map(select(.disturbed or .old or .crowded)) | group_by(.application)[] | . as $here | .[0].application as $id | .[0].role as $role
      | (map({(.uid): true}) | add) as $is_here | map(select(is_serving)) as $serving | map(select(.evicted and (.ending | not))) as $leaving
      | [$cluster.ofApplication[$id][] | select($is_here[.uid] | not)] as $others
      | def is_doomed: .uid as $uid | $busy[.node // ""].turn | . != null and ($turn.unplanned or (.kind | is_whole) or any(.disturbs[]?; . == $uid));
      def can_move: . as $pod | any(candidates($targets); . as $node | $pod | can_start_on($node));
      ($role == "replica" and replicas_of($id) > 1) as $replicated
      | ($role != "daemon" and $serving != [] and (any($others[]; is_serving and (is_doomed | not)) | not)) as $last
      | ($replicated and (($id | may_interrupt) or ($id | IN($turn.unguarded[]?)) | not)) as $guarded
      | [$leaving[] | select($role == "replica" and (can_move | not))] as $tied
      | [$tied[] | . as $pod | select($turn.kind == "remove" or (any($cluster.nodes[.node], $targets[]; . as $node | $pod | suits($node)) | not))] as $homeless
      | (if $last and $guarded and ($serving | length) > 1 and ($turn.dead | not) then first(($serving | sort_by(.evicted | not)[] | select(can_move)), null)
        else null end) as $scout
      | ($last and any($cluster.ofApplication[$id][]; is_starting)) as $starting
      | (if $role == "daemon" or $role == "static" then first(($here[] | select(.crowded) | "\(.rejection), and it cannot run elsewhere"), null)
        elif $guarded and $homeless != [] and $turn.kind != "remove" then $homeless[0] | "\(.name) would end and could start on no node: \(
          first(.rejection // empty, "\(.node) no longer has \(lacks($cluster.nodes[.node]))", "no node suits it any more"))"
        elif $guarded and $last and $scout == null then
          if $turn.dead then "all its Ready pods are on \($turn.nodes | join(", ")), whose kubelet does not run, so they cannot be moved"
          elif ($serving | length) == 1 then "\($serving[0].name) is its last Ready pod"
          else "all its Ready pods are on \($turn.nodes | join(", ")), and no other node takes them (see cordons, taints, selectors and volumes)" end
        else null end) as $obstacle
      | ($obstacle != null and (($id | may_interrupt) or ($rules.alone and $turn.unguarded == null))) as $excused
      | ($last and $guarded and ($excused | not)) as $holds
      | {$id, application: ($id | short_name), kind: ($id | split("/")[1] | split(".")[0]), pods: map(.name),
        budgets: ([$leaving[] | blocking_budgets] | unique), cordons: ($stays_open | not),
        # While the application depends on these pods, only one is evicted, and only if no other one is on its way.
        evict: (if $holds then [$scout | select(. and ($starting | not)).uid] else $leaving | map(.uid) end),
        awaits: map(select(.evicted)), $holds, $excused, $serving,
        mayClear: ($last and $homeless == [] and ($turn.dead | not) and ($starting or $busy != {}))}
      + if $obstacle and ($excused | not) then {effect: "blocks", why: $obstacle}
        elif $turn.kind == "pods" and $leaving == [] and any($here[]; .ending | not) then {effect: "stays", why: "nothing would start it again where it has stopped"}
        elif $role == "daemon" or $role == "static" then {effect: (if $leaving == [] then "none" else "restarts" end)}
        elif $leaving == [] and (($last and $replicated) | not) then {effect: "none"}
        elif $role == "bare" then {effect: "ends", why: "the pod has no owner that would create it again"}
        elif $role == "task" then {effect: "ends", why: "the pod is ended before it has finished"}
        elif $homeless != [] then {effect: "ends", why: "no node is left that suits \($homeless | map(.name) | join(", "))"}
        elif $last and $scout == null then {effect: "pauses", why: ($obstacle // if $replicated then "you allow that" else "it has a single replica" end)}
        elif $tied != [] then {effect: "returns"}
        else {effect: (if $stays_open then "restarts" else "moves" end)} end];

  # How many Ready pods each application has that has one on this node. A turn that has not ended knows what there was before it.
  def ready_counts($name): [$cluster.records[] | select(is_recent).ready | objects] as $earlier
    | ($cluster.nodes[$name].turn.ready // {}) + ([$cluster.onNode[$name][]? | select(is_serving and (.role == "replica" or .role == "daemon"))
      | .application as $id | {($id): (if .role == "daemon" then 1
        else [([$cluster.ofApplication[$id][] | select(is_serving)] | length), ($earlier[][$id] | select(is_count))] | max end)}] | add);

  # The applications of a turn that have fewer Ready pods than before. `stuck` pods cannot start, and waiting does not change that.
  # Those that became stuck in this turn were among the Ready ones.
  def behind($name): $cluster.nodes[$name] as $node | $node.turn.ready // {} | to_entries[]
    | select((.key | test("^[a-z0-9][a-z0-9-]*/[A-Za-z][A-Za-z0-9.-]*/[a-z0-9][a-z0-9.-]*\\z")) and (.key | may_interrupt | not) and (.value | is_count))
    | .key as $id | ($id | contains("/DaemonSet.")) as $daemon
    | [$cluster.ofApplication[$id][]? | select((.ending | not) and (($daemon | not) or .node == $name))] as $pods
    | [$cluster.ofApplication[$id][]? | select(($daemon | not) and (is_serving | not)) | . as $pod
      | select((.node != $name and is_on_dead_node) or ($node.turn.kind == "remove" and .node == $name and (.ending | not))
        or (.unschedulable and ($node.cordoned or (any($cluster.nodes[]; . as $other | $pod | can_start_on($other)) | not))))] as $stuck
    | {$id, ready: ($pods | map(select(.ready)) | length), stuck: ($stuck | length), before: (if $daemon then [.value, ($pods | length)] | min
      else (.value | floor) - ($stuck | map(select((.changed | fromdate) >= ($node.turn.since // now))) | length) end)}
    | select(.ready < .before);

  # The bound volumes that one of these nodes has, and no other node. A volume that only lives as long as its pod is no loss.
  def volumes_only_on($names): [$names[] | $cluster.nodes[.] // {name: ., labels: {"kubernetes.io/hostname": .}}] as $leaving
    | [$cluster.nodes[] | select(.name | IN($names[]) | not)] as $staying
    | [$cluster.onNode[$names[]][]? | "\(.namespace)/\(.name)-\(.scratch[])"] as $scratch
    | [$cluster.volumes[] | .terms as $terms | [$leaving[] | select(. as $node | $terms | matches($node)).name] as $nodes
      | select($nodes != [] and (any($staying[]; . as $node | $terms | matches($node)) | not) and (.claim | IN($scratch[]) | not))
      | {claim, volume: .name, $nodes, givenUp: (.claim | IN($rules.mayLoseVolumes[]?))}];'
