# Answers the question of the step preview-turns. cli/shared/turns/preview.ts has the types: `TurnQuestion` and `TurnPreview`.
# Needs selectors.jq, placement.jq, health.jq, budgets.jq, judgement.jq.

# Takes a turn, and gives what it would do to each application. An obstacle that waiting may remove is shown as `waits`.
def previewed_applications: [judge(.)[] | select(.effect != "none")
  | {application, kind, effect: (if .effect == "blocks" and .mayClear then "waits" else .effect end), why, fix, pods, budgets}
  | del(.why, .fix | nulls)];

# Takes the question. A pod that started before $pods_before, if that is a time, may have an old key.
def preview($pods_before): (.leaving // []) as $leaving | (.lost // []) as $lost | {
  turns: [.turns[] | {nodes, kind, applications: (. + {podsBefore: $pods_before} | previewed_applications)}],
  volumes: [volumes_only_on($leaving + $lost)[] | {claim, volume, nodes, effect: (if is_written_off($lost) then "lost" else "blocks" end)}],
  unfinished: [$cluster.nodes[] | select(.turn) | {node: .name, by: .turn.by}]};
