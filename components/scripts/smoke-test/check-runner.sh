# How the smoke test's checks run: how long they wait, which API server they ask, and how one check is made for many nodes.
# Uses api/kube.sh (kube), api/nodes.sh (nodes_down), lib/fault.sh (fault), lib/lib.sh (as_number), lib/records.sh (except).
# Uses lib/wait.sh (wait_until).

# How many seconds each wait of a check may take. The limit allows for the election of a new leader, which takes up to 20 s, and for the
# pause before a crashed component starts again.
CHECK_SECONDS=120
# How long a restarted pod must stay up before it counts as working.
STEADY_SECONDS=10
# The address of the API server that the checks ask. If it is empty, they go through the load balancer.
TESTED_SERVER=''
# The lines that have not passed the check of all_pass or all_pass_now yet.
STILL_FAILING=''
# The nodes that are down, and the value of SECONDS until which that list is not read again.
DOWN_NODES='' DOWN_UNTIL=0

# with_shorter_waits SECONDS CHECK...: runs a check whose waits take at most this long.
with_shorter_waits() {
  local limit CHECK_SECONDS=$CHECK_SECONDS
  limit=$(as_number "$1")
  ((CHECK_SECONDS <= limit)) || CHECK_SECONDS=$limit
  "${@:2}"
}

# with_api_server ADDRESS CHECK...: runs a check through the API server at this address, and not through the load balancer.
with_api_server() {
  local TESTED_SERVER=$1
  "${@:2}"
}

# kube_at_tested_server ARGUMENTS...: runs kubectl against TESTED_SERVER, if that is set. Requests that are no part of a check, such as
# reading the nodes' states and cleaning up, use plain `kube` instead.
kube_at_tested_server() {
  kube ${TESTED_SERVER:+"--server=https://$TESTED_SERVER:6443"} "$@"
}

# await_steady_seconds BEGIN: waits until STEADY_SECONDS have passed since BEGIN, an earlier value of bash's SECONDS. The caller then checks
# that its restarted pods still run.
await_steady_seconds() {
  while ((SECONDS - $(as_number "$1") < STEADY_SECONDS)); do sleep 1; done
}

# all_pass_now CHECK LINES: succeeds if the function CHECK does for each line. Otherwise FAULT has the lines that fail.
# A line has the arguments for CHECK, and begins with a node's name. Nodes that are down are left out.
all_pass_now() {
  STILL_FAILING=$2
  the_rest_passes "$1"
}

# all_pass WHAT CHECK LINES: works like all_pass_now, but repeats the check until each line has passed once. WHAT names the wait in the log.
all_pass() {
  STILL_FAILING=$3
  wait_until $((CHECK_SECONDS / 2)) "$1" the_rest_passes "$2"
}

# the_rest_passes CHECK: drops the lines from STILL_FAILING that pass now, and succeeds if none is left.
the_rest_passes() {
  [[ -n $STILL_FAILING ]] || return 0
  refresh_down_nodes
  STILL_FAILING=$(drop_down_nodes <<<"$STILL_FAILING" | failing_lines "$1")
  [[ -z $STILL_FAILING ]] || fault "$STILL_FAILING"
}

# failing_lines CHECK < LINES: runs the function CHECK with the words of each line, 16 at a time, and prints the lines for which it fails.
failing_lines() {
  local check=$1 words count=0
  {
    while read -ra words; do
      ((${#words[@]} > 0)) || continue
      { "$check" "${words[@]}" >&2 </dev/null || printf '%s\n' "${words[*]}"; } &
      ((++count % 16)) || wait
    done
    wait
  } | sort
}

# are_all_down LINES: succeeds if each line begins with the name of a node that is down. Otherwise FAULT has the other lines.
are_all_down() {
  local others
  [[ -n $1 ]] || return 0
  refresh_down_nodes
  others=$(drop_down_nodes <<<"$1")
  [[ -z $others ]] || fault "$others"
}

# refresh_down_nodes: reads DOWN_NODES, but at most every five seconds, because Kubernetes needs most of a minute to notice such a node.
refresh_down_nodes() {
  if ((SECONDS >= DOWN_UNTIL)); then DOWN_NODES=$(nodes_down || true) DOWN_UNTIL=$((SECONDS + 5)); fi
}

# drop_down_nodes < LINES: prints the lines that do not begin with one of DOWN_NODES.
drop_down_nodes() {
  except host name "$DOWN_NODES"
}
