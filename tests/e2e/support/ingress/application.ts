// lab/programs/streams behind Ingresses of both classes.

/** The host names of a class: for HTTP/1.1, and for gRPC. */
export const hostsOfClass = (name: "traefik" | "nginx"): { web: string; grpc: string } => ({
  web: `${name}.example.com`,
  grpc: `grpc.${name}.example.com`,
});

function ingress(className: string, host: string, service: string, annotations = {}): object {
  const backend = { service: { name: service, port: { number: 8080 } } };
  const http = { paths: [{ path: "/", pathType: "Prefix", backend }] };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: host, annotations },
    spec: { ingressClassName: className, rules: [{ host, http }] },
  };
}

function service(name: string, annotations = {}): object {
  const spec = { selector: { app: "streams" }, ports: [{ port: 8080 }] };
  return { apiVersion: "v1", kind: "Service", metadata: { name, annotations }, spec };
}

/** Two replicas that prefer different nodes, and end as the manual advises. */
const deployment = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: streams }
spec:
  replicas: 2
  selector: { matchLabels: { app: streams } }
  template:
    metadata: { labels: { app: streams } }
    spec:
      topologySpreadConstraints:
        - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { app: streams } } }
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: streams
          image: registry.lab/lab/streams:1
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 2, timeoutSeconds: 5 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
`;

const [ours, theirs] = [hostsOfClass("traefik"), hostsOfClass("nginx")];

export const streamsManifest = [
  deployment,
  ...[
    service("streams"),
    service("grpc", { "traefik.ingress.kubernetes.io/service.serversscheme": "h2c" }),
    ingress("traefik", ours.web, "streams"),
    ingress("traefik", ours.grpc, "grpc"),
    ingress("nginx", theirs.web, "streams"),
    ingress("nginx", theirs.grpc, "streams", {
      "nginx.ingress.kubernetes.io/backend-protocol": "GRPC",
    }),
  ].map((object) => `${JSON.stringify(object)}\n`),
].join("---\n");
