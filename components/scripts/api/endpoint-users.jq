# Finds the objects that still use a previous endpoint of the API, for the step leave-endpoint. $pattern finds that endpoint in a text.

# Does any string in the value match? Brackets, as in [host]:port, are ignored.
def mentions_endpoint($pattern): any(.. | strings | gsub("[\\[\\]]"; ""); test($pattern));

# Takes a ConfigMap, and gives its entry in $maps, which has what the functions below need of all ConfigMaps, by NAMESPACE/NAME.
def config_map_entry($pattern): {key: "\(.metadata.namespace)/\(.metadata.name)", value: {
  data: (.data // {} | map_values(select(length < 256))),
  mentions: (.data | mentions_endpoint($pattern)),
  changed: ([.metadata.managedFields[]?.time] | max)}};

# Takes a pod. Does a container's KUBERNETES_SERVICE_HOST lead to the previous endpoint? That is also so if the variable has the present
# endpoint from a ConfigMap that changed after the pod started. A variable's last definition wins, and `env` comes after `envFrom`.
def has_former_variable($maps; $former; $present): .metadata as $meta
  | def map_of($name): $maps["\($meta.namespace)/\($name)"] // empty;
  def variable($name): [(map_of(.envFrom[]?.configMapRef.name) | {value: .data[$name], changed}),
    (.env[]? | select(.name == $name) | {value}, (.valueFrom.configMapKeyRef as $from | map_of($from.name) | {value: .data[$from.key], changed}))
    | select(.value)] | last;
  any(.spec | .initContainers[]?, .containers[];
    [variable("KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT")] | "\(.[0].value):\(.[1].value // 443)" as $server
    | $server == $former or ($server == $present and any(.[].changed; . > $meta.creationTimestamp)));

# Takes a pod. Do its containers' specs, or one of its ConfigMaps, have the previous endpoint?
def pod_mentions_endpoint($maps; $pattern): .metadata.namespace as $namespace | .spec
  | ([.initContainers, .containers] | mentions_endpoint($pattern))
    or any(.. | objects | (.configMap, .configMapRef, .configMapKeyRef | objects).name; $maps["\($namespace)/\(.)"].mentions);

# Takes a list of pods, and gives those that stay, and whose node is not among the words of $down.
def pods_on_living_nodes($down): .items[]
  | select(.metadata.deletionTimestamp == null and (.spec.nodeName | IN($down | splits("\\s+")) | not));

# Takes a list, and gives `KIND NAMESPACE/NAME` of the objects that match. The ConfigMaps of kubeadm and kubeadm-ha are left out. They may
# match without any harm, because they list the hosts' addresses, and keep the previous name for the API servers' certificates.
def objects_mentioning($pattern): .items[] | "\(.kind) \(.metadata.namespace)/\(.metadata.name)" as $name
  | select($name | IN("ConfigMap kube-system/kubeadm-config", "ConfigMap kube-system/kubeadm-ha") | not)
  | select(any(if .kind == "Secret" then .data[]? | @base64d else .data, .spec | .. | strings end; test($pattern)))
  | $name;
