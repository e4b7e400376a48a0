# The smoke test of a node after a change: its kubelet and containerd stay up, a new pod starts on it and has a network, and an API server
# reaches its kubelet. The node runs the test by itself, with a static pod, because a worker's credential may create no other pod.
# A check that fails returns 1 and sets FAULT to the reason. It does not end the step, because its caller may have something to undo first.
#
# Callers run remember_pods before the change, and then check_restarted_kubelet and smoke_test_node. In names, "probe" and "new pod" both
# mean the test pod. A node's "room" is the number of pods that it can have. `kube` is kubectl.
# Uses api/kube.sh (ADMIN_CONF, kube), api/leases.sh (node_ready, own_lease, wait_for_own_lease).
# Uses api/serving-requests.sh (pending_certificate_hint).
# Uses api/test-objects.sh (ADMISSION_REFUSES, LIMIT_RANGE_REFUSES, PROBE, probe_labels, probe_pod, refusal_in).
# Uses containerd/containerd-version.sh (CONTAINERD_TOML, toml_settings), containerd/containerd.sh (WANTED_CONTAINERD_TOML).
# Uses host/service-errors.sh (kubelet_error), lib/commands.sh (run_logged), lib/fault.sh (fault), lib/files.sh (is_ours, write_if_changed).
# Uses lib/lib.sh (LOG, as_number, not_checked, note), lib/ports.sh (is_silent), lib/records.sh (among, pick), lib/wait.sh (wait_until).
# Uses os/debian.sh (KUBELET_ARGUMENTS_FILE), turns/turn-record.sh (read_turn).

NODE_PROBE=kubeadm-ha-probe
NODE_PROBE_FILE=/etc/kubernetes/manifests/$NODE_PROBE.yaml
# The kubelet and containerd must stay up for this long. That also gives the kubelet time to report a shortage of memory or disk: it looks
# every ten seconds, and reports up to ten seconds later.
STAYS_UP_SECONDS=25
# Callers pass this to check_restarted_kubelet, so that the test pod starts after so many seconds. By then a new kubelet has admitted its
# pods again and reported its room. The test pod runs during the rest of STAYS_UP_SECONDS.
TEST_POD_SECONDS=15
# Errors in the journal only count from the start of this step on. The time is in seconds since 1970.
printf -v WATCHED_SINCE '%(%s)T' -1
# remember_pods sets these two variables before the change.
PODS_BEFORE=''
WAS_FULL=no

# remember_pods: notes the node's pods before a change, so that the smoke test does not blame the change for pods that had already failed.
remember_pods() {
  local room
  PODS_BEFORE=$(pods_on_this_node) || true
  if room=$(room_for_pods) && is_full "$PODS_BEFORE" "$room"; then WAS_FULL=yes; fi
}

# check_restarted_kubelet SECONDS: checks after a restart that the kubelet and containerd stay up for so long, that the kubelet reaches the
# API, and that it has kept its pods.
check_restarted_kubelet() {
  local lease patience=180
  watch_services
  # A kubelet that reaches the API renews its Lease. own_lease prints the Lease as it is now, or `unknown` if the API does not answer.
  lease=$(own_lease)
  # `patience` is how many seconds to wait for the renewal. With `failover: fast`, Kubernetes soon evicts the pods of a silent node, and a
  # bad change must be rolled back before that. So the wait is short, except in an upgrade, or if the API does not answer.
  if [[ $lease != unknown && ${UPGRADE:-no} == no ]] && kubelet_has_fast_failover; then patience=15; fi
  services_stay_up "$1" || return 1
  # The long wait allows for a new kubelet that restarts all containers, as 1.31 does. On a control plane node these include the API server.
  wait_for_own_lease "$patience" "$lease" || fault "the kubelet does not reach the API: $(kubelet_error)" || return 1
  has_kept_pods
}

# kubelet_has_fast_failover: succeeds if the kubelet's environment has a variable that `failover: fast` sets.
kubelet_has_fast_failover() {
  grep -qs ^HTTP2_PING_TIMEOUT_SECONDS= "$KUBELET_ARGUMENTS_FILE"
}

# has_kept_pods: sets PODS_NOW, and fails if the kubelet has ended a pod that was running when remember_pods was called.
has_kept_pods() {
  local ran_before ended
  PODS_NOW=$(pods_on_this_node 2>>"$LOG") || fault "the API does not list the node's pods" || return 1
  # `pick` and `among` filter the lines of pods_on_this_node by their columns. This selects the UIDs of the pods that were running.
  ran_before=$(pick own-pod uid phase=Running <<<"$PODS_BEFORE")
  # This finds the first of those pods that has failed with a reason. A failed pod only has a reason if the kubelet has ended it. A pod that
  # has reached its own deadline does not count.
  ended=$(among own-pod uid "$ran_before" <<<"$PODS_NOW" |
    pick own-pod 'name reason' phase=Failed reason!= reason!=DeadlineExceeded | sed -n 1p)
  # In an emergency, the pods that the new kubelet rejects were not moved off the node beforehand, so their end is no fault. The Node's
  # annotation, which read_turn prints, says whether this is an emergency.
  [[ -z $ended || $(read_turn "$HOST_NAME" 2>>"$LOG") == *'"emergency":true'* ]] || fault "the kubelet has ended a pod that ran before: $ended"
}

