# Waits until the workloads of an add-on with `wait`, or a chart's hooks, are ready or have ended. No message quotes a log, an event or a
# status, because these may have secrets. OBJECTS are JSON, one a line. WHAT names the add-on, as in "the add-on cert-manager".
# Uses addons/ingress.sh (crashing_traefik, refuse_crashing_traefik), addons/manifests.jq (JQ_MANIFESTS).
# Uses addons/pod-security.sh (require_admitted_pods), addons/workloads.jq (JQ_WORKLOADS), api/kube.sh (kube), api/nodes.sh (nodes_down).
# Uses lib/commands.sh (RUN_AGAIN), lib/fault.sh (fault), lib/lib.sh (die), lib/wait.sh (wait_until).

# What the present wait has read last: a line `STATE KIND/NAMESPACE/NAME` for each workload that exists (workloads.jq has the states).
WORKLOAD_STATES=''
# `POD NODE`, if the present wait has ended because a pod of Traefik, the built-in ingress controller, keeps crashing.
CRASHING=''

# wait_for_workloads WHAT OBJECTS SECONDS: ends the step unless the workloads get ready in time. A Job that is gone counts as ended.
wait_for_workloads() {
  local what=$1 seconds=$3 workloads down failed fix="correct that, or raise the add-on's timeoutSeconds"
  # The built-in add-ons have no setting timeoutSeconds.
  if is_built_in_addon "$what"; then fix="correct that"; fi
  workloads=$(jq -c 'select("\(.apiVersion) \(.kind)" | IN("apps/v1 Deployment", "apps/v1 StatefulSet", "apps/v1 DaemonSet", "batch/v1 Job",
    "v1 Pod", "apiregistration.k8s.io/v1 APIService"))' <<<"$2")
  [[ -n $workloads ]] || return 0
  # A workload whose pods Pod Security refuses would never get ready.
  require_admitted_pods "$workloads"
  down=$(nodes_down | wc -l)
  WORKLOAD_STATES='' CRASHING=''
  wait_until "$seconds" "the workloads of $what" pause_unless have_settled "$workloads" "$down" "$what" ||
    die "$what is not ready after $seconds s: $(titles_in_state waiting)" \
      "\`kubectl describe\` and \`kubectl logs\` show why; $fix, then $RUN_AGAIN"
  [[ -z $CRASHING ]] || refuse_crashing_traefik "$CRASHING"
  failed=$(titles_in_state failed)
  [[ -z $failed ]] ||
    die "$what is not ready, because this has failed: $failed" "\`kubectl logs\` shows why; correct that, delete what has failed, then $RUN_AGAIN"
}

# wait_for_hook OBJECT SECONDS: waits for the end of a Job or a Pod, and succeeds if that has. Otherwise FAULT says what has happened.
wait_for_hook() {
  WORKLOAD_STATES=''
  wait_until "$2" "a hook" pause_unless has_ended "$1" || fault "has not ended after $2 s" || return 1
  any_in_state ended || fault "has failed"
}

# has_ended OBJECT: succeeds if the hook has ended, has failed or is gone. The state `ready` means that it still runs, or is suspended.
has_ended() {
  # The number of nodes that are down only matters for a DaemonSet.
  read_states "$1" 0 && ! any_in_state waiting && ! any_in_state ready
}

is_built_in_addon() {
  [[ $1 == "the add-on kubeadm-ha."* ]]
}

is_ingress_addon() {
  [[ $1 == "the add-on kubeadm-ha.ingress" ]]
}

# pause_unless COMMAND...: succeeds if the command does, and otherwise fails after a second. It makes wait_until ask the API less often.
pause_unless() {
  "$@" && return
  sleep 1
  return 1
}

# have_settled OBJECTS NODES-DOWN WHAT: succeeds when there is no reason to wait any longer. That is so in three cases:
# a workload has failed, no workload is waiting, or a pod of the ingress add-on keeps crashing.
have_settled() {
  if read_states "$1" "$2"; then
    if any_in_state failed || ! any_in_state waiting; then return 0; fi
  fi
  is_ingress_addon "$3" && CRASHING=$(crashing_traefik)
}

any_in_state() {
  grep -q "^$1 " <<<"$WORKLOAD_STATES"
}

# titles_in_state STATE: prints KIND/NAMESPACE/NAME of the workloads that are in this state, in one line.
titles_in_state() {
  [[ -n $WORKLOAD_STATES ]] || printf 'the API does not list its workloads'
  sed -n "s/^$1 //p" <<<"$WORKLOAD_STATES" | paste -sd , | sed 's/,/, /g'
}

# read_states OBJECTS NODES-DOWN: sets WORKLOAD_STATES. NODES-DOWN is the number of nodes that are down.
read_states() {
  local names found
  names=$(jq -c "$JQ_MANIFESTS"' object_stub' <<<"$1") || return 1
  found=$(kube get --ignore-not-found -o json -f - <<<"$names" | jq -r --argjson down "$2" "$JQ_WORKLOADS"' .items[]? // .
    | select(.kind != "List") | "\(workload_state($down)) \([.kind, .metadata.namespace, .metadata.name | values] | join("/"))"') || return 1
  WORKLOAD_STATES=$found
}
