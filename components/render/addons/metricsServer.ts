// Builds the manifest of metrics-server, for the setting `metricsServer`. It serves a certificate that the API servers verify.
import { sha256Of } from "../../../config/common/sha256";
import { base64 } from "../../text/base64";
import { yamlDocuments } from "../../text/yaml";

/** The image of metrics-server. */
export const metricsServerImage = "registry.k8s.io/metrics-server/metrics-server:v0.8.1";

const name = "metrics-server";
const namespace = "kube-system";
const labels = { "k8s-app": name };
const metadata = { name, namespace, labels };
const port = 10250;

/** The name that API servers expect in metrics-server's certificate. */
export const metricsServerHost = `${name}.${namespace}.svc`;

/** The certificate and the key with which metrics-server serves, all in PEM. */
export interface ServingCertificate {
  readonly caCertificate: string;
  readonly certificate: string;
  readonly key: string;
}

/**
 * Builds the manifest. Its objects have the names of the upstream manifest. There is no PodDisruptionBudget, because a budget would block
 * drains while one of the pods finds no node. The APIService comes last, so that it is deleted first when the add-on is removed.
 *
 * @param nodes how many nodes the cluster has.
 */
export function metricsServerManifest(nodes: number, tls: ServingCertificate): string {
  return yamlDocuments([
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    ...rbacObjects(),
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { ...metadata, name: `${name}-tls` },
      type: "kubernetes.io/tls",
      data: { "tls.crt": base64(tls.certificate), "tls.key": base64(tls.key) },
    },
    deployment(Math.min(nodes, 2), tls.certificate),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { selector: labels, ports: [{ name: "https", port: 443, targetPort: "https" }] },
    },
    {
      apiVersion: "apiregistration.k8s.io/v1",
      kind: "APIService",
      metadata: { name: "v1beta1.metrics.k8s.io", labels },
      spec: {
        group: "metrics.k8s.io",
        version: "v1beta1",
        groupPriorityMinimum: 100,
        versionPriority: 100,
        service: { name, namespace },
        // The field is explicit, because an earlier add-on with the upstream manifest may have set it to true.
        insecureSkipTLSVerify: false,
        caBundle: base64(tls.caCertificate),
      },
    },
  ]);
}

function rbacObjects(): object[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const apiVersion = `${apiGroup}/v1`;
  const read = ["get", "list", "watch"];
  const binding = (roleKind: string, role: string, bindingMetadata: object): object => ({
    apiVersion,
    kind: `${roleKind}Binding`,
    metadata: { ...bindingMetadata, labels },
    roleRef: { apiGroup, kind: roleKind, name: role },
    subjects: [{ kind: "ServiceAccount", name, namespace }],
  });
  // These labels add the right to read metrics to Kubernetes' built-in roles.
  const aggregated = ["view", "edit", "admin"].map(
    (role) => [`${apiGroup}/aggregate-to-${role}`, "true"] as const,
  );
  return [
    {
      apiVersion,
      kind: "ClusterRole",
      metadata: { name: `system:${name}`, labels },
      rules: [
        { apiGroups: [""], resources: ["nodes", "pods"], verbs: read },
        { apiGroups: [""], resources: ["nodes/metrics"], verbs: ["get"] },
      ],
    },
    binding("ClusterRole", `system:${name}`, { name: `system:${name}` }),
    // These two bindings let metrics-server ask the API servers to authenticate and authorize its clients.
    binding("ClusterRole", "system:auth-delegator", { name: `${name}:system:auth-delegator` }),
    binding("Role", "extension-apiserver-authentication-reader", {
      name: `${name}-auth-reader`,
      namespace,
    }),
    {
      apiVersion,
      kind: "ClusterRole",
      metadata: {
        name: "system:aggregated-metrics-reader",
        labels: { ...labels, ...Object.fromEntries(aggregated) },
      },
      rules: [{ apiGroups: ["metrics.k8s.io"], resources: ["nodes", "pods"], verbs: read }],
    },
  ];
}

function deployment(replicas: number, certificate: string): object {
  const digest = sha256Of(certificate).slice(0, 16);
  const onePerNode = {
    topologyKey: "kubernetes.io/hostname",
    labelSelector: { matchLabels: labels },
    // A new pod may start beside an old one. Otherwise an update could not begin while only one node takes pods.
    matchLabelKeys: ["pod-template-hash"],
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata,
    spec: {
      replicas,
      selector: { matchLabels: labels },
      // With two replicas, one stays available during an update. A single replica stays until its successor is ready.
      strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: replicas - 1 } },
      template: {
        // The annotation replaces the pods when the certificate changes. After a restore they may have an old certificate, and the
        // kubelet would take a minute to update the mounted Secret.
        metadata: { labels, annotations: { "kubeadm-ha/certificate": digest } },
        spec: {
          serviceAccountName: name,
          priorityClassName: "system-cluster-critical",
          nodeSelector: { "kubernetes.io/os": "linux" },
          tolerations: [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }],
          affinity: {
            podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [onePerNode] },
          },
          containers: [container()],
          volumes: [{ name: "tls", secret: { secretName: `${name}-tls` } }],
        },
      },
    },
  };
}

function container(): object {
  const httpProbe = (path: string): object => ({
    httpGet: { scheme: "HTTPS", port: "https", path },
  });
  return {
    name,
    image: metricsServerImage,
    args: [
      `--secure-port=${port}`,
      "--tls-cert-file=/tls/tls.crt",
      "--tls-private-key-file=/tls/tls.key",
      "--kubelet-certificate-authority=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt",
      // The nodes' names need not be in DNS.
      "--kubelet-preferred-address-types=InternalIP",
      "--kubelet-use-node-status-port",
      "--metric-resolution=15s",
    ],
    ports: [{ name: "https", containerPort: port }],
    resources: { requests: { cpu: "100m", memory: "200Mi" } },
    readinessProbe: { ...httpProbe("/readyz"), periodSeconds: 5, timeoutSeconds: 5 },
    livenessProbe: { ...httpProbe("/livez"), timeoutSeconds: 5, failureThreshold: 6 },
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ["ALL"] },
      seccompProfile: { type: "RuntimeDefault" },
    },
    volumeMounts: [{ name: "tls", mountPath: "/tls", readOnly: true }],
  };
}
