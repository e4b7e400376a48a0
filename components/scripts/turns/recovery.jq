# Finds the applications that have not recovered yet after a node was out of service (its "turn", docs/develop/design.md#turns). The turn
# records how many Ready pods each application had, and its end waits until `behind` finds none with fewer.
# Needs selectors.jq, placement.jq, health.jq, budgets.jq, judgement.jq.

# Gives the counts that a turn records: {application's id: Ready pods in the whole cluster}, for each application with a Ready pod on the
# node $name. A DaemonSet always counts 1. An unfinished turn may have pods down now, so a higher count in its record ($earlier) wins.
def ready_counts($name): [$cluster.records[] | select(is_recent).ready | objects] as $earlier
  | ($cluster.nodes[$name].turn | recorded_counts) + ([$cluster.onNode[$name][]? | select(is_serving and is_recreated)
    | .application as $id | {($id): (if .role == "daemon" then 1
      else [([$cluster.ofApplication[$id][] | select(is_serving)] | length), ($earlier[][$id] | select(is_count))] | max end)}] | add);

# A pod is stuck if it cannot start after this node's turn, and waiting does not change that. There are three cases:
# - It is on another node that is dead, and no successor has been created for it.
# - It is on this node, which is being removed.
# - The scheduler cannot place it, and this node is still cordoned, or no node takes the pod.
def is_stuck($node): . as $pod | (is_ready | not) and (
  (.node != $node.name and is_on_dead_node and (is_replaced | not))
  or ($node.turn.kind == "remove" and .node == $node.name and (.ending | not))
  or (.unschedulable and ($node.cordoned or (any($cluster.nodes[]; . as $other | $pod | can_start_on($other)) | not))));

# Gives {id, ready, stuck, before} for each application that has fewer Ready pods than before the turn of the node $name. `before` is the
# number of pods to wait for: the recorded count, less the pods that were Ready then and are stuck now. A pod's `changed` is the time when
# its readiness last changed. For a DaemonSet, only its pod on this node counts, if it still has one.
def behind($name): $cluster.nodes[$name] as $node | $node.turn | recorded_counts | to_entries[]
  | select((.key | is_application_id and (may_interrupt | not)) and (.value | is_count))
  | .key as $id | ($id | contains("/DaemonSet.")) as $daemon
  | [$cluster.ofApplication[$id][]? | select((.ending | not) and (($daemon | not) or .node == $name))] as $pods
  | [$cluster.ofApplication[$id][]? | select(($daemon | not) and is_stuck($node))] as $stuck
  | {$id, ready: ($pods | map(select(is_serving)) | length), stuck: ($stuck | length), before: (if $daemon then [.value, ($pods | length)] | min
    else (.value | floor) - ($stuck | map(select((.changed | fromdate) >= ($node.turn.since // now))) | length) end)}
  | select(.ready < .before);
