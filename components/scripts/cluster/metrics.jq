# Turns the readings of readings.sh into Prometheus' metrics.

def gauge(name; help): "# HELP kubeadm_ha_\(name) \(help)\n# TYPE kubeadm_ha_\(name) gauge";

# Takes the reading of read_system_pods, and gives two metrics for each pod: readiness and restarts.
def pod_metrics: .pods | values | map(.labels = "{pod=\"\(.name)\",app=\"\(.app)\",node=\"\(.node // "")\"}") |
  "# HELP kubeadm_ha_pod_ready Whether a pod of the control plane, DNS or the network is ready.\n# TYPE kubeadm_ha_pod_ready gauge",
  (.[] | "kubeadm_ha_pod_ready\(.labels) \(if .ready then 1 else 0 end)"),
  "# HELP kubeadm_ha_pod_restarts_total How often it has restarted.\n# TYPE kubeadm_ha_pod_restarts_total counter",
  (.[] | "kubeadm_ha_pod_restarts_total\(.labels) \(.restarts)");

# Takes a list of the readings about nodes and pods, and gives three metrics. A node that is not Ready is left out, because it has an
# alert of its own.
# - node_pressure has each node's conditions, such as DiskPressure.
# - pods_reachable comes from `podsReached`, which says for each node whether this host reaches its pods.
# - pods_without_node counts `unplacedPods`, which the scheduler cannot place. It is 0 unless a cordon or a taint (`closedBy`) closes every
#   Ready node.
def node_metrics: add | select(.nodes) | .podsReached as $reached | (.nodes | map(select(.ready))) as $ready |
  gauge("node_pressure"; "Whether a node lacks disk space, memory or process ids."),
  ($ready[] | ("DiskPressure", "MemoryPressure", "PIDPressure") as $condition
    | "kubeadm_ha_node_pressure{node=\"\(.name)\",condition=\"\($condition)\"} \(if any(.pressure[]?; . == $condition) then 1 else 0 end)"),
  gauge("pods_reachable"; "Whether this host reaches a node through the pod network."),
  ($ready[].name | select($reached[.] != null) | "kubeadm_ha_pods_reachable{node=\"\(.)\"} \(if $reached[.] then 1 else 0 end)"),
  gauge("pods_without_node"; "How many ordinary pods wait while no node accepts ordinary pods."),
  (.unplacedPods | values | "kubeadm_ha_pods_without_node \(if all($ready[]; .closedBy) then length else 0 end)");