# smoke_test_node: checks that a node with other settings or programs can run a new pod. Call it after the check of the restarted kubelet.
smoke_test_node() {
  local new_pod_works=yes
  has_no_pressure || return 1
  check_room_and_new_pod || new_pod_works=no
  # These checks also run if the test pod has failed. If one of them fails too, that is the likely cause, so its FAULT replaces the pod's.
  services_stay_up "$STAYS_UP_SECONDS" && has_kept_pods && has_no_pressure || return 1
  [[ $new_pod_works == yes ]] || return 1
  # NODE_CONDITIONS only has a line for Ready if the node is not Ready. Without a pod network, it cannot become Ready.
  if [[ $NODE_CONDITIONS == *Ready=* ]] && has_pod_network; then becomes_ready; fi
}

# has_no_pressure: succeeds unless the node is short of memory, disk or process ids. It sets NODE_CONDITIONS to the lines of bad_conditions.
has_no_pressure() {
  NODE_CONDITIONS=$(bad_conditions 2>>"$LOG") || fault "not checked: the node's conditions, because the API does not answer" || return 1
  [[ $NODE_CONDITIONS != *Pressure=True* ]] || fault "the node takes no new pods: $(grep Pressure <<<"$NODE_CONDITIONS")"
}

becomes_ready() {
  wait_until 60 "the node to be Ready" node_ready "$HOST_NAME" || fault "the node is not Ready: $(bad_conditions)"
}

# has_pod_network: succeeds if the node has a CNI configuration. A new cluster has none during the first control plane node's update, or
# until the user installs a pod network.
has_pod_network() {
  [[ $(ls /etc/cni/net.d 2>>"$LOG") =~ \.(conf|json) ]]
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
  declare -gA WATCHED_STATES=([containerd]=$(service_state_of containerd) [kubelet]=$(service_state_of kubelet))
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

check_and_remove_new_pod() {
  local network=true result=0
  has_pod_network || network=false
  check_new_pod "$network" || result=1
  rm -f "$NODE_PROBE_FILE"
  return "$result"
}

# start_new_pod limits|defaults HAS-NETWORK: writes the test pod's manifest, and sets NEW_POD_RUN to the pod's label `run`, a new id.
# With `limits`, the pod has its own resource limits. With `defaults`, it leaves them to a LimitRange. If HAS-NETWORK is false, the pod uses
# the host's network. probe_pod prints the pod's spec. The label `app` is removed, because it marks the objects of the cluster's smoke test.
start_new_pod() {
  NEW_POD_RUN=$(date +%s%N)
  # The kubelet ignores a file whose name begins with a dot, and so never reads half of this one.
  write_if_changed "${NODE_PROBE_FILE%/*}/.$NODE_PROBE" 0600 "$(probe_pod "$(sandbox_image)" "$1" | jq --arg name "$NODE_PROBE" \
    --argjson labels "$(probe_labels "$NEW_POD_RUN")" --argjson network "$2" '{apiVersion: "v1", kind: "Pod",
      spec: (. + {hostNetwork: ($network | not)}), metadata: {name: $name, namespace: "kube-system", labels: ($labels | del(.app))}}')"
  run_logged mv -f "${NODE_PROBE_FILE%/*}/.$NODE_PROBE" "$NODE_PROBE_FILE"
}

# check_new_pod true|false: starts the test pod, and checks that an API server gets its logs. With `true`, it also checks the pod's network.
check_new_pod() {
  local has_network=$1
  start_new_pod limits "$has_network"
  # This wait sets NEW_POD_ADDRESS, which stays empty unless the API shows a running test pod.
  wait_until 120 "a new pod" new_pod_runs_or_is_refused || true
  # If a LimitRange refuses the pod's limits, a second pod leaves its resources to that LimitRange.
  if [[ -z $NEW_POD_ADDRESS && $(mirror_refusal) =~ $LIMIT_RANGE_REFUSES ]]; then
    start_new_pod defaults "$has_network"
    wait_until 60 "a new pod" new_pod_runs || true
  fi
  if [[ -z $NEW_POD_ADDRESS ]]; then
    check_refused_pod_runs
    return
  fi
  if [[ $has_network == true ]]; then
    wait_until 30 "the new pod's network" answers_connection "$NEW_POD_ADDRESS" ||
      fault "a new pod has no network: $NEW_POD_ADDRESS does not answer" || return 1
    becomes_ready || return 1
  fi
  wait_until 60 "an API server to reach the kubelet" probe_logs ||
    fault "an API server does not reach the kubelet: $(probe_logs 2>&1 | tail -n 1 | cut -c 1-400)$(pending_certificate_hint "$HOST_NAME")"
}

