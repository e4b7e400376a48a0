# Decides in each round of a turn's drain which pods are evicted, and which are held back (move-pods.sh). Early in a drain, two kinds of
# pods get a head start:
# - Pods whose PodDisruptionBudget allows no eviction go before single replicas, because such a replica may be the operator that moves them.
#   The replicas must not wait forever: Longhorn's budget, for example, only allows an eviction when the pods that use its volumes are gone.
# - Pods of a higher priority go before an application's replicas, because they may preempt its replicas on other nodes.
# Needs selectors.jq, placement.jq, health.jq, budgets.jq, judgement.jq.

# These functions take the result of `judge`.
# The highest priority of the pods that this drain still sends to the scheduler. Such a pod may preempt the replicas that other evictions
# rely on.
def preempting_priority: [(.[].awaits[] | select(is_replaced | not)), ($cluster.onNode[""][]? | select(.queued)) | .priority] | max;

# The turn for the next round. It keeps the applications whose budgets allowed no eviction in the first round (`first`), and the pods of
# that round (`evicts`). Pods that appear later are not awaited, because a pod that tolerates the cordon may come back again and again.
def continued_turn($turn): $turn + {
  first: ($turn.first // map(select(.budgets != []).id)),
  evicts: (($turn.evicts // [.[].awaits[].uid]) + [.[].evict[]] | unique)};

def awaited_namespaces: map(select(.awaits != [] or .holds).id | split("/")[0]) | unique;

# Takes an application, and gives a line for each of its remaining pods. $after_budgets says that it must let the pods with a budget go
# first, and $preempting is the priority below which its Ready pods must wait, or null.
def pod_lines($after_budgets; $preempting): . as $application
  | .awaits + if .holds then .ready else [] end | unique_by(.uid)[] | "\(.namespace) \(.name) \(.uid)" as $pod
  | if .ending then "ending \($pod) has \(.grace) s to end"
    elif $after_budgets then "held \($pod) goes after the pods with a budget"
    elif $application.guarded and .ready and .priority < $preempting then "held \($pod) goes after the pods with a higher priority"
    elif .uid | IN($application.evict[]) then "evict \($pod)"
    else "held \($pod) may be the last Ready pod of \($application.application), until another one is Ready elsewhere" end;

# Gives what choose_pods prints: its memory, and the lines of the pods. $early is true during the head start.
def moving_round($turn; $early): judge($turn) | continued_turn($turn) as $next
  | def goes_first: .id | IN($next.first[]);
  ($early and any(.[]; .awaits != [] and goes_first)) as $budgets_first
  | (if $early then preempting_priority else null end) as $preempting
  | "\(awaited_namespaces | join(",")) \($next | tojson)",
    (.[] | pod_lines($budgets_first and .effect == "pauses" and (goes_first | not); $preempting));
