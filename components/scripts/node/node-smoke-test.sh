# The smoke test of a node after a change: its kubelet and containerd stay up and keep their pods, and a new pod works on it.
# A check that fails returns 1 and sets FAULT to the reason. It does not end the step, because its caller may have something to undo first.
#
# Callers run remember_pods before the change, and then check_restarted_kubelet and smoke_test_node. A node's "room" is the number of pods
# that it can have.
# Uses api/kube.sh (kube), api/leases.sh (own_lease, wait_for_own_lease), host/service-errors.sh (kubelet_error), lib/fault.sh (fault).
# Uses lib/lib.sh (LOG, as_number, note), lib/records.sh (among, pick).
# Uses node/node-test-pod.sh (NODE_PROBE, bad_conditions, becomes_ready, check_and_remove_new_pod, has_pod_network).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE), turns/turn-record.sh (read_turn).

# The kubelet and containerd must stay up for this long. That also gives the kubelet time to report a shortage of memory or disk: it looks
# every ten seconds, and reports up to ten seconds later.
STAYS_UP_SECONDS=25
# Callers pass this to check_restarted_kubelet, so that the test pod starts after so many seconds. By then a new kubelet has admitted its
# pods again and reported its room. The test pod runs during the rest of STAYS_UP_SECONDS.
TEST_POD_SECONDS=15
# remember_pods sets these two variables before the change.
PODS_BEFORE=''
WAS_FULL=no
# The node's pods, as has_kept_pods has last seen them.
PODS_NOW=''
# watch_services sets these two after the restart: each service's state, and the value of SECONDS.
declare -gA WATCHED_STATES=()
UP_SINCE=0

# remember_pods: notes the node's pods before a change, so that the smoke test does not blame the change for pods that had already failed.
remember_pods() {
  local room
  PODS_BEFORE=$(pods_on_this_node) || true
  if room=$(room_for_pods) && is_full "$PODS_BEFORE" "$room"; then WAS_FULL=yes; fi
}

# check_restarted_kubelet SECONDS [upgrade]: checks after a restart that the kubelet and containerd stay up for so long, that the kubelet
# reaches the API, and that it has kept its pods.
check_restarted_kubelet() {
  local lease patience=180
  watch_services
  # A kubelet that reaches the API renews its Lease.
  lease=$(own_lease)
  # `patience` is how many seconds to wait for the renewal. With `failover: fast`, Kubernetes soon evicts the pods of a silent node, and a
  # bad change must be rolled back before that. So the wait is short, except in an upgrade, or if the API does not answer.
  if [[ $lease != unknown && ${2:-} != upgrade ]] && kubelet_has_fast_failover; then patience=15; fi
  services_stay_up "$1" || return 1
  # The long wait allows for a new kubelet that restarts all containers, as 1.31 does. On a control plane node these include the API server.
  wait_for_own_lease "$patience" "$lease" || fault "the kubelet does not reach the API: $(kubelet_error)" || return 1
  has_kept_pods
}

# kubelet_has_fast_failover: succeeds if the kubelet's environment has a variable that `failover: fast` sets.
kubelet_has_fast_failover() {
  grep -qs ^HTTP2_PING_TIMEOUT_SECONDS= "$KUBELET_ARGUMENTS_FILE"
}

# has_kept_pods: fails if the kubelet has ended a pod that was running when remember_pods was called.
has_kept_pods() {
  local ran_before ended
  PODS_NOW=$(pods_on_this_node 2>>"$LOG") || fault "the API does not list the node's pods" || return 1
  ran_before=$(pick own-pod uid phase=Running <<<"$PODS_BEFORE")
  # This finds the first of those pods that has failed with a reason. A failed pod only has a reason if the kubelet has ended it. A pod that
  # has reached its own deadline does not count.
  ended=$(among own-pod uid "$ran_before" <<<"$PODS_NOW" |
    pick own-pod 'name reason' phase=Failed reason!= reason!=DeadlineExceeded | sed -n 1p)
  # In an emergency, the pods that the new kubelet rejects were not moved off the node beforehand, so their end is no fault.
  [[ -z $ended || $(read_turn "$HOST_NAME" 2>>"$LOG" | jq .emergency) == true ]] ||
    fault "the kubelet has ended a pod that ran before: $ended"
}

