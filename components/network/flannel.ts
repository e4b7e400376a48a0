// Builds the manifest of flannel, one of the pod networks that the step `addons` can install.
import { admissionPolicy } from "../../config/addons/admission";
import type { CniSpec } from "../../config/schema/spec";
import { yamlDocuments } from "../text/yaml";
import { configurationAnnotation } from "./configurationAnnotation";

const namespace = "kube-flannel";
const labels = { app: "flannel", tier: "node" };
const flanneld = "/opt/bin/flanneld";

/**
 * The command for dual stack, which gives flannel the Node's IPv6 address. By itself, flannel would choose any address of the interface,
 * even a link-local one. Kubernetes only gives a pod both addresses together (`HOST_IPS` is `IPV4,IPV6`), so a shell cuts the first off.
 * In that shell, `$0` is flanneld, and `$@` has the container's `args`.
 */
const withNodeIpv6 = ["sh", "-c", 'exec "$0" --public-ipv6="${HOST_IPS#*,}" "$@"', flanneld];

/** flannel's DaemonSet. The upstream manifest has the same names. */
export const flannelDaemonSet = { namespace, name: "kube-flannel-ds" } as const;

/** The settings of the cluster that flannel needs. */
export interface FlannelCluster {
  readonly podSubnet: string;
  /** Only with dual stack. */
  readonly ipv6PodSubnet?: string | undefined;
  /** The host and the port at which the Kubernetes API is reached. */
  readonly endpoint: { readonly host: string; readonly port: number };
}

/**
 * flannel's manifest. Unlike the upstream manifest, it sets the control-plane endpoint, so flannel does not need kube-proxy to reach
 * the API. With the upstream manifest flannel crashes once on each new node, which takes 10 to 20 s.
 */
export function flannelManifest(
  flannel: Extract<CniSpec, { plugin: "flannel" }>,
  cluster: FlannelCluster,
): string {
  const isDualStack = cluster.ipv6PodSubnet !== undefined;
  // flannel subtracts 50 bytes from this MTU, which is the overhead of VXLAN over IPv4. Over IPv6 the overhead is 20 bytes more.
  const mtu = isDualStack && flannel.mtu !== undefined ? flannel.mtu - 20 : flannel.mtu;
  const configuration = {
    // `cniVersion` is a version of the CNI specification that even the oldest flannel CNI plugin in use supports.
    "cni-conf.json": json({
      name: "cbr0",
      cniVersion: "0.3.1",
      plugins: [
        { type: "flannel", delegate: { hairpinMode: true, isDefaultGateway: true } },
        { type: "portmap", capabilities: { portMappings: true } },
      ],
    }),
    "net-conf.json": json({
      Network: cluster.podSubnet,
      ...(isDualStack && { EnableIPv6: true, IPv6Network: cluster.ipv6PodSubnet }),
      EnableNFTables: false,
      // JSON leaves out an MTU that is not set.
      Backend: { Type: flannel.backend, MTU: mtu },
    }),
  };
  return yamlDocuments([
    {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: {
        name: namespace,
        labels: { "pod-security.kubernetes.io/enforce": "privileged" },
      },
    },
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "flannel", namespace } },
    ...rbacObjects(),
    ...nodePolicy(),
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "kube-flannel-cfg", namespace, labels },
      data: configuration,
    },
    daemonSet(flannel, cluster, json(configuration)),
  ]);
}

function rbacObjects(): object[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const apiVersion = `${apiGroup}/v1`;
  const subjects = [{ kind: "ServiceAccount", name: "flannel", namespace }];
  const grant = (kind: "Role" | "ClusterRole", rules: readonly object[]): object[] => {
    const metadata = { name: "flannel", ...(kind === "Role" && { namespace }) };
    const roleRef = { apiGroup, kind, name: metadata.name };
    return [
      { apiVersion, kind, metadata, rules },
      { apiVersion, kind: `${kind}Binding`, metadata, roleRef, subjects },
    ];
  };
  return [
    // flannel reads the name of its node from its own pod.
    ...grant("Role", [{ apiGroups: [""], resources: ["pods"], verbs: ["get"] }]),
    ...grant("ClusterRole", [
      { apiGroups: [""], resources: ["nodes"], verbs: ["get", "list", "watch"] },
      { apiGroups: [""], resources: ["nodes/status"], verbs: ["patch"] },
    ]),
  ];
}

/**
 * Builds an admission policy that narrows flannel's right to patch `nodes/status`. Such a patch can change the labels, annotations and
 * addresses of any Node. Without the policy, a worker could use flannel's token to pose as a control plane node, and attract its pods.
 */
