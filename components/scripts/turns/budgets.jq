# Predicts which evictions the PodDisruptionBudgets would refuse for ever, so that a node's drain is refused before it begins
# (judgement.jq). $cluster and the pods are those of survey.jq.
# Needs selectors.jq, placement.jq, health.jq.

# These functions take a pod. The API asks no budget for a Pending pod.
def budgets: . as $pod | $cluster.budgets[.namespace][]? | select(.selector | selects($pod.labels // {}));
def blocking_budgets: budgets | select(.allowed == 0).name;
# Whether the budget can refuse this pod's eviction. Pending pods are exempt, and with `evictsUnready` so are all pods that are not Ready.
def is_subject_to($budget): (.pending or ($budget.evictsUnready and (.ready | not))) | not;

# The next two functions take an application (`assess` in judgement.jq), and get the pods that the drain evicts. Each yields obstacles {why,
# fix}. The API evicts no pod that has several budgets. A budget is `managed` if it has an owner, such as an operator, that may change it.
def overlapping_budgets($pods): $pods[] | select(.pending | not) | [budgets] as $budgets
  | select(($budgets | length) > 1 and any($budgets[]; .managed | not))
  | {why: "\(.name) has the PodDisruptionBudgets \($budgets | map(.name) | join(" and ")), and Kubernetes evicts no pod that has several",
    fix: "give each pod only one PodDisruptionBudget"};

# Finds a budget that would never allow the evictions. A budget demands that `desired` of its `expected` pods are Ready, and permits
# `allowed` evictions now. Only a budget without an owner that selects all pods of a Deployment or StatefulSet is predicted, because an
# operator may react to the cordon: it may change its own budget, move its own pods, or give the selected label to another pod.
def exhausted_budgets($pods): .id as $id | .pinned as $pinned | ($cluster.owners[$id].replicas | values) as $replicas
  | ([$pods[] | budgets | select(.managed | not)] | unique_by(.name)[]) as $budget | select(any($pods[]; is_subject_to($budget)))
  # $needed is how many pods must be down at once. A pinned pod, which no other node takes, stays down during the whole drain.
  | ([1, ($pinned | map(select(.ready and (tolerates_cordon | not))) | length)] | max) as $needed
  | select($budget.allowed < $needed and all($cluster.ofApplication[$id][]; .labels as $labels | $budget.selector | selects($labels // {})))
  # $sick has the pods that are down and not starting, except those that the drain evicts despite the budget. They are counted here,
  # because the budget's status may lag.
  | [$cluster.ofApplication[$id][] | select(is_sick and (is_subject_to($budget) or (.uid | IN($pods[].uid) | not)))] as $sick
  # The budget is an obstacle if fewer than `desired` pods remain while the sick pods and $needed others are down.
  | ([$budget.expected, $replicas] | max) as $expected | select($expected - ($sick | length) - $needed < $budget.desired)
  | "the PodDisruptionBudget \($budget.name) needs \($budget.desired) of \($expected) pods Ready" as $needs
  | if $expected <= $budget.desired then {why: "\($needs), so it never allows an eviction", fix: "add a replica, or relax or delete the PodDisruptionBudget"}
    elif $sick != [] then {why: "\($needs), and \($sick[0].name) does not stay Ready", dependsOnTurns: true,
      fix: "repair the pods that do not stay Ready, or relax or delete their PodDisruptionBudget"}
    else {why: "\($needs), and no other node takes the \($needed) that must leave", dependsOnTurns: true,
      fix: "give the pods another node, or relax or delete their PodDisruptionBudget"} end;
