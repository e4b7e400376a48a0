// Plans the move of a local volume to another node, for `kubeadm-ha volumes move`: what is still to do, and whether that is safe.
//
// The cluster keeps a record of an unfinished move, but a restore of etcd can undo that record. So only the volume's directories on the
// nodes say where the data are. Pods can only mount a `live` directory, and a move takes the directories through these states:
//   source: live -> outgoing -> sent-to-TARGET -> deleted
//   target: incoming -> verified -> live
// A node can have several directories of one volume, so each volume has a list of states on each node (`copies`).
import { formatList } from "../../../components/plan/words";
import { asFailure, Failure } from "../../../config/common/failure";
import type { AffectedApplication } from "../../shared/turns/preview";
import { claimsOf, type Inventory, type Move, type MovingVolume } from "./claims";
import { deletedClaimsOf, groupOf, isBoundTo, podsOf, recordedMoveOf } from "./group";
import { holdersOf } from "./search";
import type { VolumeSite } from "./site";
import { chooseTarget } from "./target";
import { targetPathOf, whyUnmovable } from "./volume";

/** What is left to do for a move. */
export interface MovePlan {
  readonly move: Move;
  /** Whether an earlier call of the command has begun the move, so that the cluster has a record of it. */
  readonly isRecorded: boolean;
  /** The volumes whose data are not on the target yet. */
  readonly toCopy: readonly MovingVolume[];
  /** The size of the volumes that are still to copy. */
  readonly bytes: number;
  readonly files: number;
  /** How many bytes the target can take. */
  readonly room: number;
  /** What stopping the volumes' pods does to their applications. */
  readonly applications: readonly AffectedApplication[];
  /** How many pods have the claims now, including pods that are terminating. */
  readonly pods: number;
}

/** What the user asks for. */
export interface MoveRequest {
  readonly claim: string;
  /** The target. Default: the suitable node with the most room. */
  readonly to: string | undefined;
  /** When several moves are planned together: the bytes that the earlier moves will take, by target node. */
  readonly promised?: ReadonlyMap<string, number>;
}

/** Plans the move of a claim, and of the claims that must move with it, without changing anything. @throws Failure if it is not safe. */
export async function planMove(
  site: VolumeSite,
  inventory: Inventory,
  request: MoveRequest,
): Promise<MovePlan> {
  const recorded = recordedMoveOf(inventory, request.claim);
  const volumes = recorded?.volumes ?? movingVolumesOf(site, inventory, request.claim);
  const from = volumes[0]?.node ?? "";
  const to = request.to ?? recorded?.to;
  if (recorded !== undefined && to !== recorded.to) throw unfinishedMoveFailure(site, recorded);

  const sourceStates = await directoryStatesOnSource(site, inventory, volumes, recorded);
  // If the source has nothing to send of a volume, the target must have its data. The source has then either marked its directory as sent,
  // or has no directory of the volume any more.
  const toCopy = volumes.filter((_, i) => sourceStates[i]?.some(isUnsent));
  const expectedOnTarget = volumes.filter((volume) => !toCopy.includes(volume));
  const markedAsSent = volumes.filter((_, i) => sourceStates[i]?.includes(`sent-to-${to}`));
  const targetDirectories =
    to === undefined || expectedOnTarget.length === 0
      ? []
      : await site.directories.look(
          to,
          expectedOnTarget.map(({ targetPath }) => targetPath),
        );
  const targetStates = targetDirectories.map(({ copies }) => copies);
  const progress = { from, to, expectedOnTarget, markedAsSent, targetStates, recorded };
  await requireDataOnTarget(site, progress);
  const isLiveOnTarget = targetStates.flat().includes("live");
  // If the user has deleted a claim meanwhile, the move must be called off, unless pods can already mount the data on the target.
  if (recorded !== undefined && !isLiveOnTarget) refuseDeletedClaims(site, inventory, recorded);

  const allPods = podsOf(inventory, volumes);
  const pods = allPods.filter(({ isEnding }) => !isEnding);
  // If the target has all data already, nothing needs to be measured, and no pod needs to be stopped.
  const { node: target, ...copyPlan } =
    to !== undefined && toCopy.length === 0
      ? { node: to, room: 0, bytes: 0, files: 0, applications: [] }
      : await planCopy(site, toCopy, volumes, { ...request, to });
  const move = recorded ?? {
    from,
    to: target,
    volumes,
    // The move records how many pods ran before it. Pending pods count if nothing is left to copy: after a restore of etcd, such pods are
    // only waiting for their data.
    running: pods.filter(({ isPending }) => !isPending || toCopy.length === 0).length,
    ready: pods.filter(({ isReady }) => isReady).map(({ application }) => application),
  };
  return { move, isRecorded: recorded !== undefined, toCopy, pods: allPods.length, ...copyPlan };
}

/** Returns the failure for a claim whose earlier move is in the way. */
export function unfinishedMoveFailure(site: VolumeSite, { from, to, volumes }: Move): Failure {
  const [claim = ""] = claimsOf(volumes);
  return new Failure(
    `the move of ${formatList(claimsOf(volumes))} from ${from} to ${to} is unfinished`,
    `finish it with ${site.command("move", claim, "--to", to)}, or call it off with ${site.command("cancel", claim)}`,
  );
}

/** Whether a directory on the source, in this state, still has to be copied to the target. */
const isUnsent = (state: string): boolean => state === "live" || state === "outgoing";

