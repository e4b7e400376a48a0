// Writes the lines of a plan about objects in the cluster: kube-proxy, CoreDNS, the pod network, Secrets, and the Nodes' labels and taints.
import { isDeepStrictEqual } from "node:util";

import { valueAt } from "../../../config/common/tree";
import { loadYaml } from "../../../config/common/yaml";
import { firstControlPlaneOf, nodesForPods, nodesOf } from "../../../config/facts/topology";
import { addonParameters } from "../../render/kubernetes/addonParameters";
import { metadataParameter, schedulingParameter } from "../../render/kubernetes/nodeMetadata";
import type { Applied } from "../../state/state";
import { namesOf } from "../members";
import { kubeadmSettings } from "../nodeSettings";
import { action, onHosts, reasonsFor, type Action } from "../plan";
import type { Situation } from "../situation";
import {
  differences,
  flattened,
  formatList,
  ofHosts,
  summarizeChanges,
  type FlatSettings,
} from "../words";

/** Lists the changes of the cluster's own objects. */
export function inClusterActions(situation: Situation): Action[] {
  return [
    ...networkActions(situation),
    ...encryptionActions(situation),
    ...nodeMetadataActions(situation),
  ];
}

function networkActions({ state, wanted, stayingNodeNames }: Situation): Action[] {
  // The step `addons` installs kube-proxy, CoreDNS and the pod network.
  const before = state.applied("addons");
  if (before === undefined) return [];
  const after = addonParameters(wanted, wanted, firstControlPlaneOf(wanted.spec));
  const { cni } = wanted.effective.network;
  const was = daemonSettings(before);
  const is = daemonSettings(after);
  const isEnabled = (addon: string): boolean =>
    valueAt(wanted.effective.kubernetes.cluster, `${addon}.disabled`) !== true;
  const hasProxy = isEnabled("proxy") && !(cni.plugin === "cilium" && cni.replaceKubeProxy);
  const proxyChanges = differences(was.proxy, is.proxy);
  const dnsChanges = differences(was.dns, is.dns);
  // The manifest is empty if the user installs the pod network.
  const updatesNetwork =
    after.CNI_MANIFEST !== "" && reasonsFor("pod-network", "addons", before, after).length > 0;
  const actions: Action[] = [];
  if (hasProxy && proxyChanges.length > 0) {
    const text = `restart kube-proxy on one node at a time: ${summarizeChanges(proxyChanges)}`;
    actions.push(
      action("restart", text, stayingNodeNames, {
        restarts: onHosts(stayingNodeNames, ["kube-proxy"]),
      }),
    );
  }
  if (isEnabled("dns") && dnsChanges.length > 0) {
    const text = `replace the pods of CoreDNS: ${summarizeChanges(dnsChanges)}`;
    actions.push(action("restart", text, [], { interrupts: true }));
  }
  if (updatesNetwork) {
    const text = "update the pod network, whose own pods may restart on one node at a time";
    actions.push(
      action("restart", text, stayingNodeNames, {
        mayRestart: onHosts(stayingNodeNames, ["pod-network"]),
      }),
    );
  }
  return actions;
}

/** Returns the settings whose change restarts kube-proxy or CoreDNS. Kubernetes' version is left out: an upgrade has its own line. */
function daemonSettings(parameters: Applied<"addons">): Record<"proxy" | "dns", FlatSettings> {
  const cluster = kubeadmSettings(parameters);
  const { imageRepository } = cluster;
  return {
    proxy: flattened({
      ...(loadYaml(parameters.KUBE_PROXY_CONFIG ?? "") as object),
      imageRepository,
    }),
    dns: flattened({
      imageRepository: valueAt(cluster, "dns.imageRepository") ?? imageRepository,
      imageTag: valueAt(cluster, "dns.imageTag"),
    }),
  };
}

function encryptionActions({ state, wanted, stayingHosts, hasOnlyOne }: Situation): Action[] {
  // The step `<host>-encrypt` has never succeeded on a host whose API server does not encrypt Secrets yet.
  const doesNotEncryptYet = (name: string): boolean =>
    state.applied(`${name}-encrypt`) === undefined;
  const hosts = wanted.encryptsSecrets
    ? namesOf(stayingHosts, "control-plane").filter(doesNotEncryptYet)
    : [];
  if (hosts.length === 0) return [];
  const text = `restart ${ofHosts("API server", hosts)}, to encrypt all Secrets; that cannot be turned off`;
  const mayRestart = onHosts(hosts, ["kube-apiserver", "kubelet"]);
  return [action("restart", text, hosts, { mayRestart, apiAway: hasOnlyOne.apiServer })];
}

function nodeMetadataActions({ state, wanted: { spec }, stayingNodeNames }: Situation): Action[] {
  // The step `reconcile-members` sets the Nodes' labels and taints.
  const before = metadataIn(state.applied("reconcile-members") ?? {});
  // The Nodes' UIDs are not compared, so none are passed (`[]`).
  const after = metadataIn({
    NODES: metadataParameter(nodesOf(spec), []),
    CONTROL_PLANES: schedulingParameter(spec),
  });
  const changed: string[] = [];
  const evicting: string[] = [];
  for (const name of stayingNodeNames) {
    const was = before.get(name);
    const is = after.get(name);
    // A node that the last run did not list gets no line.
    if (was === undefined || is === undefined || isDeepStrictEqual(was, is)) continue;
    const newTaints = is.taints.filter((taint) => !was.taints.includes(taint));
    if (newTaints.some((taint) => taint.endsWith(":NoExecute"))) evicting.push(name);
    else changed.push(name);
  }
  const caveat = nodesForPods(spec).length > 0 ? "" : "; no node takes pods without tolerations";
  return [
    action(
      "delete",
      `evict the pods of ${formatList(evicting)} that do not tolerate the new taint${caveat}`,
      evicting,
      { interrupts: true },
    ),
    action("change", `change the labels or taints of ${formatList(changed)}${caveat}`, changed),
  ].filter(({ hosts }) => hosts.length > 0);
}

interface NodeMetadata {
  readonly labels: string;
  readonly taints: readonly string[];
  readonly isSchedulable: boolean;
}

/** Reads each node's labels and taints from the parameters of `reconcile-members`, by the node's name. */
function metadataIn(parameters: Applied<"reconcile-members">): Map<string, NodeMetadata> {
  const { NODES = "", CONTROL_PLANES = "" } = parameters;
  // A line of CONTROL_PLANES is "cp1 schedulable" for a node that runs the users' pods. A line of NODES is "NAME UID LABELS TAINTS".
  const controlPlaneLines = new Set(CONTROL_PLANES.split("\n"));
  const byName = new Map<string, NodeMetadata>();
  for (const line of NODES.split("\n")) {
    const [name = "", , labels = "", taints = ""] = line.split(" ");
    const isSchedulable = controlPlaneLines.has(`${name} schedulable`);
    byName.set(name, { labels, taints: taints.split(","), isSchedulable });
  }
  return byName;
}
