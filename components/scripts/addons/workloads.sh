# Waits until the workloads of an add-on with `wait`, or a chart's hooks, are ready or have ended. No message quotes a log, an event or a
# status, because these may have secrets. OBJECTS are JSON, one a line. WHAT names the add-on, as in "the add-on cert-manager".
# Uses addons/ingress.sh (crashing_traefik, refuse_crashing_traefik), addons/pod-security.sh (require_admitted_pods), api/kube.sh (kube).
# Uses api/nodes.sh (nodes_down), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die), lib/wait.sh (wait_until).

# wait_for_workloads WHAT OBJECTS SECONDS: ends the step unless the workloads get ready in time. A Job that is gone counts as ended.
wait_for_workloads() {
  local what=$1 seconds=$3 workloads down failed STATES='' CRASHING='' fix="correct that, or raise the add-on's timeoutSeconds"
  # The built-in add-ons have no setting timeoutSeconds.
  if is_built_in_addon "$what"; then fix="correct that"; fi
  workloads=$(jq -c 'select("\(.apiVersion) \(.kind)" | IN("apps/v1 Deployment", "apps/v1 StatefulSet", "apps/v1 DaemonSet", "batch/v1 Job",
    "v1 Pod", "apiregistration.k8s.io/v1 APIService"))' <<<"$2")
  [[ -n $workloads ]] || return 0
  # A workload whose pods Pod Security refuses would never get ready.
  require_admitted_pods "$workloads"
  down=$(nodes_down | wc -l)
  # have_settled sets STATES and CRASHING.
  wait_until "$seconds" "the workloads of $what" pause_unless have_settled "$workloads" "$down" "$what" ||
    die "$what is not ready after $seconds s: $(titles_in_state waiting)" \
      "\`kubectl describe\` and \`kubectl logs\` show why; $fix, then $RUN_AGAIN"
  # CRASHING names a pod of Traefik, the built-in ingress controller, that keeps crashing.
  [[ -z $CRASHING ]] || refuse_crashing_traefik "$CRASHING"
  failed=$(titles_in_state failed)
  [[ -z $failed ]] ||
    die "$what is not ready, because this has failed: $failed" "\`kubectl logs\` shows why; correct that, delete what has failed, then $RUN_AGAIN"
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

# have_settled OBJECTS NODES-DOWN WHAT: sets STATES, and succeeds when there is no reason to wait any longer. That is so in three cases:
# a workload has failed, no workload is waiting, or a pod of the ingress add-on keeps crashing. In the last case, CRASHING names the pod.
have_settled() {
  if read_states "$1" "$2"; then
    if any_in_state failed || ! any_in_state waiting; then return 0; fi
  fi
  is_ingress_addon "$3" && CRASHING=$(crashing_traefik)
}

any_in_state() {
  grep -q "^$1 " <<<"$STATES"
}

# titles_in_state STATE: prints KIND/NAMESPACE/NAME of the workloads that are in this state, in one line. If STATES is empty, it says that
# the API has listed no workloads.
titles_in_state() {
  [[ -n $STATES ]] || printf 'the API does not list its workloads'
  sed -n "s/^$1 //p" <<<"$STATES" | paste -sd , | sed 's/,/, /g'
}

# read_states OBJECTS NODES-DOWN: sets STATES to a line `STATE KIND/NAMESPACE/NAME` for each object that exists. STATE is `waiting`,
# `ready`, `ended` or `failed`. NODES-DOWN is the number of nodes that are down. There are three special cases:
# - A paused Deployment and a suspended Job count as ready.
# - A DaemonSet that tolerates all taints, by a toleration without a key, also wants pods on the nodes that are down (`wants_down_nodes`).
#   It counts as ready without that many pods.
# - With the update strategy OnDelete, Kubernetes replaces no pod by itself. So the pods need not have the newest template.
read_states() {
  local names found
  names=$(jq -c '{apiVersion, kind, metadata: (.metadata | {name, namespace} | del(.[] | nulls))}' <<<"$1") || return 1
  found=$(kube get --ignore-not-found -o json -f - <<<"$names" | jq -r --argjson down "$2" '
    def has_condition($type): any(.status.conditions[]?; .type == $type and .status == "True");
    def count($field): .status[$field] // 0;
    def wants_down_nodes: any(.spec.template.spec.tolerations[]?; (.key // "") == "" and .effect != "NoExecute");
    def is_on_delete: .spec.updateStrategy.type == "OnDelete";
    def is_deployment_ready: .spec.paused or
      (count("updatedReplicas") == .spec.replicas and count("replicas") == .spec.replicas and count("availableReplicas") >= .spec.replicas);
    def is_stateful_set_ready: count("readyReplicas") >= .spec.replicas and
      (is_on_delete or count("updatedReplicas") >= .spec.replicas - (.spec.updateStrategy.rollingUpdate.partition // 0));
    def is_daemon_set_ready: (count("desiredNumberScheduled") - (if wants_down_nodes then $down else 0 end)) as $wanted
      | count("numberAvailable") >= $wanted and (is_on_delete or count("updatedNumberScheduled") >= $wanted);
    def is_ready: if .kind == "Job" then .spec.suspend == true
      elif .kind == "Pod" then has_condition("Ready")
      elif .kind == "APIService" then has_condition("Available")
      elif count("observedGeneration") < .metadata.generation then false
      elif .kind == "Deployment" then is_deployment_ready
      elif .kind == "StatefulSet" then is_stateful_set_ready
      else is_daemon_set_ready end;
    def state: if has_condition("Failed") or .status.phase == "Failed" then "failed"
      elif has_condition("Complete") or .status.phase == "Succeeded" then "ended"
      elif is_ready then "ready" else "waiting" end;
    .items[]? // . | select(.kind != "List") | "\(state) \([.kind, .metadata.namespace, .metadata.name | values] | join("/"))"') || return 1
  STATES=$found
}
