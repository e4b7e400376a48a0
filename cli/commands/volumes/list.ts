// `kubeadm-ha volumes list` shows the local volumes, and checks that each node really has the data of its PersistentVolumeClaims.
import { lostVolumeFix } from "../../../components/text/missingVolume";
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import { inPool } from "../../shared/hosts/pool";
import { sizeText } from "../../shared/terminal/sizeText";
import { table } from "../../shared/terminal/table";
import type { Inventory } from "./claims";
import { podsOf, recordedMoveOf } from "./group";
import { unfinishedMoveFailure } from "./plan";
import { holdersOf } from "./search";
import type { VolumeSite } from "./site";
import { whyUnmovable, type LocalVolume } from "./volume";

/** A local volume. `--json` prints these, so their fields must keep their meaning. */
export interface ListedVolume {
  /** The PersistentVolumeClaim, as `namespace/name`. */
  readonly claim: string;
  /** The PersistentVolume's name. */
  readonly volume: string;
  /** The node to which the claim is bound, or the source of an unfinished move. */
  readonly node: string;
  readonly path: string;
  /** `null` if the volume cannot be moved, or has a problem. */
  readonly bytes: number | null;
  readonly pods: readonly string[];
  /** Why the volume is fixed to its node, and cannot be moved. The field is missing if the volume can be moved. */
  readonly fixed?: string;
  /** Only there if pods cannot use the data, or if that is unknown. */
  readonly problem?: { readonly text: string; readonly fix: string | null };
}

/** What a node says about a volume that is bound to it. */
type Lookup =
  | { readonly kind: "found"; readonly bytes: number }
  | { readonly kind: "absent" }
  | { readonly kind: "failed"; readonly failure: Failure };

const failed = (failure: Failure): Lookup => ({ kind: "failed", failure });

/** Lists the volumes, and asks their nodes for the data. */
export async function listVolumes(site: VolumeSite, inventory: Inventory): Promise<ListedVolume[]> {
  // The nodes are only asked for volumes that can be moved, and are not being moved. An unfinished move is itself the volume's problem.
  const moving = inventory.moves.flatMap(({ volumes }) => volumes);
  const notMoving = inventory.volumes.filter(({ claim }) => !recordedMoveOf(inventory, claim));
  const movable = notMoving.filter((volume) => whyUnmovable(volume) === undefined);
  const lookups = await lookUp(site, movable);
  return [...moving, ...notMoving].map((volume) => {
    const { claim, node, path, object } = volume;
    const move = recordedMoveOf(inventory, claim);
    const lookup = move ? failed(unfinishedMoveFailure(site, move)) : lookups.get(claim);
    const fixed = whyUnmovable(volume);
    return {
      claim,
      volume: object.metadata.name,
      node,
      path,
      bytes: lookup?.kind === "found" ? lookup.bytes : null,
      pods: podsOf(inventory, [volume]).map(({ name }) => name),
      ...(fixed !== undefined && { fixed }),
      ...(lookup?.kind === "failed" && { problem: listedProblemOf(lookup.failure) }),
    };
  });
}

function listedProblemOf({ problem, host, fix }: Failure): NonNullable<ListedVolume["problem"]> {
  return { text: failureText(problem, undefined, host), fix: fix ?? null };
}

