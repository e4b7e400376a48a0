/** The port of the API server on every control plane node. */
export const apiServerPort = 6443;

/** The port of nginx's health check on the loopback address of a load balancer host (components/render/loadBalancer/nginx.ts). */
export const nginxHealthPort = 8405;

/** The UDP port at which a load balancer that loses packets hears that another can take the virtual IP (check-link.sh). */
export const takeoverOfferPort = 8405;

/** The ports of an etcd member. Metrics are plain HTTP. */
export const etcdPorts = { clients: 2379, peers: 2380, metrics: 2381 } as const;

/** Where the other components serve their metrics. HAProxy's port is in the stack file. */
export const metricsPorts = {
  /** The exporter that the setting `monitoring` installs on every host. kube-prometheus-stack's exporter has 9100. */
  host: 9110,
  kubeProxy: 10249,
  controllerManager: 10257,
  scheduler: 10259,
  kubelet: 10250,
} as const;

/** The health ports of the kubelet and of kube-proxy, on every node. */
export const nodeHealthPorts = [10248, 10256] as const;

/** The host ports of the ingress controller. They are not 80 and 443, because a load balancer may run on the same machine. */
export const ingressPorts = { http: 10080, https: 10443, health: 10081 } as const;