# check_refused_pod_runs: handles a test pod that the API does not show. An admission policy or a broken webhook may keep the pod out of the
# API while the kubelet runs it. If so, and the pod has a process, this succeeds, with a warning about the checks that are impossible.
check_refused_pod_runs() {
  local refusal
  refusal=$(mirror_refusal "$ADMISSION_REFUSES|failed calling webhook") && wait_until 120 "a new pod" new_pod_has_process ||
    fault "a new pod does not start: $(kubelet_error "$NODE_PROBE")" || return 1
  note "not checked: a new pod's network, and whether an API server reaches the kubelet: $refusal"
  not_checked "a new pod's network, and whether an API server reaches the kubelet, because admission refuses the test pod: $refusal" \
    "let that policy leave out what has the label app.kubernetes.io/name=$PROBE in kube-system"
}

# new_pod_runs: succeeds if the test pod runs, and sets NEW_POD_ADDRESS. The label tells it from the pod of an earlier test.
new_pod_runs() {
  NEW_POD_ADDRESS=$(kube -n kube-system get pods -l "run=$NEW_POD_RUN" --field-selector "spec.nodeName=$HOST_NAME,status.phase=Running" \
    -o 'jsonpath={.items[*].status.podIP}') && [[ -n $NEW_POD_ADDRESS ]]
}

new_pod_runs_or_is_refused() {
  new_pod_runs || mirror_refusal
}

# mirror_refusal [PATTERN]: prints why admission refuses the mirror pod, which is the API's copy of the static test pod. It fails if the
# kubelet's journal has no such refusal. PATTERN says which errors count as refusals, by default those of ADMISSION_REFUSES.
mirror_refusal() {
  local line
  # The kubelet writes a long error over several lines, and only the first begins with a level and a date, as in E0104. awk joins the lines.
  line=$(journalctl -u kubelet --since "@$WATCHED_SINCE" -n 2000 -o cat --no-pager 2>>"$LOG" |
    awk '{ printf "%s%s", /^[IWEF][0-9][0-9][0-9][0-9] / ? "\n" : " ", $0 }' | grep -E "Failed creating a mirror pod.*$NODE_PROBE-" | tail -n 1) || return 1
  # The error is quoted in the kubelet's line, so its \n and \" are unescaped.
  line=${line//\\n/ }
  refusal_in "${line//\\\"/\"}" "${1:-}"
}

new_pod_has_process() {
  [[ -n $(pod_process "$NODE_PROBE-$HOST_NAME") ]]
}

# pod_process POD: prints the id of one of the pod's processes on this host, and fails if containerd does not answer.
pod_process() {
  local containers tasks
  [[ -n $1 ]] || return 0
  containers=$(ctr -n k8s.io containers ls -q "labels.\"io.kubernetes.pod.name\"==$1" 2>>"$LOG") || return 1
  tasks=$(ctr -n k8s.io tasks ls 2>>"$LOG") || return 1
  # awk first reads the pod's containers, and then prints the process id of the first one that has a running task.
  awk 'NR == FNR { own[$1]; next } $1 in own && $3 == "RUNNING" { print $2; exit }' <(echo "$containers") - <<<"$tasks"
}

# probe_logs: gets the test pod's logs, for which an API server must reach the kubelet. If that fails, a control plane node asks its own
# API server. The reason is a run that turns the kubelets' serving certificates off: the API servers that it has not updated yet still
# demand such a certificate from this kubelet.
probe_logs() {
  local logs=(-n kube-system logs "$NODE_PROBE-$HOST_NAME")
  kube "${logs[@]}" || { [[ -n ${ADMIN_CONF:-} ]] && kube "--server=https://$ADDRESS:6443" "${logs[@]}"; }
}

# answers_connection ADDRESS: succeeds if a connection is accepted or refused. A test pod listens on no port, so a refusal shows that
# packets get there and back.
answers_connection() {
  # Port 9 is that of the discard protocol.
  ! is_silent "$1" 9
}

# sandbox_image: prints containerd's pause image. The test pod uses it, because every node has it. The name is read from containerd's
# present configuration, which may be the previous one after a failed update. A node that is being adopted still has the user's
# configuration, which need not name the image. There the name is read from the configuration that waits for the node's update.
sandbox_image() {
  local file=$CONTAINERD_TOML
  if [[ -f $WANTED_CONTAINERD_TOML ]] && ! is_ours "$file"; then file=$WANTED_CONTAINERD_TOML; fi
  toml_settings <"$file" | sed -nE 's/^[^=]*\b(sandbox_image|pinned_images\.sandbox)="([^"]*)".*/\2/p'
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

# bad_conditions: prints the conditions of this node that keep pods from starting, a line each.
bad_conditions() {
  kube get node "$HOST_NAME" -o 'jsonpath={range .status.conditions[*]}{.type}={.status} ({.message}){"\n"}{end}' |
    sed -nE '/^(Ready=(False|Unknown)|(Memory|Disk|PID)Pressure=True)/p'
}
