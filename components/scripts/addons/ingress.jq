# Functions for Traefik, the built-in ingress controller.

# Takes Traefik's DaemonSet, and gives it these nodes besides those that have one of its pods. With OnDelete, the changed template replaces
# no pod. Of the annotations only $owner stays, because the others are the API server's.
def also_on($names; $pods; $owner):
  [[$pods.items[].spec.nodeName | values] + $names | unique[]
    | {matchFields: [{key: "metadata.name", operator: "In", values: [.]}]}] as $terms
  | {apiVersion, kind, metadata: (.metadata | {name, namespace, labels, annotations}), spec}
  | .metadata.annotations |= with_entries(select(.key == $owner))
  | .spec.updateStrategy = {type: "OnDelete"}
  | .spec.template.spec += {nodeSelector: {"kubernetes.io/os": "linux"}, tolerations: [{operator: "Exists"}],
    affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: $terms}}}};

# Takes a list of Nodes or pods, and gives those that are Ready and stay.
def ready_items:
  .items[] | select(.metadata.deletionTimestamp == null and any(.status.conditions[]?; .type == "Ready" and .status == "True"));

# Takes names of nodes, and gives those that are Ready but have no Ready pod. If none of the nodes has a Ready pod, it gives all.
def without_ready_pod($nodes; $pods): . as $names | (. - [$pods | ready_items.spec.nodeName]) as $without
  | $without[] | select($without == $names or IN($nodes | ready_items.metadata.name));

# Takes a list of Ingresses, and gives those of Traefik's class that have `tls`, but are served by plain HTTP without having asked for that.
# $wanted is INGRESS_RULES (ingress.sh).
def plain_ingresses($wanted): .[] | select(.spec.tls | length > 0) | (.metadata.annotations // {}) as $all
  | select(.spec.ingressClassName // $all["kubernetes.io/ingress.class"] // "" | . == $wanted.className or (. == "" and $wanted.isDefault))
  | select(any($all | to_entries[] as {$key, $value} | $wanted.httpChoices[] as $choice
    | ($key | test($choice.key)) and ($value | test($choice.value)); .) | not);
