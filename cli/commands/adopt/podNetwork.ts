// Describes the pod network for `kubeadm-ha adopt`. It stays the user's, unless an earlier stack has installed its flannel or its Cilium.
// The settings of such a network are read back from its ConfigMap and its images.
import { z } from "zod";

import { ciliumDaemonSet } from "../../../components/network/cilium";
import { configurationAnnotation } from "../../../components/network/configurationAnnotation";
import { flannelDaemonSet } from "../../../components/network/flannel";
import { podNetworkOf } from "../../../components/network/podNetwork";
import { jsonIn } from "../../../config/common/json";
import { asTree, listAt, valueAt, type Tree } from "../../../config/common/tree";
import { loadYamlDocuments } from "../../../config/common/yaml";
import { network } from "../../../config/schema/network";
import type { Spec } from "../../../config/schema/spec";
import type { Overrides } from "../../shared/setup/overrides";
import type { Description, Finding } from "./description";
import { findingIfAny, loss, note } from "./findings";
import type { FoundCluster } from "./foundCluster";

const plugins = {
  flannel: { ...flannelDaemonSet, configMap: "kube-flannel-cfg", settingsOf: flannelSettings },
  cilium: { ...ciliumDaemonSet, configMap: "cilium-config", settingsOf: ciliumSettings },
};
type Plugin = keyof typeof plugins;

/** Returns the section `network.cni`, which is left out if the cluster has the default, or the user has chosen another plugin. */
export async function describePodNetwork(
  cluster: FoundCluster,
  overrides: Overrides,
): Promise<Description> {
  const cni = (await ourPodNetworkIn(cluster)) ?? { plugin: "none" };
  const chosen = overrides.get("network.cni.plugin", z.unknown()) ?? cni["plugin"];
  const defaults: Tree = network.parse({}).cni;
  const isDefault = cni["plugin"] === defaults["plugin"] && Object.keys(cni).length === 1;
  const isLeftOut = chosen !== cni["plugin"] || (isDefault && !overrides.has("network.cni"));
  return {
    settings: isLeftOut ? {} : { network: { cni } },
    findings: chosen === "none" ? [note("you still manage the pod network")] : [],
  };
}

/** Returns `network.cni` without its defaults; `undefined` if no stack has installed the network, or no stack file can describe it. */
export async function ourPodNetworkIn(cluster: FoundCluster): Promise<Tree | undefined> {
  for (const plugin of Object.keys(plugins) as Plugin[]) {
    const { namespace, name, settingsOf } = plugins[plugin];
    const daemonSet = await cluster.get(`/apis/apps/v1/namespaces/${namespace}/daemonsets/${name}`);
    const annotations = asTree(valueAt(daemonSet, "spec.template.metadata.annotations"));
    if (!Object.keys(configurationAnnotation("")).every((key) => key in annotations)) continue;
    const found = await settingsOf(await configurationOf(cluster, plugin), daemonSet, cluster);
    const defaults: Tree = network.parse({ cni: { plugin } }).cni;
    const differing = Object.entries(found).filter(
      ([key, value]) => value !== undefined && value !== defaults[key],
    );
    const cni = { plugin, ...Object.fromEntries(differing) };
    return network.safeParse({ cni }).success ? cni : undefined;
  }
  return undefined;
}

/** Reports the keys of the network's ConfigMap to which the stack file gives other values, such as those that were edited by hand. */
export async function podNetworkLosses(cluster: FoundCluster, spec: Spec): Promise<Finding[]> {
  const { plugin } = spec.network.cni;
  if (plugin !== "flannel" && plugin !== "cilium") return [];
  const present = await configurationOf(cluster, plugin);
  if (Object.keys(present).length === 0) return [];
  const objects = loadYamlDocuments(podNetworkOf(spec).manifest(undefined) ?? "").map(asTree);
  const wanted = asTree(objects.find(({ kind }) => kind === "ConfigMap")?.["data"]);
  const changed = Object.keys({ ...present, ...wanted }).filter(
    (key) => present[key] !== wanted[key],
  );
  return findingIfAny(changed, (list) =>
    loss(
      `${plugin} restarts, and loses what its ConfigMap ${plugins[plugin].configMap} has in ${list}`,
      "give `network.cni` and `failover` as they were; or keep managing the network yourself, with --set network.cni.plugin=none",
    ),
  );
}

async function configurationOf(cluster: FoundCluster, plugin: Plugin): Promise<Tree> {
  const { namespace, configMap } = plugins[plugin];
  const object = await cluster.get(`/api/v1/namespaces/${namespace}/configmaps/${configMap}`);
  return asTree(object?.["data"]);
}

function flannelSettings(data: Tree, daemonSet: unknown): Promise<Tree> {
  const configuration = jsonIn(String(data["net-conf.json"]));
  const mtu = valueAt(configuration, "Backend.MTU");
  // With dual stack, components/network/flannel.ts has subtracted these bytes.
  const overhead = valueAt(configuration, "EnableIPv6") === true ? 20 : 0;
  return Promise.resolve({
    backend: valueAt(configuration, "Backend.Type"),
    mtu: typeof mtu === "number" ? mtu + overhead : undefined,
    image: firstImageOf(daemonSet, "containers"),
    cniPluginImage: firstImageOf(daemonSet, "initContainers"),
  });
}

async function ciliumSettings(
  data: Tree,
  daemonSet: unknown,
  cluster: FoundCluster,
): Promise<Tree> {
  const operator = await cluster.get(
    `/apis/apps/v1/namespaces/${ciliumDaemonSet.namespace}/deployments/cilium-operator`,
  );
  return {
    routing: data["routing-mode"],
    mtu: Number(data["mtu"]) || undefined,
    encryption: data["enable-wireguard"] === "true" ? "wireguard" : "none",
    replaceKubeProxy: data["kube-proxy-replacement"] === "true",
    exclusive: data["cni-exclusive"] === "false" ? false : undefined,
    image: firstImageOf(daemonSet, "containers"),
    operatorImage: firstImageOf(operator, "containers"),
  };
}

function firstImageOf(workload: unknown, list: "containers" | "initContainers"): unknown {
  return valueAt(listAt(workload, `spec.template.spec.${list}`)[0], "image");
}