/** Returns the result for each volume, by its claim. If a volume's node lacks the data or does not answer, all nodes are searched. */
async function lookUp(
  site: VolumeSite,
  volumes: readonly LocalVolume[],
): Promise<Map<string, Lookup>> {
  const nodes = [...new Set(volumes.map(({ node }) => node))];
  const answersByNode = await inPool(nodes, (node) => {
    const volumesOfNode = volumes.filter((volume) => volume.node === node);
    return askNode(site, node, volumesOfNode);
  });
  const lookups = new Map(answersByNode.flat());
  const isAbsent = ({ claim }: LocalVolume): boolean => lookups.get(claim)?.kind === "absent";
  const isOnSilentNode = ({ claim }: LocalVolume): boolean => {
    const lookup = lookups.get(claim);
    return lookup?.kind === "failed" && lookup.failure.isUnreachable;
  };
  const sought = volumes.filter((volume) => isAbsent(volume) || isOnSilentNode(volume));
  const holdersByVolume = await holdersOf(site, sought);
  for (const [i, volume] of sought.entries()) {
    const holders = holdersByVolume[i] ?? [];
    const isSilent = isOnSilentNode(volume);
    // If no other node has the data, the silent node stays the volume's problem.
    if (isSilent && holders.length === 0) continue;
    lookups.set(volume.claim, failed(misplacedDataFailure(site, volume, holders, isSilent)));
  }
  return lookups;
}

/** Returns each volume's claim with the node's answer. A node that has left the stack is not asked, and has no data. */
async function askNode(
  site: VolumeSite,
  node: string,
  volumes: readonly LocalVolume[],
): Promise<(readonly [string, Lookup])[]> {
  if (!site.hasNode(node)) return volumes.map(({ claim }) => [claim, { kind: "absent" }]);
  const paths = volumes.map(({ path }) => path);
  const answers = await Promise.all([
    site.directories.look(node, paths),
    site.directories.measure(node, paths),
  ]).catch(asFailure);
  const lookupOf = (claim: string, i: number): Lookup => {
    if (answers instanceof Failure) return failed(answers);
    const [places, sizes] = answers;
    const { copies = [], disk } = places[i] ?? {};
    if (copies.includes("live")) return { kind: "found", bytes: sizes[i]?.bytes ?? 0 };
    if (disk?.isMissing)
      return failed(new Failure(`${node} has not mounted the disk for its volumes`, "mount it"));
    if (!copies.includes("outgoing")) return { kind: "absent" };
    const fix = `run ${site.command("cancel", claim)}`;
    return failed(
      new Failure("a move of which the cluster has no record has put the data aside", fix),
    );
  };
  return volumes.map(({ claim }, i) => [claim, lookupOf(claim, i)]);
}

/**
 * Describes a volume whose own node lacks the data or does not answer.
 *
 * @param holders the other nodes that have the data.
 * @param isSilent whether the volume's own node does not answer.
 */
function misplacedDataFailure(
  site: VolumeSite,
  { claim, node }: LocalVolume,
  holders: readonly string[],
  isSilent: boolean,
): Failure {
  if (holders.length === 0 && site.hasNode(node))
    return new Failure(
      `its directory on ${node} is gone, and no other node that answers has the data`,
      lostVolumeFix,
    );
  if (holders.length === 0)
    return new Failure(
      "no node that answers has the data",
      "see kubeadm-ha/docs/operate/volume-backups.md#after-the-death-of-a-node",
    );
  const commands = holders.map((holder) => site.command("move", claim, "--to", holder));
  return new Failure(
    `the data have moved to ${holders.join(" or ")}, but the claim is bound to ${node}, as after a restore of etcd`,
    `${isSilent ? `start ${node}, or mark it as gone; then ` : ""}run ${commands.join(" or ")}`,
  );
}

/** Formats the volumes as a table, with their problems below it. */
export function volumeTable(volumes: readonly ListedVolume[]): string {
  if (volumes.length === 0) return "the cluster has no local volumes";
  const rows = volumes.map(({ claim, node, bytes, pods }) => [
    claim,
    node,
    bytes === null ? "-" : sizeText(bytes),
    pods.join(", ") || "-",
  ]);
  const remarks = volumes.flatMap(({ claim, fixed, problem }) => {
    if (problem) return failureText(`${claim}: ${problem.text}`, problem.fix ?? undefined);
    return fixed === undefined ? [] : `${claim} cannot be moved: ${fixed}`;
  });
  return [table([["CLAIM", "NODE", "SIZE", "PODS"], ...rows]), ...remarks].join("\n").trimEnd();
}
