// Builds Cilium's manifest without Helm. ciliumChart.json has the chart's objects, rendered once by `npm run cilium:update`, and this
// file applies the stack's settings to them.
import { controlPlaneAffinity, ownTaintTolerations } from "../../config/addons/onControlPlanes";
import type { Tree } from "../../config/common/tree";
import { clientEnvironmentOf, hasFastFailover } from "../../config/facts/failover";
import { endpointOf } from "../../config/facts/topology";
import type { CniSpec, Spec } from "../../config/schema/spec";
import { merge } from "../text/merge";
import { yamlDocuments } from "../text/yaml";
import chart from "./ciliumChart.json";
import { withNodeMtu, type ContainerStart } from "./ciliumMtu";
import { configurationAnnotation } from "./configurationAnnotation";

/** `network.cni` with `plugin: cilium`. */
export type CiliumSpec = Extract<CniSpec, { plugin: "cilium" }>;

/** The DaemonSet of Cilium's agents. */
export const ciliumDaemonSet = { namespace: "kube-system", name: "cilium" } as const;

interface Container extends ContainerStart {
  readonly name: string;
}

/** The fields of a chart's object that this file reads. */
interface ChartObject extends Tree {
  readonly kind: string;
  readonly data?: Tree;
  readonly spec?: {
    readonly template: {
      readonly spec: {
        readonly containers: readonly Container[];
        readonly initContainers?: readonly Container[];
        readonly tolerations: readonly Tree[];
      };
    };
  };
}

const objects = chart.objects as readonly ChartObject[];

/**
 * Returns Cilium's manifest: its rendered chart with the stack's settings. tests/validation/cilium.test.ts checks that each setting has the
 * same effect as the chart's corresponding value.
 */
export function ciliumManifest(cilium: CiliumSpec, spec: Spec): string {
  const data = merge(
    objects.find(({ kind }) => kind === "ConfigMap")?.data ?? {},
    configurationOf(cilium, spec),
  );
  const annotated = { metadata: { annotations: configurationAnnotation(JSON.stringify(data)) } };
  const configuredWorkload = (object: ChartObject, image: string): Tree =>
    merge(object, {
      spec: { template: { ...annotated, spec: containersOf(object, image, cilium, spec) } },
    });
  return yamlDocuments(
    objects.map((object) => {
      switch (object.kind) {
        case "ConfigMap":
          return { ...object, data };
        // The DaemonSet runs Cilium's agents, and the Deployment its operator.
        case "DaemonSet":
          return configuredWorkload(object, cilium.image);
        case "Deployment":
          return merge(
            configuredWorkload(object, cilium.operatorImage),
            operatorPlacement(object, spec),
          );
        default:
          return object;
      }
    }),
  );
}

/** Returns the keys of Cilium's ConfigMap that differ from the chart's. A key with the value `null` is removed by `merge`. */
function configurationOf(cilium: CiliumSpec, spec: Spec): Tree {
  const { network } = spec;
  return {
    // With `failover: fast`, the DNS Service prefers the DNS pod on the client's own node. Cilium only follows that with this key.
    ...(hasFastFailover(spec) && { "enable-service-topology": "true" }),
    ...(cilium.mtu !== undefined && { mtu: String(cilium.mtu) }),
    ...(network.ipv6 && { "enable-ipv6": "true" }),
    ...(cilium.routing === "native" && {
      "routing-mode": "native",
      "auto-direct-node-routes": "true",
      "ipv4-native-routing-cidr": network.podSubnet,
      ...(network.ipv6 && { "ipv6-native-routing-cidr": network.ipv6.podSubnet }),
    }),
    ...(cilium.encryption === "wireguard" && {
      "enable-wireguard": "true",
      "wireguard-persistent-keepalive": "0s",
    }),
    ...(cilium.exclusive === false && { "cni-exclusive": "false" }),
    ...(cilium.replaceKubeProxy && {
      "kube-proxy-replacement": "true",
      "kube-proxy-replacement-healthz-bind-address": "",
      // Without kube-proxy, Cilium serves hostPort itself. So the next three keys, which chain the CNI plugin portmap, are removed.
      "cni-chaining-mode": null,
      "enable-host-legacy-routing": null,
      "enable-route-mtu-for-cni-chaining": null,
      "dnsproxy-enable-transparent-mode": "true",
    }),
  };
}

/** Returns the containers of a workload, with this image and with the cluster's endpoint as the API's address. */
function containersOf(object: ChartObject, image: string, { mtu }: CiliumSpec, spec: Spec): Tree {
  const { host, port } = endpointOf(spec);
  const endpoint: Tree = { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: String(port) };
  const configure = (container: Container): Container & Tree => ({
    ...container,
    image,
    ...(container.env && {
      env: [
        ...container.env.map((variable) =>
          variable.name in endpoint ? { ...variable, value: endpoint[variable.name] } : variable,
        ),
        ...clientEnvironmentOf(spec),
      ],
    }),
  });
  const { containers = [], initContainers } = object.spec?.template.spec ?? {};
  return {
    containers: containers
      .map(configure)
      .map((one) => (one.name === "cilium-agent" && mtu === undefined ? withNodeMtu(one) : one)),
    ...(initContainers && { initContainers: initContainers.map(configure) }),
  };
}

/**
 * Places Cilium's operator. The operator is allowed to create DaemonSets and to read all Secrets, so it runs only on control plane nodes.
 * No agent starts without it, so it also tolerates the taints that the stack file gives to those nodes.
 */
function operatorPlacement(operator: ChartObject, spec: Spec): Tree {
  const chartTolerations = operator.spec?.template.spec.tolerations ?? [];
  const tolerations = [...chartTolerations, ...ownTaintTolerations(spec)];
  // Two of the operator's pods cannot share a node. So one control plane node gets one replica, which stops before its successor starts.
  const singleReplica = { replicas: 1, strategy: { rollingUpdate: { maxUnavailable: "100%" } } };
  return {
    spec: {
      ...(spec.controlPlanes.length === 1 && singleReplica),
      template: { spec: { affinity: controlPlaneAffinity, tolerations } },
    },
  };
}
