// Calls off the move of local volumes between two nodes, after a failed copy or for `kubeadm-ha volumes cancel`: the pods on the source get
// their data back. The source is the node `from`, and the target is the node `to`. `Place` in directories.ts has the states of a volume's
// directory.
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import { warn } from "../../shared/terminal/print";
import { claimsOf, type Inventory, type Move, type MovingVolume } from "./claims";
import { deletedClaimsOf, groupOf, isBoundTo } from "./group";
import { holdersOf } from "./search";
import type { VolumeSite } from "./site";
import { whyUnmovable } from "./volume";

/** What calling a move off has to do. */
export interface CallOffPlan {
  readonly move: Move;
  /** Whether the claims must be bound to the source again, because the move may have changed a PersistentVolume. */
  readonly rebinds: boolean;
  /** Whether the source still has the data of all volumes. If not, the target's copies stay. */
  readonly hasSource: boolean;
  /** Whether the target has lost its copy after the claims were bound to it. Whatever the pods have written there is then lost. */
  readonly losesWrites: boolean;
}

/**
 * Decides how to call a move off, and changes nothing.
 *
 * @throws Failure if the move can only be finished, because the target may have newer data, or has the only copy.
 */
export async function planCallOff(
  site: VolumeSite,
  inventory: Inventory,
  recordedMove: Move,
): Promise<CallOffPlan> {
  const { from, to } = recordedMove;
  const deletedClaims = deletedClaimsOf(inventory, recordedMove);
  // Binding the volume of a deleted claim again could let Kubernetes delete its directory, which the user may have meant to keep.
  const volumes = recordedMove.volumes.map((volume) =>
    deletedClaims.includes(volume.claim) ? withRetainPolicy(volume) : volume,
  );
  const move = { ...recordedMove, volumes };
  const claims = claimsOf(volumes);
  const paths = volumes.map(({ path }) => path);
  const sourceStates = await directoryStatesOn(site, from, paths);
  const allSourcesAreIn = (...states: string[]): boolean =>
    paths.every((_, i) => sourceStates[i]?.some((state) => states.includes(state)));

  // In the usual case the source has handed nothing over, so no pod can have written on the target.
  if (allSourcesAreIn("live", "outgoing")) {
    const rebinds = !claims.every((claim) => isBoundTo(inventory, from, claim));
    return { move, rebinds, hasSource: true, losesWrites: false };
  }

  // Otherwise the source has handed a volume over, or has lost it. The target's directories then decide.
  const hasSource = allSourcesAreIn("live", "outgoing", `sent-to-${to}`);
  const targetPaths = volumes.map(({ targetPath }) => targetPath);
  const targetStates = await directoryStatesOn(site, to, targetPaths);
  const allCopiesVerified = targetPaths.every((_, i) => targetStates[i]?.includes("verified"));
  // A move can only be finished if all copies are verified, and the user has deleted none of its claims.
  const canFinish = allCopiesVerified && deletedClaims.length === 0;
  const isBoundToTarget = claims.some((claim) => isBoundTo(inventory, to, claim));
  const refusal = (reason: string): Failure =>
    new Failure(
      `the move cannot be called off, because ${reason}`,
      `finish it with ${site.command("move", claims[0] ?? "", "--to", to)}`,
    );

  const mayHaveNewWrites = targetStates.flat().includes("live");
  const isTargetInCharge = isBoundToTarget && canFinish;
  if (mayHaveNewWrites || isTargetInCharge) throw refusal(`${to} has taken the data over`);
  if (!hasSource && canFinish) {
    // The target's verified copy may be the only one left, and then the move must be finished. But if a third node has the data, as after a
    // restore of etcd, that copy is stale, and the move can be called off.
    const otherHolders = (await holdersOf(site, volumes)).flat();
    if (otherHolders.length === 0) throw refusal(`${from} no longer has the data`);
  }
  // The claims point to the target, but its copy is gone. So pods may have run there, and the source only has the data from before.
  const losesWrites = isBoundToTarget && hasSource && !allCopiesVerified;
  return { move, rebinds: true, hasSource, losesWrites };
}

/** Gives a volume the reclaim policy `Retain`, so that its directory outlives its claim. */
function withRetainPolicy(volume: MovingVolume): MovingVolume {
  const spec = { ...volume.object.spec, persistentVolumeReclaimPolicy: "Retain" };
  return { ...volume, object: { ...volume.object, spec } };
}

/** Returns for each path the states of the directories that a node has for that volume. A node that has left the stack has none. */
async function directoryStatesOn(
  site: VolumeSite,
  node: string,
  paths: readonly string[],
): Promise<string[][]> {
  const places = site.hasNode(node) ? await site.directories.look(node, paths) : [];
  if (places.some(({ disk }) => disk.isMissing))
    throw new Failure("the disk for its volumes is not mounted", { host: node, fix: "mount it" });
  return places.map(({ copies }) => copies);
}

/** Gives the volumes back to the pods on the source. @throws Failure */
export async function callOff(site: VolumeSite, plan: CallOffPlan): Promise<void> {
  const { claims, directories } = site;
  const { move, rebinds, hasSource } = plan;
  // The claims return to the source first, so that none is bound to the target when the source's data can change again.
  if (rebinds) await claims.bind(move, "from");
  if (site.hasNode(move.from)) await directories.change("put-back", move);
  if (hasSource) await claims.restart(move, "from");
  // The target's copy is deleted last, and only if the source has the data.
  await claims.forget(move);
  if (!hasSource || !site.hasNode(move.to)) return;
  await directories.change("drop-copy", move).catch((error: unknown) => {
    warn(
      failureText(
        `${move.to} may keep a copy, which no pod uses: ${asFailure(error).problem}`,
        "delete the directories `.pvc-*.incoming` and `.pvc-*.verified` beside its volumes",
      ),
    );
  });
}

/**
 * Reconstructs a move whose record a restore of etcd has removed, from the source's `outgoing` directories. Returns `undefined` if there
 * are none. The target is unknown, so `to` is empty. No node has that name, so calling the move off skips the target.
 */
export async function unrecordedMoveOf(
  site: VolumeSite,
  inventory: Inventory,
  claim: string,
): Promise<Move | undefined> {
  const volumes = groupOf(inventory, claim)
    .filter((volume) => whyUnmovable(volume) === undefined)
    .map((volume) => ({ ...volume, targetPath: volume.path }));
  const from = volumes[0]?.node;
  if (from === undefined) return undefined;
  const paths = volumes.map(({ path }) => path);
  const states = await directoryStatesOn(site, from, paths);
  const outgoingVolumes = volumes.filter((_, i) => states[i]?.includes("outgoing"));
  // `running` and `ready` describe the pods before the move, which are unknown too.
  return outgoingVolumes.length === 0
    ? undefined
    : { from, to: "", volumes: outgoingVolumes, running: 0, ready: [] };
}