function nodePolicy(): object[] {
  // This CEL expression gives a list with the name of the node on which the token's pod runs. If the feature gate
  // ServiceAccountTokenPodNodeInfo is off, tokens name no node, and the first validation lets them pass.
  const nodeOfToken = 'request.userInfo.?extra[?"authentication.kubernetes.io/node-name"]';
  const isSame = (field: string): string =>
    `object.metadata.?${field} == oldObject.metadata.?${field}`;
  return admissionPolicy(
    "flannel",
    { apiGroups: [""], resources: ["nodes/status"] },
    {
      matchConditions: [
        {
          name: "is-flannel",
          expression: `request.userInfo.username == "system:serviceaccount:${namespace}:flannel"`,
        },
      ],
      validations: [
        {
          expression: `${nodeOfToken}.orValue([]).all(node, node == object.metadata.name)`,
          message: "flannel may only change the Node on which it runs",
        },
        {
          expression: `${isSame("labels")} && ${isSame("ownerReferences")}`,
          message: "flannel may not change the labels or the owners of a Node",
        },
      ],
    },
  );
}

/** @param configuration the text of flannel's configuration. The pods get its digest as an annotation, so a change replaces them. */
function daemonSet(
  flannel: Extract<CniSpec, { plugin: "flannel" }>,
  cluster: FlannelCluster,
  configuration: string,
): object {
  const isDualStack = cluster.ipv6PodSubnet !== undefined;
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: flannelDaemonSet.name, namespace, labels },
    spec: {
      selector: { matchLabels: labels },
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 1 } },
      template: {
        metadata: {
          labels,
          annotations: configurationAnnotation(configuration),
        },
        spec: {
          hostNetwork: true,
          priorityClassName: "system-node-critical",
          tolerations: [{ operator: "Exists" }],
          nodeSelector: { "kubernetes.io/os": "linux" },
          serviceAccountName: "flannel",
          initContainers: [
            copyContainer(
              "install-cni-plugin",
              flannel.cniPluginImage,
              ["/flannel", "/opt/cni/bin/flannel"],
              {
                "cni-plugin": "/opt/cni/bin",
              },
            ),
            copyContainer(
              "install-cni",
              flannel.image,
              ["/etc/kube-flannel/cni-conf.json", "/etc/cni/net.d/10-flannel.conflist"],
              { cni: "/etc/cni/net.d", "flannel-cfg": "/etc/kube-flannel" },
            ),
          ],
          containers: [
            {
              name: "kube-flannel",
              image: flannel.image,
              command: isDualStack ? withNodeIpv6 : [flanneld],
              args: ["--ip-masq", "--kube-subnet-mgr"],
              resources: { requests: { cpu: "100m", memory: "50Mi" } },
              // The CNI plugin needs this file. Without the probe, a pod that starts earlier fails, and is retried only
              // after 10 to 20 s.
              startupProbe: {
                exec: { command: ["test", "-s", "/run/flannel/subnet.env"] },
                periodSeconds: 1,
                failureThreshold: 120,
              },
              securityContext: {
                privileged: false,
                capabilities: { add: ["NET_ADMIN", "NET_RAW"] },
              },
              env: [
                fieldRef("POD_NAME", "metadata.name"),
                fieldRef("POD_NAMESPACE", "metadata.namespace"),
                // The node's address. By default flannel uses the interface with the default route, which may be in
                // another network than the other nodes, or not exist.
                fieldRef("FLANNELD_IFACE", "status.hostIP"),
                ...(isDualStack ? [fieldRef("HOST_IPS", "status.hostIPs")] : []),
                { name: "EVENT_QUEUE_DEPTH", value: "5000" },
                { name: "KUBERNETES_SERVICE_HOST", value: cluster.endpoint.host },
                { name: "KUBERNETES_SERVICE_PORT", value: String(cluster.endpoint.port) },
              ],
              volumeMounts: mounts({
                run: "/run/flannel",
                "flannel-cfg": "/etc/kube-flannel/",
                "xtables-lock": "/run/xtables.lock",
              }),
            },
          ],
          volumes: [
            { name: "run", hostPath: { path: "/run/flannel", type: "DirectoryOrCreate" } },
            { name: "cni-plugin", hostPath: { path: "/opt/cni/bin", type: "DirectoryOrCreate" } },
            { name: "cni", hostPath: { path: "/etc/cni/net.d", type: "DirectoryOrCreate" } },
            { name: "flannel-cfg", configMap: { name: "kube-flannel-cfg" } },
            { name: "xtables-lock", hostPath: { path: "/run/xtables.lock", type: "FileOrCreate" } },
          ],
        },
      },
    },
  };
}

/** Builds an init container that copies a file from its image or a volume to the host. `volumes` maps names to mount paths. */
function copyContainer(
  name: string,
  image: string,
  [from, to]: readonly [string, string],
  volumes: Readonly<Record<string, string>>,
): object {
  return { name, image, command: ["cp"], args: ["-f", from, to], volumeMounts: mounts(volumes) };
}

function mounts(volumes: Readonly<Record<string, string>>): object[] {
  return Object.entries(volumes).map(([name, mountPath]) => ({ name, mountPath }));
}

function fieldRef(name: string, fieldPath: string): object {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

function json(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
