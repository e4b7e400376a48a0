// Builds the Kubernetes objects of the built-in add-on for the setting `ingress`: a DaemonSet of Traefik with its RBAC, classes and health
// check. traefik.ts has Traefik's own configuration.
import {
  healthIngress,
  traefikClass,
  traefikController,
  traefikImage,
} from "../constants/builtInAddons";
import { clientEnvironmentOf } from "../facts/failover";
import { ingressPorts } from "../facts/ports";
import type { IngressSpec, Spec } from "../schema/spec";
import { ingressPolicies } from "./ingressPolicies";
import { controlPlaneAffinity, ownTaintTolerations } from "./onControlPlanes";
import { classLabels, grant, namespace, read, unprivileged } from "./parts";
import {
  entryPoints,
  gatewayGroup,
  coresOrMibOf,
  stopSeconds,
  traefikArguments,
  traefikDirectory,
  traefikFiles,
  traefikResources,
  type TraefikSettings,
} from "./traefik";
import { nginxClass, nginxController } from "./traefikNginx";

const name = "traefik";
const labels = { "k8s-app": name };
const metadata = { name, namespace, labels };

/**
 * The objects of the setting `ingress`: Traefik on the host ports of each node that the load balancers forward to.
 *
 * @param hasNginxClass whether another add-on already has the IngressClass `nginx`. With `nginxClass: instead`, Traefik replaces
 *   ingress-nginx, and this add-on creates that class unless another add-on has it.
 */
export function ingressObjects(
  spec: Spec,
  settings: TraefikSettings,
  hasNginxClass = false,
): object[] {
  const gatewayClass = {
    apiVersion: `${gatewayGroup}/v1`,
    kind: "GatewayClass",
    metadata: { name: traefikClass },
    spec: { controllerName: "traefik.io/gateway-controller" },
  };
  const accessRules = [...ingressAccess];
  if (settings.gatewayApi || settings.nginxClass) accessRules.push(namespaceAccess);
  if (settings.gatewayApi) accessRules.push(...gatewayAccess);
  return [
    // The policies come first, so that they are in force when Traefik starts.
    ...ingressPolicies(settings, spec.kubernetes.version),
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    ...grant("ClusterRole", name, accessRules),
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata,
      data: traefikFiles(),
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: {
        name: traefikClass,
        labels: classLabels,
        annotations: {
          "ingressclass.kubernetes.io/is-default-class": String(settings.defaultClass ?? true),
        },
      },
      spec: { controller: traefikController },
    },
    ...(settings.nginxClass === "instead" && !hasNginxClass ? [nginxIngressClass] : []),
    ...(settings.gatewayApi ? [gatewayClass] : []),
    ...healthRoute(),
    daemonSet(spec, settings),
  ];
}

/** Traefik watches all Secrets, and has no option to watch only those with certificates. */
const ingressAccess = [
  { apiGroups: [""], resources: ["nodes", "secrets", "services"], verbs: read },
  { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: read },
  { apiGroups: ["networking.k8s.io"], resources: ["ingresses", "ingressclasses"], verbs: read },
  { apiGroups: ["networking.k8s.io"], resources: ["ingresses/status"], verbs: ["update"] },
];

/** Traefik's providers for the Gateway API and for the class `nginx` also watch ConfigMaps and Namespaces. */
const namespaceAccess = { apiGroups: [""], resources: ["configmaps", "namespaces"], verbs: read };

/** The annotation keeps this class in the cluster when `ingress.nginxClass` is removed: a user who returns to ingress-nginx needs it. */
const nginxIngressClass = {
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: nginxClass, annotations: { "helm.sh/resource-policy": "keep" } },
  spec: { controller: nginxController },
};

const gatewayAccess = [
  { apiGroups: [gatewayGroup], resources: ["*"], verbs: read },
  { apiGroups: [gatewayGroup], resources: ["*/status"], verbs: ["update"] },
];

/**
 * Builds the route that the health checks ask. Traefik's /ping will not do: it succeeds before Traefik has read the cluster's routes, while
 * clients would still get 404. An Ingress only answers after Traefik has read the routes.
 *
 * Two middlewares (traefik.ts) give the answer: `not-stopping` fails while Traefik shuts down, and otherwise `to-ping` answers with a
 * redirect. No request reaches the Service, which only exists because an Ingress needs a backend.
 */
function healthRoute(): object[] {
  const healthMetadata = { ...metadata, name: healthIngress };
  const annotations = {
    "traefik.ingress.kubernetes.io/router.entrypoints": "health",
    "traefik.ingress.kubernetes.io/router.middlewares": "not-stopping@file,to-ping@file",
    // An admission policy forbids a Gateway to listen on the health port, but an older Gateway may. This priority outranks its routes.
    "traefik.ingress.kubernetes.io/router.priority": "2000000000",
  };
  const backend = { service: { name: healthMetadata.name, port: { number: entryPoints.health } } };
  return [
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: healthMetadata,
      spec: { clusterIP: "None", selector: labels, ports: [{ port: entryPoints.health }] },
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { ...healthMetadata, annotations },
      spec: {
        ingressClassName: traefikClass,
        rules: [{ http: { paths: [{ path: "/", pathType: "Exact", backend }] } }],
      },
    },
  ];
}

