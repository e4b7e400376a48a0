# Decides whether a pod is healthy enough to keep its application up while another node is out of service (a "turn"), and whether waiting
# for the pod helps (docs/develop/design.md#turns). The pods are those of survey.jq. These functions need $cluster and $rules of
# `ask_survey`. They tell a stable pod from a crashing one by the times and restart counts in its status. Watching each pod for a fixed time
# instead would slow every healthy rollout.

# The seconds since a time, which is a date or a number of seconds since 1970. The result is an absolute value, so that a date far in the
# future, from a wrong clock, does not count as recent.
def age: now - (if type == "string" then fromdate else . end) | fabs;

# These functions take a container. $sandbox is the time since which its pod has its present sandbox. seconds_until_crash gives the length
# of the last run if that ended in a crash, and otherwise nothing. A container that has ended with an earlier sandbox, as in a reboot, has
# not crashed. After a run of ten minutes (600 s), the kubelet forgets a container's crashes too.
def seconds_until_crash($sandbox): .lastRun | select(.reason != "Unknown" and .finishedAt > $sandbox)
  | (.finishedAt | fromdate) - (.startedAt // .finishedAt | fromdate) | select(. < 600);

# A container without a probe is Ready as soon as it runs, even if it exits a second later. So it only counts after a probation: 5 s, or
# after a crash twice its last run plus 10 s. The probation is at most a minute, because operators exit when an API server restarts.
def probation($sandbox): (seconds_until_crash($sandbox) | [2 * . + 10, 60] | min) // 5;
def is_on_probation($sandbox): .since == null or (.since | age) < probation($sandbox);

# These functions take a pod. A turn protects the pods that are Ready, but only relies on pods that serve: Ready, and past their probation.
def is_ready: .ready and (.ending | not);
def is_serving: .sandbox as $sandbox | ($cluster.owners[.application].minReady // 0) as $min_ready
  | is_ready and ($min_ready == 0 or (.changed | age) >= $min_ready) and (any(.containers[]; is_on_probation($sandbox)) | not);
# Whether a container has restarted at least so often, and is still on probation after a crash.
def has_just_crashed($restarts): .sandbox as $sandbox
  | any(.containers[]; .restarts >= $restarts and [seconds_until_crash($sandbox)] != [] and is_on_probation($sandbox));
def keeps_crashing: has_just_crashed(2);
def is_on_dead_node: .node != null and ($cluster.nodes[.node].ready | not);

# `ending` is the pod's deletionTimestamp, the end of its grace period. A pod is stuck if it is still there five minutes later.
def is_stuck_terminating: .ending and now - (.ending | fromdate) > 300;

# A pod is starting if it or its successor will probably serve soon: it is terminating and not stuck, it is Ready and on probation, or it
# has been unready for less than readySeconds. A pod on a dead node, or one that keeps crashing, is not starting.
def is_recent_change: age < ($rules.readySeconds // 600);
def is_starting: if is_on_dead_node then false
  elif .ending then is_stuck_terminating | not
  elif is_serving or keeps_crashing then false
  else .ready or (.changed | is_recent_change) end;
# A pod is sick if it is neither terminating, nor serving, nor starting.
def is_sick: (.ending or is_serving or is_starting) | not;
