// Says which data a replacement or a restore loses, as far as the state knows. `kubeadm-ha plan --live` asks the cluster for the rest.
import { isKubernetesNode, volumesDirectoryOf } from "../../config/facts/topology";
import { restoredMember } from "./actions/restore";
import { namesOf } from "./members";
import type { Situation } from "./situation";
import { formatList } from "./words";

/** Returns the plan's `losses`. A loss names all of its hosts, however many they are. */
export function lossesOf(situation: Situation): string[] {
  return [...lostWrites(situation), ...lostVolumes(situation)];
}

function lostWrites({ replacesEtcdData, wanted: { spec } }: Situation): string[] {
  if (!replacesEtcdData) return [];
  return spec.restore?.from === "member"
    ? [`the writes that have not reached the etcd member on ${restoredMember(spec)}`]
    : ["all changes to the cluster's objects since the snapshot"];
}

function lostVolumes({ lost, replacedHosts, wanted: { spec } }: Situation): string[] {
  if (volumesDirectoryOf(spec) === undefined) return [];
  const dead = lost
    .filter(({ role, isMember }) => isMember && isKubernetesNode(role))
    .map(({ name }) => name);
  const replaced = namesOf(replacedHosts, "control-plane", "worker");
  const lossOn = (nodes: readonly string[], condition = ""): string[] =>
    nodes.length === 0
      ? []
      : [`the data of all local volumes on ${formatList(nodes, Infinity)}${condition}`];
  return [...lossOn(dead), ...lossOn(replaced, ", unless the disk stays")];
}
