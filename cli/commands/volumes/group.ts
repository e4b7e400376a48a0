// Finds the groups of local volumes that `kubeadm-ha volumes` must move together: a pod can only run on a node that has all its volumes.
import { Failure } from "../../../config/common/failure";
import { claimsOf, type Inventory, type Move, type PodWithClaims } from "./claims";
import type { LocalVolume } from "./volume";

/** The unfinished move of a claim, if it has one. */
export function recordedMoveOf({ moves }: Inventory, claim: string): Move | undefined {
  return moves.find(({ volumes }) => claimsOf(volumes).includes(claim));
}

/** The pods that use any of these volumes. */
export function podsOf({ pods }: Inventory, volumes: readonly LocalVolume[]): PodWithClaims[] {
  const claims = claimsOf(volumes);
  return pods.filter((pod) => pod.claims.some((claim) => claims.includes(claim)));
}

/**
 * Returns the group of a claim: its volume, and the volumes on the same node that must move with it. For example, if one pod uses the
 * claims a and b, and another pod uses b and c, all three are one group.
 *
 * @throws Failure if the claim has no local volume.
 */
export function groupOf(inventory: Inventory, claim: string): readonly LocalVolume[] {
  const first = inventory.volumes.find((volume) => volume.claim === claim);
  if (first === undefined)
    throw new Failure(
      `the cluster has no claim ${claim} with a local volume`,
      "see `kubeadm-ha volumes list`",
    );
  let group = [first];
  // Each round adds the other claims of the group's pods, until the group stops growing.
  for (;;) {
    const claimsOfGroup = new Set([
      claim,
      ...podsOf(inventory, group).flatMap(({ claims }) => claims),
    ]);
    const grownGroup = inventory.volumes.filter(
      (volume) => volume.node === first.node && claimsOfGroup.has(volume.claim),
    );
    if (grownGroup.length === group.length) return grownGroup;
    group = grownGroup;
  }
}

/** Returns one claim of each group on a node, to stand for its group. Groups with an unfinished move away from that node come first. */
export function oneClaimPerGroupOn(inventory: Inventory, node: string): string[] {
  const groups = inventory.moves
    .filter(({ from }) => from === node)
    .map(({ volumes }) => claimsOf(volumes));
  for (const volume of inventory.volumes) {
    if (volume.node === node && !groups.flat().includes(volume.claim))
      groups.push(claimsOf(groupOf(inventory, volume.claim)));
  }
  return groups.flatMap(([claim]) => claim ?? []);
}

/** Whether the claim's PersistentVolume is on this node. During a move, this tells whether the claim points to the source or the target. */
export function isBoundTo({ volumes }: Inventory, node: string, claim: string): boolean {
  return volumes.some((volume) => volume.claim === claim && volume.node === node);
}

/** Returns the claims of a move that the user has deleted since the move began. */
export function deletedClaimsOf({ claims }: Inventory, { volumes }: Move): string[] {
  return claimsOf(volumes.filter(({ object }) => !claims.has(object.spec.claimRef?.uid ?? "")));
}
