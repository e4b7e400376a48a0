# How the smoke test's checks run: how long they wait, which API server they ask, and how one check is made for many nodes.
# Uses api/kube.sh (kube), api/nodes.sh (nodes_down), lib/fault.sh (FAULT, fault), lib/lib.sh (as_number), lib/records.sh (except).
# Uses lib/wait.sh (wait_until).

# How many seconds each wait of a check may take. The limit allows for the election of a new leader, which takes up to 20 s, and for the
# pause before a crashed component starts again.
CHECK_SECONDS=120
# How long a restarted pod must stay up before it counts as working.
STEADY_SECONDS=10
# The address of the API server that the checks ask. If it is empty, they go through the load balancer.
TESTED_SERVER=''
# The lines for which all_pass still repeats its check.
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

# all_pass WHAT CHECK LINES: repeats all_pass_now until each line has passed once. WHAT names the wait in the log.
all_pass() {
  STILL_FAILING=$3
  wait_until $((CHECK_SECONDS / 2)) "$1" the_rest_passes "$2"
}

the_rest_passes() {
  all_pass_now "$1" "$STILL_FAILING" && return
  STILL_FAILING=$FAULT
  return 1
}

# all_pass_now CHECK LINES: succeeds if the function CHECK does for each line, 16 at a time. Otherwise FAULT has the lines that fail.
# A line has the arguments for CHECK, and begins with a node's name. Nodes that are down are left out.
all_pass_now() {
  local words failing count=0
  are_all_down "$2" && return
  failing=$({
    while read -ra words; do
      ((${#words[@]} > 0)) || continue
      { "$1" "${words[@]}" >&2 </dev/null || printf '%s\n' "${words[*]}"; } &
      ((++count % 16)) || wait
    done
    wait
  } <<<"$FAULT" | sort)
  [[ -z $failing ]] || fault "$failing"
}

# are_all_down LINES: succeeds if each line begins with the name of a node that is down. Otherwise FAULT has the other lines. The API is
# asked at most every five seconds, because Kubernetes needs most of a minute to notice such a node anyway.
are_all_down() {
  local others
  [[ -n $1 ]] || return 0
  if ((SECONDS >= DOWN_UNTIL)); then DOWN_NODES=$(nodes_down || true) DOWN_UNTIL=$((SECONDS + 5)); fi
  others=$(except host name "$DOWN_NODES" <<<"$1")
  [[ -z $others ]] || fault "$others"
}
