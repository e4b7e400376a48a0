// Refuses changes that a running cluster cannot make, such as another pod subnet or pod network, or another parent of its Pulumi component.
// Below, `was` is always a value in the cluster, and `is` a value in the stack file.
import { minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import { fixedSettings } from "../../render/kubernetes/fixedSettings";
import { networkCheckParameters } from "../../render/kubernetes/networkCheck";
import { clusterType } from "../../state/urns";
import type { Situation } from "../situation";

/**
 * Refuses changes of the settings that are fixed when the cluster is created. Their previous values are those of the step `check-members`,
 * which compares them with the cluster's record in each run. If that step has not succeeded yet, the values of the step `init` count.
 */
export function fixedSettingRefusals(situation: Situation): Objection[] {
  const { state, wanted } = situation;
  const checked = state.applied("check-members") ?? state.applied("init") ?? {};
  const was = settingsIn(checked.SETTINGS);
  const is = settingsIn(fixedSettings(wanted.kubeadm, wanted.spec.etcd.topology));
  // The endpoint is among these settings, but a cluster can move to another endpoint. `endpointRefusals` checks such a move.
  is.delete("endpoint");

  const { before, after } = ciliumSettings(situation);
  // Two settings of Cilium are fixed too, because a run tries each change of the pod network on one node first. Another `routing` would cut
  // that node off from the others, and another `replaceKubeProxy` would leave it with two implementations of Services.
  if (before !== undefined && after !== undefined) {
    for (const key of ["routing", "replaceKubeProxy"] as const) {
      was.set(`network.cni.${key}`, before[key]);
      is.set(`network.cni.${key}`, after[key]);
    }
  }

  // A setting that the last run did not record, or whose value a preview does not know, cannot be compared.
  const changed = [...is].filter(
    ([key, value]) => was.has(key) && was.get(key) !== value && !wanted.isUnknown(value),
  );
  return [
    ...changed.map(([key, value]) => ({
      problem: `${key} is ${was.get(key)} in the cluster, ${value} in the stack file; it cannot change in a running cluster`,
      fix: `set ${key} to ${was.get(key)}, or create a new cluster`,
    })),
    ...dualStackRefusals(was, is),
    ...podNetworkRefusals(situation),
    ...ciliumVersionRefusals(situation),
  ];
}

/**
 * Warns of a change of Cilium's encryption, which the user must first make by hand. The plan cannot see whether that has happened, so it
 * only warns. The run asks the cluster, and refuses if it must.
 */
export function encryptionWarnings(situation: Situation): Objection[] {
  const { before, after } = ciliumSettings(situation);
  if (before === undefined || after === undefined) return [];
  // Nodes with different encryption settings only lose contact with each other if `routing` is `tunnel`.
  if (after.routing !== "tunnel" || before.encryption === after.encryption) return [];
  return [
    {
      problem:
        "network.cni.encryption changes, which the run will refuse unless Cilium has the new setting already",
      fix: "revert it, or first change it by hand (kubeadm-ha/docs/configure/pod-networks.md#turn-wireguard-on-or-off)",
    },
  ];
}

/** Refuses to add or remove IPv6. A Node gets its pod ranges when it is created, and never a second range later. */
function dualStackRefusals(
  was: ReadonlyMap<string, string>,
  is: ReadonlyMap<string, string>,
): Objection[] {
  const pods = "network.ipv6.podSubnet";
  const services = "network.ipv6.serviceSubnet";
  // Every cluster has an IPv4 pod subnet. If `was` lacks it, the state has no settings at all, and there is nothing to compare.
  if (!was.has("network.podSubnet") || was.has(pods) === is.has(pods)) return [];
  return [
    is.has(pods)
      ? {
          problem:
            "the cluster has only IPv4, and the stack file has network.ipv6; a running cluster cannot get dual stack",
          fix: "remove network.ipv6 and each ipv6Address, or create a new cluster",
        }
      : {
          problem:
            "the cluster has dual stack, and the stack file lacks network.ipv6; a running cluster cannot lose IPv6",
          fix: `set ${pods} to ${was.get(pods)} and ${services} to ${was.get(services)}, and give each node its ipv6Address back; or create a new cluster`,
        },
  ];
}

/** Parses lines such as `network.podSubnet=10.244.0.0/16`. */
function settingsIn(lines = ""): Map<string, string> {
  return new Map(
    [...lines.matchAll(/^([^=\n]+)=(.*)$/gm)].map(([, key = "", value = ""]) => [key, value]),
  );
}

/**
 * Returns the built-in pod network that the cluster has: the plugin's name, and for Cilium its settings as {@link parseCiliumSettings}
 * takes them. The result is empty if the cluster has another network, or none yet.
 */
function installedNetwork({ state }: Situation): { plugin?: string; cilium?: string } {
  // The releases that did not record the plugin had no other built-in network than flannel.
  const { NETWORK_PLUGIN: plugin = "flannel", CILIUM_SETTINGS: cilium = "" } =
    state.applied("check-members") ?? {};
  // A run may fail between checking a network and installing it. It is installed if the manifest of the step `addons` names the plugin.
  const manifest = state.applied("addons")?.CNI_MANIFEST ?? "";
  return isBuiltInPlugin(plugin) && manifest.includes(plugin) ? { plugin, cilium } : {};
}

function isBuiltInPlugin(plugin: string): boolean {
  return plugin === "flannel" || plugin === "cilium";
}

type CiliumSettings = Record<"version" | "routing" | "replaceKubeProxy" | "encryption", string>;

/** Returns Cilium's settings in the cluster (`before`) and in the stack file (`after`). Each is `undefined` with another pod network. */
function ciliumSettings(
  situation: Situation,
): Record<"before" | "after", CiliumSettings | undefined> {
  const { effective, cniManifest } = situation.wanted;
  return {
    before: parseCiliumSettings(installedNetwork(situation).cilium),
    after: parseCiliumSettings(networkCheckParameters(effective, cniManifest).CILIUM_SETTINGS),
  };
}

/** The parameter `CILIUM_SETTINGS` has four words, or is empty with another pod network. */
function parseCiliumSettings(words = ""): CiliumSettings | undefined {
  const [version = "", routing = "", replaceKubeProxy = "", encryption = ""] = words.split(" ");
  return encryption === "" ? undefined : { version, routing, replaceKubeProxy, encryption };
}

/**
 * Refuses a switch between flannel and Cilium. A switch to or from the user's own network is checked during the run instead, by
 * `check-members`, because that step can look at the cluster.
 */
function podNetworkRefusals(situation: Situation): Objection[] {
  const { plugin: was } = installedNetwork(situation);
  const { plugin: is } = situation.wanted.spec.network.cni;
  if (was === undefined || was === is || !isBuiltInPlugin(is)) return [];
  const source =
    is === "cilium" ? "has cilium, or names none and so gets that default" : `has ${is}`;
  return [
    {
      problem: `${was} is the cluster's pod network, and the stack file ${source}`,
      fix: `to keep ${was}, write the line \`cni: { plugin: ${was} }\` below \`network:\`. To get ${is}, move your workloads to a new cluster; or accept that all pods are disconnected: run \`pulumi up\` with the plugin none, which says how to remove ${was}, and then with ${is} (kubeadm-ha/docs/configure/pod-networks.md)`,
    },
  ];
}

/** Refuses to skip a minor version of Cilium. The version comes with the release of kubeadm-ha. */
function ciliumVersionRefusals(situation: Situation): Objection[] {
  const { before, after } = ciliumSettings(situation);
  if (before === undefined || after === undefined) return [];
  const minorDistance = minor(after.version) - minor(before.version);
  if (Math.abs(minorDistance) < 2) return [];
  return [
    {
      problem: `the cluster has Cilium ${before.version}, and this kubeadm-ha has ${after.version}; Cilium changes by one minor version at a time`,
      fix: `first run \`pulumi up\` with a release of kubeadm-ha that has Cilium 1.${minor(before.version) + Math.sign(minorDistance)}: kubeadm-ha/CHANGELOG.md`,
    },
  ];
}

/** Refuses a component with another parent and no alias. Pulumi would take it for a new cluster, and erase the existing one. */
export function parentRefusals({ state }: Situation): Objection[] {
  const { unaliasedUrn: urn } = state.surroundings;
  if (urn === undefined) return [];
  // In the URN of a component without a parent, its type stands alone between `::`. A parent's type would come before it, with a `$`.
  const hadParent = !urn.includes(`::${clusterType}::`);
  const alias = hadParent ? `"${urn}"` : "{ parent: pulumi.rootStackResource }";
  return [
    {
      problem: `the component ${state.cluster} has another parent than in the state, so Pulumi would erase its hosts and delete its CAs`,
      fix: `give the component the option \`aliases: [${alias}]\`, or its previous parent`,
    },
  ];
}
