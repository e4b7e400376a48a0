// The lines of a plan about what is in the cluster itself: kube-proxy, the pod network, Secrets, and the Nodes' labels and taints.
import { load } from "js-yaml";

import { nodesForPods, nodesOf } from "../../../config/facts/topology";
import { valueAt } from "../../../config/schema/fragments/tree";
import { kubeProxyConfiguration } from "../../kubernetes/render/kubeadm";
import { labelsOf, taintsOf } from "../../kubernetes/render/nodeMetadata";
import { podNetworkOf } from "../../network/podNetwork";
import { namesOf } from "../members";
import { action, onHosts, type Action } from "../plan";
import type { Situation } from "../situation";
import { because, differences, flattened, listed, ofHosts } from "../words";

/** Changes of the cluster's own objects. */
export function inClusterActions(situation: Situation): Action[] {
  return [...networkDaemons(situation), ...encryption(situation), ...nodeMetadata(situation)];
}

function networkDaemons({ state, wanted, nodes }: Situation): Action[] {
  const { effective, kubeadm, cniManifest } = wanted;
  const before = state.applied("addons");
  if (before === undefined) return [];
  const { cni } = effective.network;
  const hasProxy =
    !(cni.plugin === "cilium" && cni.replaceKubeProxy) &&
    valueAt(effective.kubernetes.cluster, "proxy.disabled") !== true;
  const [, formerRepository] =
    /^imageRepository: (.*)$/m.exec(before["KUBEADM_CONFIG"] ?? "") ?? [];
  const { imageRepository } = effective.kubernetes.cluster;
  const proxy = differences(
    flattened({
      ...(load(before["KUBE_PROXY_CONFIG"] ?? "") as object),
      imageRepository: formerRepository,
    }),
    flattened({ ...kubeProxyConfiguration(kubeadm), imageRepository }),
  );
  const manifest = podNetworkOf(effective).manifest(cniManifest) ?? "";
  const restart = `restart kube-proxy on one node after the other: ${because(proxy)}`;
  const update = "update the pod network, whose own pods may restart on one node after the other";
  return [
    ...(hasProxy && proxy.length > 0
      ? [action("restart", restart, nodes, { restarts: onHosts(nodes, ["kube-proxy"]) })]
      : []),
    ...(manifest !== "" && manifest !== before["CNI_MANIFEST"]
      ? [action("restart", update, nodes, { mayRestart: onHosts(nodes, ["pod-network"]) })]
      : []),
  ];
}

function encryption({ state, wanted, kept, isAlone }: Situation): Action[] {
  const begins = (name: string): boolean => state.applied(`${name}-encrypt`) === undefined;
  const hosts = wanted.encryptsSecrets ? namesOf(kept, "control-plane").filter(begins) : [];
  if (hosts.length === 0) return [];
  const text = `restart ${ofHosts("API server", hosts)}, to encrypt all Secrets; that cannot be turned off`;
  const mayRestart = onHosts(hosts, ["kube-apiserver", "kubelet"]);
  return [action("restart", text, hosts, { mayRestart, apiAway: isAlone.apiServer })];
}

function nodeMetadata({ state, wanted: { spec }, nodes }: Situation): Action[] {
  const before = state.applied("reconcile-members");
  const byName = (lines = ""): Map<string | undefined, string[]> =>
    new Map(lines.split("\n").map((line) => [line.split(" ")[0], line.split(" ")]));
  const [metadata, scheduling] = [byName(before?.["NODES"]), byName(before?.["CONTROL_PLANES"])];
  const kept = new Set(nodes);
  const [changed, evicting]: [string[], string[]] = [[], []];
  for (const node of nodesOf(spec).filter(({ name }) => kept.has(name) && metadata.has(name))) {
    const [, , labels, taints = ""] = metadata.get(node.name) ?? [];
    const wasSchedulable = scheduling.get(node.name)?.[1] === "schedulable";
    const isSchedulable = "schedulable" in node && node.schedulable === true;
    const added = taintsOf(node)
      .split(",")
      .filter((one) => !taints.split(",").includes(one));
    if (added.some((taint) => taint.endsWith(":NoExecute"))) evicting.push(node.name);
    else if (
      labels !== labelsOf(node) ||
      taints !== taintsOf(node) ||
      wasSchedulable !== isSchedulable
    )
      changed.push(node.name);
  }
  const left = nodesForPods(spec).length > 0 ? "" : "; no node takes pods without tolerations";
  return [
    action(
      "delete",
      `evict the pods of ${listed(evicting)} that do not tolerate the new taint${left}`,
      evicting,
      { interrupts: true },
    ),
    action("change", `change the labels or taints of ${listed(changed)}${left}`, changed),
  ].filter(({ hosts }) => hosts.length > 0);
}
