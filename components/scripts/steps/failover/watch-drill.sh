# shellcheck disable=SC2016 # These variables are jq's, or those of an inner shell.
# Measures what applications notice when `kubeadm-ha drill node` makes NODE fail on purpose. The step runs on a control plane node that
# stays up. Its clients keep trying the cluster's DNS, the ingress, and two test Services:
# - `pair` has the pod `stays` on this node, and the pod `dies` on NODE;
# - `single` has one pod, the "single replica", which begins on NODE and must be recreated elsewhere.
# ACTION is one of these:
# - `list` prints `NODE APPLICATION REPLICAS` for each application whose Ready pods are all on one node.
# - `begin` creates test pods on NODE and on this node, and starts clients that use them for at most LIMIT_SECONDS.
# - `report` waits until the single replica is back, and prints each attempt of the clients: `KIND BEGIN END ok|failed`, in milliseconds.
#   KIND is `dns`, `service` (for `pair`), `replica` (for `single`) or `ingress`.
# - `end` ends the clients, and deletes the test pods.
# INGRESS is the `host:port` of the ingress, and INGRESS_CONNECTIONS says how many clients keep a connection to it open.
# The clients are programs of the host. All but those of the ingress run in a test pod's network namespace, so they need no image.
# Uses api/kube.sh (kube), api/test-objects.sh (PROBE, probe_labels, probe_pod), lib/lib.sh (WITHOUT_LOCK, as_number, die).
# Uses lib/wait.sh (wait_until), node/node-test-pod.sh (pod_process), smoke-test/drill-objects.jq (JQ_DRILL_OBJECTS).
# Uses smoke-test/service-smoke-test.sh (dns_service), turns/survey.sh (ask_survey, survey).
: "${HOST_NAME:?}" "${ACTION:?}" "${NODE:=}" "${LIMIT_SECONDS:=}" "${DNS_ADDRESS:=}" "${DNS_DOMAIN:=}" "${INGRESS:=}" "${INGRESS_CONNECTIONS:=}"

export WITHOUT_LOCK=yes

# DRILL is the prefix of the test objects' names, and the key of a label that all of them have.
DRILL=kubeadm-ha-drill
# The clients write into this file, and end when it is gone.
ATTEMPTS=/run/kubeadm-ha/drill-attempts
# The value of SECONDS at which the clients have started.
WATCH_BEGIN=0

main() {
  case $ACTION in
    list) list_crowded_applications ;;
    begin) begin_watch ;;
    report) report_attempts ;;
    end) end_watch ;;
  esac
}

# list_crowded_applications: does the ACTION `list`. `survey` reads the cluster's pods, and `ask_survey` runs a jq filter on them. A pod has
# the role `replica` if a controller such as a Deployment keeps it running, and is `ending` if it is being deleted.
list_crowded_applications() {
  survey pods || die "the API does not list the pods" "see \`kubeadm-ha status\`"
  ask_survey '$cluster.ofApplication | to_entries[] | .key as $application
    | [.value[] | select(.role == "replica" and .ready and (.ending | not)).node] | select((unique | length) == 1)
    | "\(.[0]) \($application) \(length)"'
}

begin_watch() {
  local pid pair single dns i
  end_watch
  create_drill_objects
  wait_until 120 "the test pods" kube -n kube-system wait --for=condition=Ready --timeout=10s pods -l "$DRILL" ||
    die "the test pods do not start, so no fault was caused" "see whether $NODE and $HOST_NAME have room for small pods: \`kubectl describe node\`"
  pid=$(pod_process "$DRILL-stays")
  read -r pair single <<<"$(kube -n kube-system get services "$DRILL-pair" "$DRILL-single" -o 'jsonpath={.items[*].spec.clusterIP}')"
  dns=$(dns_service | jq -r .spec.clusterIP)
  # `pair` is tried four times, because each connection only reaches one of its two pods.
  wait_until 60 "the test pods' Services" all_connect "$pid" "$pair" "$pair" "$pair" "$pair" "$single" ||
    die "a test pod does not reach the other test pods, so no fault was caused" "see \`kubeadm-ha status --probe\`"
  : >"$ATTEMPTS"
  WATCH_BEGIN=$SECONDS
  start_client repeat_attempt dns nsenter --target "$pid" --net timeout 2 host -t A -W 5 "kubernetes.default.svc.$DNS_DOMAIN." "$dns"
  start_client repeat_attempt service all_connect "$pid" "$pair"
  start_client repeat_attempt replica all_connect "$pid" "$single"
  for ((i = 0; i < $(as_number "${INGRESS_CONNECTIONS:-0}"); i++)); do
    start_client use_open_connection
    # The pause keeps the connections in order. The load balancer gives each to the next node, so they spread over the nodes.
    sleep 0.05
  done
  # A client of the ingress only opens its connection after a second. The connections must be open before the fault begins.
  sleep 3
}