/** Returns the volume of a claim, and those that a pod uses together with it. @throws Failure if one of them cannot move now. */
function movingVolumesOf(site: VolumeSite, inventory: Inventory, claim: string): MovingVolume[] {
  return groupOf(inventory, claim).map((volume) => {
    const earlier = recordedMoveOf(inventory, volume.claim);
    if (earlier !== undefined) throw unfinishedMoveFailure(site, earlier);
    const why = whyUnmovable(volume);
    if (why === undefined) return { ...volume, targetPath: targetPathOf(site.spec, volume) };
    const tie = volume.claim === claim ? "" : `, which a pod uses together with ${claim},`;
    throw new Failure(
      `the claim ${volume.claim}${tie} cannot be moved: ${why}`,
      "stop the application, and copy its data into a new claim, for example with pv-migrate",
    );
  });
}

/**
 * Returns the states of each volume's directories on the source. An unreachable source counts as empty if a claim is bound to the target.
 *
 * @param recorded the cluster's record of this move, if an earlier call has begun it.
 */
async function directoryStatesOnSource(
  site: VolumeSite,
  inventory: Inventory,
  volumes: readonly MovingVolume[],
  recorded: Move | undefined,
): Promise<readonly (readonly string[])[]> {
  const from = volumes[0]?.node ?? "";
  // A source that has left the stack file is not contacted, and counts as having nothing.
  if (!site.hasNode(from)) return [];
  const paths = volumes.map(({ path }) => path);
  const directories = await site.directories.look(from, paths).catch(asFailure);
  if (directories instanceof Failure) {
    const isBoundToTarget =
      recorded && volumes.some(({ claim }) => isBoundTo(inventory, recorded.to, claim));
    if (isBoundToTarget) return [];
    throw directories;
  }
  for (const [i, { copies, disk }] of directories.entries()) {
    if (disk.isMissing)
      throw new Failure("the disk for its volumes is not mounted", { host: from, fix: "mount it" });
    if (copies.includes("live") && copies.includes("outgoing"))
      throw new Failure(`something has created ${paths[i]} again during the move`, {
        host: from,
        fix: "move that directory away, and try again; the data are beside it, in the directory whose name ends with .outgoing",
      });
  }
  return directories.map(({ copies }) => copies);
}

interface MoveProgress {
  readonly from: string;
  readonly to: string | undefined;
  /** The volumes that the source no longer has to send. */
  readonly expectedOnTarget: readonly MovingVolume[];
  /** The volumes that the source has marked as `sent-to-TARGET`. */
  readonly markedAsSent: readonly MovingVolume[];
  /** For each of `expectedOnTarget`, the states of its directories on the target. */
  readonly targetStates: readonly (readonly string[])[];
  readonly recorded: Move | undefined;
}

/** Checks that the target has the data that have left the source. @throws Failure */
async function requireDataOnTarget(
  site: VolumeSite,
  { from, to, expectedOnTarget, markedAsSent, targetStates, recorded }: MoveProgress,
): Promise<void> {
  for (const [i, volume] of expectedOnTarget.entries()) {
    const states = targetStates[i] ?? [];
    if (states.includes("live")) continue;
    // A verified copy may be a stale leftover of a move that was called off. It only counts if the source has marked the volume as sent,
    // or if the move is recorded and no node has the data otherwise (`holdersOf` searches all nodes).
    if (states.includes("verified")) {
      if (markedAsSent.includes(volume)) continue;
      const isLastCopy = recorded && (await holdersOf(site, [volume])).flat().length === 0;
      if (isLastCopy) continue;
    }
    const onSource = site.hasNode(from) ? `not on ${from}` : `on ${from}, which has left the stack`;
    const onTarget = to === undefined ? "" : `, and ${to} does not have them`;
    const callOff = recorded
      ? `call the move off with ${site.command("cancel", volume.claim)}; then `
      : "";
    throw new Failure(
      `the data of ${volume.claim} are ${onSource}${onTarget}`,
      `${callOff}${site.command("list")} looks for them on all nodes`,
    );
  }
}

function refuseDeletedClaims(site: VolumeSite, inventory: Inventory, move: Move): void {
  const deleted = deletedClaimsOf(inventory, move);
  if (deleted[0] === undefined) return;
  throw new Failure(
    `${formatList(deleted)} has been deleted during its move`,
    `call the move off with ${site.command("cancel", deleted[0])}`,
  );
}

/** Measures the volumes that are still to copy, and chooses or checks the target. @throws Failure for device files and mount points. */
async function planCopy(
  site: VolumeSite,
  toCopy: readonly MovingVolume[],
  volumes: readonly MovingVolume[],
  { to, promised = new Map() }: MoveRequest,
): Promise<Pick<MovePlan, "bytes" | "files" | "room" | "applications"> & { node: string }> {
  const from = volumes[0]?.node ?? "";
  const sourcePaths = toCopy.map(({ path }) => path);
  const [sizes, podCheck] = await Promise.all([
    site.directories.measure(from, sourcePaths),
    site.claims.checkPods(from, volumes),
  ]);
  for (const [i, { devices, mounts }] of sizes.entries()) {
    if (devices + mounts === 0) continue;
    const what = devices > 0 ? "has a device file" : "is or has a mount point, or is a link";
    throw new Failure(`${toCopy[i]?.path} ${what}, which no move carries`, {
      host: from,
      fix: devices > 0 ? "delete what `find -type b,c` lists there" : "see `findmnt` there",
    });
  }
  const bytes = sizes.reduce((sum, size) => sum + size.bytes, 0);
  const files = sizes.reduce((sum, size) => sum + size.files, 0);
  const paths = toCopy.map(({ targetPath }) => targetPath);
  const target = await chooseTarget(site, {
    from,
    to,
    paths,
    bytes,
    files,
    podCheck,
    promised,
  });
  return { ...target, bytes, files, applications: podCheck.applications };
}
