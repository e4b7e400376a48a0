// Chooses the node to which `kubeadm-ha volumes` moves local volumes. The node must be able to run their pods, and have room for the data.
import { asFailure, Failure } from "../../../config/common/failure";
import { nodesForPods, nodesOf } from "../../../config/facts/topology";
import { inPool } from "../../shared/hosts/pool";
import { sizeText } from "../../shared/terminal/sizeText";
import type { PodCheck } from "./claims";
import type { Place } from "./directories";
import type { VolumeSite } from "./site";

/** By default, the kubelet deletes images and evicts pods if less than this share of its file system is free. */
const kubeletsShare = 0.15;

/** What a move asks of its target. */
export interface TargetRequirements {
  /** The node that has the volumes now. */
  readonly from: string;
  /** The node that the user has named. Default: the suitable node with the most room. */
  readonly to: string | undefined;
  /** The volumes' directories on the target. */
  readonly paths: readonly string[];
  /** The size of all the volumes' data, in bytes and in files. */
  readonly bytes: number;
  readonly files: number;
  /** The applications whose pods use the volumes, and for each node why it could not run these pods. */
  readonly podCheck: PodCheck;
  /** By node: the bytes that are reserved there for moves which were planned before this one, and have not run yet. */
  readonly promised: ReadonlyMap<string, number>;
}

/** A node that can take the volumes. */
export interface MoveTarget {
  readonly node: string;
  /** How many bytes the node can take. */
  readonly room: number;
}

/** Checks the named node, or picks the suitable node with the most room. @throws Failure with each node's reason if none is suitable. */
export async function chooseTarget(
  site: VolumeSite,
  requirements: TargetRequirements,
): Promise<MoveTarget> {
  const { from, to, podCheck } = requirements;
  // If no pod uses the volumes, their application's tolerations are unknown. Then only nodes that take pods without tolerations count.
  const nodes = podCheck.applications.length === 0 ? nodesForPods(site.spec) : nodesOf(site.spec);
  const others = nodes.filter(({ name, maintenance }) => name !== from && !maintenance);
  const names = to === undefined ? others.map(({ name }) => name) : [to];
  const checks = await inPool(names, (node) => checkNode(site, node, requirements));
  const suitable = checks.filter((check) => "room" in check);
  const [best] = suitable.toSorted((a, b) => b.room - a.room);
  if (best !== undefined) return best;
  const reasons = checks.flatMap((check) => ("reason" in check ? check.reason : [])).slice(0, 10);
  const fix = "remove that obstacle, or choose or add another node";
  if (to !== undefined) throw new Failure(reasons.join(""), fix);
  throw new Failure(["no other node can take the data", ...reasons].join("\n    "), fix);
}

/** Returns the node as a target, or the reason why it is not suitable. */
async function checkNode(
  site: VolumeSite,
  node: string,
  requirements: TargetRequirements,
): Promise<MoveTarget | { readonly reason: string }> {
  const { podCheck, paths, bytes, files, promised } = requirements;
  const hasJoined = Object.hasOwn(podCheck.obstacles, node);
  const obstacle = hasJoined ? podCheck.obstacles[node] : "it has not joined the cluster";
  if (obstacle !== null) return { reason: `${node} cannot run the pods: ${obstacle}` };
  const places = await site.directories.look(node, paths).catch(asFailure);
  if (places instanceof Failure) return { reason: places.message };
  // A copy that an interrupted move has left will be deleted before the new copy is made, so its space and its inodes count as free.
  const hasOldCopy = places.some(({ copies }) => copies.some(isUnusedCopy));
  const oldCopyBytes = hasOldCopy ? bytes : 0;
  const room = Math.min(...places.map(roomIn)) - (promised.get(node) ?? 0) + oldCopyBytes;
  for (const { copies, disk } of places) {
    if (disk.isMissing) return { reason: `${node} has not mounted the disk for its volumes` };
    if (copies.includes("live"))
      return {
        reason: `${node} has a directory of this volume already: move it away, if it does not have the newest data`,
      };
    const limitsInodes = disk.inodes > 0;
    if (limitsInodes && disk.freeInodes < files && !hasOldCopy)
      return { reason: `${node} has ${disk.freeInodes} free inodes, and the data need ${files}` };
  }
  if (room >= bytes) return { node, room };
  const reserve = places.some(({ disk }) => disk.isKubelets)
    ? `, besides the ${kubeletsShare * 100} % that its kubelet wants to be free`
    : "";
  return {
    reason: `${node} has room for ${sizeText(Math.max(0, room))}${reserve}, and the data need ${sizeText(bytes)}`,
  };
}

/** Whether a directory in this state is a copy that a move has made, and that no pod uses yet. */
const isUnusedCopy = (state: string): boolean => state === "incoming" || state === "verified";

/** The free bytes that volumes may take. If the kubelet's directory is on the same file system (`isKubelets`), its share stays free. */
function roomIn({ disk }: Place): number {
  return disk.freeBytes - (disk.isKubelets ? disk.bytes * kubeletsShare : 0);
}