# smoke_test_node: checks that a node with other settings or programs can run a new pod. Call it after the check of the restarted kubelet.
smoke_test_node() {
  local new_pod_works=yes conditions
  has_no_pressure "$(bad_conditions_or_unknown)" || return 1
  check_room_and_new_pod || new_pod_works=no
  # These checks also run if the test pod has failed. If one of them fails too, that is the likely cause, so its FAULT replaces the pod's.
  services_stay_up "$STAYS_UP_SECONDS" && has_kept_pods || return 1
  conditions=$(bad_conditions_or_unknown)
  has_no_pressure "$conditions" && [[ $new_pod_works == yes ]] || return 1
  # There is only a line for Ready if the node is not Ready. Without a pod network, it cannot become Ready.
  if [[ $conditions == *Ready=* ]] && has_pod_network; then becomes_ready; fi
}

bad_conditions_or_unknown() {
  bad_conditions 2>>"$LOG" || echo unknown
}

# has_no_pressure BAD-CONDITIONS: succeeds unless the node is short of memory, disk or process ids.
has_no_pressure() {
  [[ $1 != unknown ]] || fault "not checked: the node's conditions, because the API does not answer" || return 1
  [[ $1 != *Pressure=True* ]] || fault "the node takes no new pods: $(grep Pressure <<<"$1")"
}

# check_room_and_new_pod: starts a test pod if the node has room. A full node only fails if the change has made it full.
check_room_and_new_pod() {
  local room
  # A full node gets no test pod, because the kubelet would end one of the user's pods to make room for a static pod.
  room=$(room_for_pods) || fault "not checked: the node's room for a test pod, because the API does not answer" || return 1
  if ! is_full "$PODS_NOW" "$room"; then
    check_and_remove_new_pod
  elif [[ $WAS_FULL == yes ]]; then
    note "no room for a test pod, as before the change: only the kubelet and containerd were verified"
  else
    fault "the node has no room for another pod (maxPods)"
  fi
}

# watch_services: notes the present state of the kubelet and containerd, with which services_stay_up compares them.
watch_services() {
  WATCHED_STATES=([containerd]=$(service_state_of containerd) [kubelet]=$(service_state_of kubelet))
  UP_SINCE=$SECONDS
}

# services_stay_up SECONDS: fails if a service ends within so many seconds after watch_services. It asks systemd, because a kubelet renews
# its lease and its Node stays Ready even while the kubelet exits a second after each start.
services_stay_up() {
  local service
  while :; do
    for service in containerd kubelet; do
      [[ $(service_state_of "$service") == "${WATCHED_STATES[$service]}" && ${WATCHED_STATES[$service]} == *ActiveState=active* ]] ||
        fault "$service does not stay up: $("${service}_error")" || return 1
    done
    ((SECONDS - UP_SINCE < $(as_number "$1"))) || return 0
    sleep 1
  done
}

# service_state_of SERVICE: prints a text that changes when the service ends or starts again.
service_state_of() {
  systemctl show --property=ActiveState,InvocationID "$1"
}

# pods_on_this_node: prints a line `PHASE NAMESPACE/NAME UID REASON` for each pod of this node. lib/records.sh calls this layout `own-pod`.
pods_on_this_node() {
  kube get pods -A --field-selector "spec.nodeName=$HOST_NAME" \
    -o 'jsonpath={range .items[*]}{.status.phase} {.metadata.namespace}/{.metadata.name} {.metadata.uid} {.status.reason}{"\n"}{end}'
}

room_for_pods() {
  kube get node "$HOST_NAME" -o 'jsonpath={.status.allocatable.pods}' 2>>"$LOG"
}

# is_full PODS ROOM: succeeds if the Running and Pending pods among these lines of pods_on_this_node fill the node's room. A test pod does
# not count.
is_full() {
  local room=$2 used
  used=$(grep -v "/$NODE_PROBE-" <<<"$1" | grep -cE '^(Running|Pending) ') || true
  # The API writes 1000 as 1k.
  ((used >= $(as_number "${room/k/000}")))
}
