# Takes a workload, and gives its state: `waiting`, `ready`, `ended` or `failed`. $down is the number of nodes that are down.
# - A paused Deployment and a suspended Job count as ready.
# - A DaemonSet that tolerates all taints, by a toleration without a key, also wants pods on the nodes that are down. It counts as ready
#   without that many pods.
# - With the update strategy OnDelete, Kubernetes replaces no pod by itself. So the pods need not have the newest template.
def workload_state($down):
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
  if has_condition("Failed") or .status.phase == "Failed" then "failed"
  elif has_condition("Complete") or .status.phase == "Succeeded" then "ended"
  elif is_ready then "ready" else "waiting" end;