# create_drill_objects: creates the test pods and their Services. The pods run CoreDNS as a small server, because every node has its image.
# The pods tolerate only the taints that the two nodes have now. So they are evicted from a dead node as late as a user's pods are.
create_drill_objects() {
  local image taints objects said
  image=$(kube -n kube-system get deployment coredns --ignore-not-found -o 'jsonpath={.spec.template.spec.containers[0].image}')
  [[ -n $image ]] || die "the drill's test pods need the image of CoreDNS, which this cluster does not run; no fault was caused" "choose another fault"
  taints=$(kube get nodes "$NODE" "$HOST_NAME" -o json | jq -c '[.items[].spec.taints[]? | {key, operator: "Exists"}]')
  objects=$(probe_pod "$image" limits | jq --arg drill "$DRILL" --arg node "$NODE" --arg own "$HOST_NAME" --argjson taints "$taints" \
    --argjson labels "$(probe_labels)" "$JQ_DRILL_OBJECTS"' drill_server($drill; $taints) | drill_objects($drill; $labels; $node; $own)')
  said=$(kube -n kube-system create -f - <<<"$objects" 2>&1 >/dev/null) ||
    die "the test pods cannot be created, so no fault was caused: ${said:0:600}" \
      "if a policy refuses them, let it leave out what has the label app.kubernetes.io/name=$PROBE in kube-system"
}

# start_client COMMAND...: runs the command in the background. The client must outlive this step and its SSH session. So it drops the step's
# traps, ignores a hangup, and keeps none of the step's outputs open.
start_client() {
  (
    trap - ERR TERM INT
    trap '' HUP PIPE
    set +e
    "$@"
  ) &>/dev/null &
}

client_goes_on() {
  [[ -f $ATTEMPTS ]] && ((SECONDS - WATCH_BEGIN < $(as_number "$LIMIT_SECONDS")))
}

# record_attempt KIND BEGIN RESULT: adds a line to ATTEMPTS. BEGIN is a value of EPOCHREALTIME.
record_attempt() {
  # Without its dot and its last three digits, such a time is in milliseconds.
  local begin=${2/./} end=${EPOCHREALTIME/./}
  [[ ! -f $ATTEMPTS ]] || echo "$1 ${begin%???} ${end%???} $3" >>"$ATTEMPTS"
}

# repeat_attempt KIND COMMAND...: runs the command again and again, and records each result.
repeat_attempt() {
  local begin
  while client_goes_on; do
    begin=$EPOCHREALTIME
    if "${@:2}"; then record_attempt "$1" "$begin" ok; else record_attempt "$1" "$begin" failed; fi
    sleep 0.2
  done
}

# all_connect PID ADDRESS...: opens a connection to each Service from the network namespace of this process.
all_connect() {
  local address
  for address in "${@:2}"; do nsenter --target "$1" --net timeout 1 bash -c ': <>"/dev/tcp/$1/5353"' - "$address" || return 1; done
}

# use_open_connection: sends a request a second on one connection. Traefik answers it with 404. A request that still waits is recorded again
# each second, so the longest failed attempt shows for how long a connection has hung.
use_open_connection() {
  local begin line connection=''
  while client_goes_on; do
    sleep 1
    [[ -n $connection ]] || exec {connection}<>"/dev/tcp/${INGRESS/://}" || continue
    # `first` is only a placeholder, so that the loop below begins.
    begin=$EPOCHREALTIME line=first
    printf 'HEAD / HTTP/1.1\r\nHost: drill.invalid\r\n\r\n' >&"$connection"
    # The answer ends with an empty line, which is read as a lone carriage return. `read` exits with more than 128 after its timeout of
    # one second, and with less if the connection is closed. A closed connection is opened again in the next round.
    while [[ $line != $'\r' && -n $connection ]] && client_goes_on; do
      if IFS= read -r -t 1 -u "$connection" line; then
        continue
      elif (($? <= 128)); then
        exec {connection}>&-
        connection=''
      fi
      record_attempt ingress "$begin" failed
    done
    [[ $line != $'\r' ]] || record_attempt ingress "$begin" ok
  done
}

report_attempts() {
  wait_until "$LIMIT_SECONDS" "the single replica" replica_is_back || true
  cat "$ATTEMPTS"
}

# replica_is_back: succeeds if the single replica has been down (at least 5 failed attempts), and its last 12 attempts have succeeded.
replica_is_back() {
  sleep 1
  awk '$1 == "replica" { if ($4 == "ok") row++; else { row = 0; failures++ } } END { exit !(failures >= 5 && row >= 12) }' "$ATTEMPTS"
}

end_watch() {
  rm -f "$ATTEMPTS"
  kube -n kube-system delete replicasets,pods,services,configmaps -l "$DRILL" --force --grace-period=0 &>/dev/null ||
    die "the test pods cannot be deleted" "kubectl -n kube-system delete replicasets,pods,services,configmaps -l $DRILL"
}
