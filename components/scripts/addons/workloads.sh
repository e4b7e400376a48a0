# Waits until the workloads of an add-on with `wait`, or a chart's hooks, are ready or have ended. OBJECTS are JSON, one a line. No message
# quotes a log, an event or a status, because these may have secrets.
# Uses addons/ingress.sh (crashing_traefik, refuse_crashing_traefik), addons/pod-security.sh (warn_of_refused_pods).
# Uses cluster/cluster.sh (nodes_down), lib/lib.sh (die), lib/wait.sh (wait_until), node/node.sh (kube).

# wait_for_workloads WHAT OBJECTS SECONDS: ends the step unless the workloads get ready in time. A Job that is gone counts as ended.
wait_for_workloads() {
  local workloads down failed STATES='' CRASHING='' fix="correct that, or raise the add-on's timeoutSeconds"
  # The built-in add-ons have no such setting.
  [[ $1 != "the add-on kubeadm-ha."* ]] || fix="correct that"
  workloads=$(jq -c 'select("\(.apiVersion) \(.kind)" | IN("apps/v1 Deployment", "apps/v1 StatefulSet", "apps/v1 DaemonSet", "batch/v1 Job",
    "v1 Pod", "apiregistration.k8s.io/v1 APIService"))' <<<"$2")
  [[ -n $workloads ]] || return 0
  # A workload whose pods Pod Security refuses would never get ready, so that ends the step at once.
  SAW_VIOLATION=no warn_of_refused_pods "$workloads" die
  down=$(nodes_down | wc -l)
  wait_until "$3" "the workloads of $1" have_settled "$workloads" "$down" "$1" ||
    die "$1 is not ready after $3 s: $(titles_in_state waiting)" \
      "\`kubectl describe\` and \`kubectl logs\` show why; $fix, then $RUN_AGAIN"
  [[ -z $CRASHING ]] || refuse_crashing_traefik "$CRASHING"
  failed=$(titles_in_state failed)
  [[ -z $failed ]] ||
    die "$1 is not ready, because this has failed: $failed" "\`kubectl logs\` shows why; correct that, delete what has failed, then $RUN_AGAIN"
}

# have_settled OBJECTS NODES-DOWN WHAT: sets STATES, and succeeds if a workload has failed, or if there is none left to wait for. For the
# ingress it also succeeds if a pod of Traefik keeps crashing, which it then names in CRASHING.
have_settled() {
  read_states "$1" "$2" && { grep -q '^failed ' <<<"$STATES" || ! grep -q '^waiting ' <<<"$STATES"; } && return
  if [[ $3 == "the add-on kubeadm-ha.ingress" ]] && CRASHING=$(crashing_traefik); then return; fi
  sleep 1
  return 1
}

# titles_in_state STATE: prints the workloads of STATES that are in this state, in one line.
titles_in_state() {
  [[ -n $STATES ]] || printf 'the API does not list its workloads'
  sed -n "s/^$1 //p" <<<"$STATES" | paste -sd , | sed 's/,/, /g'
}

# read_states OBJECTS NODES-DOWN: sets STATES to a line `STATE KIND/NAMESPACE/NAME` for each object that exists. STATE is `waiting`,
# `ready`, `ended` or `failed`, by the rules of `kubectl rollout status`. A paused Deployment and a suspended Job count as ready.
# A DaemonSet that tolerates every taint still wants pods on the nodes that are down, so it may lack NODES-DOWN pods (`excused`).
# With the strategy OnDelete (`is_manual`), Kubernetes replaces no pod by itself, so old pods count too.
read_states() {
  local names found
  names=$(jq -c '{apiVersion, kind, metadata: (.metadata | {name, namespace} | del(.[] | nulls))}' <<<"$1") || return 1
  found=$(kube get --ignore-not-found -o json -f - <<<"$names" | jq -r --argjson down "$2" '
    def is($type): any(.status.conditions[]?; .type == $type and .status == "True");
    def count($field): .status[$field] // 0;
    def excused: if any(.spec.template.spec.tolerations[]?; (.key // "") == "" and .effect != "NoExecute") then $down else 0 end;
    def is_manual: .spec.updateStrategy.type == "OnDelete";
    def is_rolled_out: count("observedGeneration") >= .metadata.generation and
      if .kind == "Deployment" then .spec.paused or
        (count("updatedReplicas") == .spec.replicas and count("replicas") == .spec.replicas and count("availableReplicas") >= .spec.replicas)
      elif .kind == "StatefulSet" then count("readyReplicas") >= .spec.replicas and
        (is_manual or count("updatedReplicas") >= .spec.replicas - (.spec.updateStrategy.rollingUpdate.partition // 0))
      else (count("desiredNumberScheduled") - excused) as $wanted
        | count("numberAvailable") >= $wanted and (is_manual or count("updatedNumberScheduled") >= $wanted) end;
    def state: if is("Failed") or .status.phase == "Failed" then "failed" elif is("Complete") or .status.phase == "Succeeded" then "ended"
      elif {Job: (.spec.suspend == true), Pod: is("Ready"), APIService: is("Available")} as $ready
        | if .kind | in($ready) then $ready[.kind] else is_rolled_out end then "ready" else "waiting" end;
    .items[]? // . | select(.kind != "List") | "\(state) \([.kind, .metadata.namespace, .metadata.name | values] | join("/"))"') || return 1
  STATES=$found
}
