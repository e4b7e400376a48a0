# The part of a node's smoke test that starts a new pod, and checks that it has a network, and that an API server reaches its kubelet. The
# node does that by itself, with a static pod, because a worker's credential may create no other pod. In names, "probe" and "new pod" both
# mean this test pod.
# Uses api/kube.sh (ADMIN_CONF, kube), api/leases.sh (node_ready), api/serving-requests.sh (pending_certificate_hint).
# Uses api/test-objects.sh (ADMISSION_REFUSES, LIMIT_RANGE_REFUSES, PROBE, probe_labels, probe_pod, refusal_in).
# Uses containerd/containerd-version.sh (CONTAINERD_TOML, toml_settings), containerd/containerd.sh (WANTED_CONTAINERD_TOML).
# Uses host/service-errors.sh (kubelet_error, recent_journal), lib/commands.sh (run_logged), lib/fault.sh (fault).
# Uses lib/files.sh (is_ours, write_if_changed), lib/lib.sh (LOG, not_checked, note), lib/ports.sh (is_silent).
# Uses lib/wait.sh (wait_for_output, wait_until).

NODE_PROBE=kubeadm-ha-probe
NODE_PROBE_FILE=/etc/kubernetes/manifests/$NODE_PROBE.yaml

check_and_remove_new_pod() {
  local network=true result=0
  has_pod_network || network=false
  check_new_pod "$network" || result=1
  rm -f "$NODE_PROBE_FILE"
  return "$result"
}

# start_new_pod RUN limits|defaults HAS-NETWORK: writes the test pod's manifest. RUN is a new id, which tells the pod from earlier ones.
# With `limits`, the pod has its own resource limits. With `defaults`, it leaves them to a LimitRange. If HAS-NETWORK is false, the pod uses
# the host's network. The label `app` is removed, because it marks the objects of the cluster's smoke test.
start_new_pod() {
  # The kubelet ignores a file whose name begins with a dot, and so never reads half of this one.
  write_if_changed "${NODE_PROBE_FILE%/*}/.$NODE_PROBE" 0600 "$(probe_pod "$(sandbox_image)" "$2" | jq --arg name "$NODE_PROBE" \
    --argjson labels "$(probe_labels "$1")" --argjson network "$3" '{apiVersion: "v1", kind: "Pod",
      spec: (. + {hostNetwork: ($network | not)}), metadata: {name: $name, namespace: "kube-system", labels: ($labels | del(.app))}}')"
  run_logged mv -f "${NODE_PROBE_FILE%/*}/.$NODE_PROBE" "$NODE_PROBE_FILE"
}

# check_new_pod true|false: starts the test pod, and checks that an API server gets its logs. With `true`, it also checks the pod's network.
check_new_pod() {
  local has_network=$1 run pod_address
  run=$(date +%s%N)
  start_new_pod "$run" limits "$has_network"
  pod_address=$(wait_for_output 120 "a new pod" new_pod_address_or_refusal "$run") || true
  # If a LimitRange refuses the pod's limits, a second pod leaves its resources to that LimitRange.
  if [[ -z $pod_address && $(mirror_refusal) =~ $LIMIT_RANGE_REFUSES ]]; then
    run=$(date +%s%N)
    start_new_pod "$run" defaults "$has_network"
    pod_address=$(wait_for_output 60 "a new pod" new_pod_address "$run") || true
  fi
  if [[ -z $pod_address ]]; then
    check_refused_pod_runs
    return
  fi
  if [[ $has_network == true ]]; then
    wait_until 30 "the new pod's network" answers_connection "$pod_address" ||
      fault "a new pod has no network: $pod_address does not answer" || return 1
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

# new_pod_address RUN: prints the test pod's address, and fails unless the API shows it running.
new_pod_address() {
  kube -n kube-system get pods -l "run=$1" --field-selector "spec.nodeName=$HOST_NAME,status.phase=Running" \
    -o 'jsonpath={.items[*].status.podIP}' | grep .
}

# new_pod_address_or_refusal RUN: also succeeds, without an address, if admission refuses the pod.
new_pod_address_or_refusal() {
  new_pod_address "$1" || mirror_refusal >&2
}

# mirror_refusal [PATTERN]: prints why admission refuses the mirror pod, which is the API's copy of the static test pod. It fails if the
# kubelet's journal has no such refusal. PATTERN says which errors count as refusals, by default those of ADMISSION_REFUSES.
mirror_refusal() {
  local line
  # The kubelet writes a long error over several lines, and only the first begins with a level and a date, as in E0104. awk joins the lines.
  line=$(recent_journal kubelet | awk '{ printf "%s%s", /^[IWEF][0-9][0-9][0-9][0-9] / ? "\n" : " ", $0 }' |
    grep -E "Failed creating a mirror pod.*$NODE_PROBE-" | tail -n 1) || return 1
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

# has_pod_network: succeeds if the node has a CNI configuration. A new cluster has none during the first control plane node's update, or
# until the user installs a pod network.
has_pod_network() {
  [[ $(ls /etc/cni/net.d 2>>"$LOG") =~ \.(conf|json) ]]
}

becomes_ready() {
  wait_until 60 "the node to be Ready" node_ready "$HOST_NAME" || fault "the node is not Ready: $(bad_conditions)"
}

# bad_conditions: prints the conditions of this node that keep pods from starting, a line each.
bad_conditions() {
  kube get node "$HOST_NAME" -o 'jsonpath={range .status.conditions[*]}{.type}={.status} ({.message}){"\n"}{end}' |
    sed -nE '/^(Ready=(False|Unknown)|(Memory|Disk|PID)Pressure=True)/p'
}