/** The fields of Traefik's pods that choose their nodes: the workers of `ingress.pool`, or else the control plane nodes. */
function placement(spec: Spec, settings: IngressSpec): object {
  const pool = spec.pools?.find((candidate) => candidate.name === settings.pool);
  const nodeSelector = { "kubernetes.io/os": "linux", ...pool?.labels };
  if (pool === undefined) {
    const tainted = { key: "node-role.kubernetes.io/control-plane", operator: "Exists" };
    const tolerations = [tainted, ...ownTaintTolerations(spec)];
    return { nodeSelector, affinity: controlPlaneAffinity, tolerations };
  }
  const tolerations = (pool.taints ?? []).map(({ key, effect }) => ({
    key,
    effect,
    operator: "Exists",
  }));
  return { nodeSelector, ...(tolerations.length > 0 && { tolerations }) };
}

/**
 * The MiB of its memory limit that Traefik has for the files in which it buffers bodies. On a control plane node these files must not use
 * etcd's disk. A volume on that disk could have no limit either, because a kubelet never evicts a critical pod for its volume's size.
 */
function bufferMibOf(settings: IngressSpec): number {
  if (settings.nginxClass === undefined || settings.pool !== undefined) return 0;
  return Math.ceil(coresOrMibOf(traefikResources(settings).limits.memory) / 4);
}

function daemonSet(spec: Spec, settings: TraefikSettings): object {
  const bufferMib = bufferMibOf(settings);
  const emptyDir = bufferMib === 0 ? {} : { medium: "Memory", sizeLimit: `${bufferMib}Mi` };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata,
    spec: {
      selector: { matchLabels: labels },
      // In a rolling update, this gives the load balancers time to see a new pod as healthy before the next old pod stops.
      minReadySeconds: 5,
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: name,
          priorityClassName: "system-cluster-critical",
          ...placement(spec, settings),
          // In a shutdown, Traefik goes on accepting requests for a while, and then finishes the open ones. It gets five seconds to spare.
          terminationGracePeriodSeconds: stopSeconds.accepting + stopSeconds.finishing + 5,
          securityContext: {
            // This lets Traefik listen on the ports 80 and 443 without root.
            sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: "0" }],
          },
          containers: [container(spec, settings)],
          volumes: [
            { name: "config", projected: { sources: configSources(settings) } },
            ...(settings.nginxClass ? [{ name: "buffers", emptyDir }] : []),
          ],
        },
      },
    },
  };
}

/**
 * Returns the sources of the volume with Traefik's files. The default certificate shares that volume, because Traefik only notices a
 * renewed certificate in the directory that it watches. The ConfigMap's `certificate.yaml` refers to the certificate's files, so it is
 * only mounted if there is a certificate.
 */
function configSources({ defaultCertificate }: IngressSpec): object[] {
  const files = (...keys: string[]): object[] => keys.map((key) => ({ key, path: key }));
  if (defaultCertificate === undefined)
    return [{ configMap: { name, items: files("middlewares.yaml") } }];
  return [
    { configMap: { name } },
    { secret: { name: defaultCertificate, items: files("tls.crt", "tls.key") } },
  ];
}

function container(spec: Spec, settings: TraefikSettings): object {
  const httpProbe = (path: string): object => ({
    httpGet: { port: "health", path },
    timeoutSeconds: 5,
  });
  const resources = traefikResources(settings);
  const heapMib = coresOrMibOf(resources.limits.memory) - bufferMibOf(settings);
  const volumeMounts: object[] = [{ name: "config", mountPath: traefikDirectory, readOnly: true }];
  // If an Ingress asks for buffering with ingress-nginx's annotations, Traefik writes bodies to files, and needs a writable /tmp.
  if (settings.nginxClass) volumeMounts.push({ name: "buffers", mountPath: "/tmp" });
  return {
    name,
    image: settings.image ?? traefikImage,
    args: traefikArguments(spec, settings),
    // With GOMEMLIMIT at 88 % of the memory that the buffers leave, Go collects garbage before the pod reaches its limit.
    env: [
      { name: "GOMEMLIMIT", value: `${Math.floor((heapMib * 1800) / 2048)}MiB` },
      // With `failover: fast`, these variables make Traefik give up a dead connection to the Kubernetes API sooner.
      ...clientEnvironmentOf(spec),
    ],
    ports: [
      { name: "web", containerPort: entryPoints.web, hostPort: ingressPorts.http },
      { name: "websecure", containerPort: entryPoints.websecure, hostPort: ingressPorts.https },
      { name: "health", containerPort: entryPoints.health, hostPort: ingressPorts.health },
    ],
    resources,
    readinessProbe: { ...httpProbe("/"), periodSeconds: 2 },
    livenessProbe: { ...httpProbe("/ping"), failureThreshold: 6 },
    securityContext: unprivileged,
    volumeMounts,
  };
}
