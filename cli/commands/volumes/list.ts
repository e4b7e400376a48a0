// `kubeadm-ha volumes list` shows the local volumes, and checks that each node really has the data of its claims. A volume's directory is
// `live` where pods can mount it, and `outgoing` while a move has put it aside.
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
  /** Why the volume cannot be moved. The field is missing if it can. */
  readonly fixed?: string;
  /** Only there if pods cannot use the data, or if that is unknown. */
  readonly problem?: { readonly text: string; readonly fix: string | null };
}

/** Lists the volumes, and asks their nodes for the data. */
export async function listVolumes(site: VolumeSite, inventory: Inventory): Promise<ListedVolume[]> {
  const moving = inventory.moves.flatMap(({ volumes }) => volumes);
  // Only the volumes that are not in an unfinished move, and that could be moved, are looked up on their nodes.
  const resting = inventory.volumes.filter(({ claim }) => !recordedMoveOf(inventory, claim));
  const movable = resting.filter((volume) => whyUnmovable(volume) === undefined);
  const nodes = [...new Set(movable.map(({ node }) => node))];
  const answers = await inPool(nodes, (node) =>
    askNode(
      site,
      node,
      movable.filter((volume) => volume.node === node),
    ),
  );
  const answerByClaim = new Map(answers.flat());
  // If a volume's node lacks the data or does not answer, all other nodes are searched.
  const absent = movable.filter(({ claim }) => {
    const answer = answerByClaim.get(claim);
    return answer === undefined || (answer instanceof Failure && answer.isUnreachable);
  });
  const holders = await holdersOf(site, absent);
  for (const [i, volume] of absent.entries()) {
    // The volume's node has either not answered (a Failure), or lacks the data (no entry).
    const isSilent = answerByClaim.get(volume.claim) !== undefined;
    const nodes = holders[i] ?? [];
    // If the node is silent and nobody else has the data, its own failure stays as the volume's problem.
    if (!isSilent || nodes.length > 0)
      answerByClaim.set(volume.claim, misplacedDataFailure(site, volume, nodes, isSilent));
  }
  return [...moving, ...resting].map((volume) => {
    const { claim, node, path, object } = volume;
    const move = recordedMoveOf(inventory, claim);
    const answer =
      move === undefined ? answerByClaim.get(claim) : unfinishedMoveFailure(site, move);
    const fixed = whyUnmovable(volume);
    return {
      claim,
      volume: object.metadata.name,
      node,
      path,
      bytes: typeof answer === "number" ? answer : null,
      pods: podsOf(inventory, [volume]).map(({ name }) => name),
      ...(fixed !== undefined && { fixed }),
      ...(answer instanceof Failure && {
        problem: {
          text: failureText(answer.problem, undefined, answer.host),
          fix: answer.fix ?? null,
        },
      }),
    };
  });
}

/** Returns for each claim its size in bytes, a Failure that says why the size is unknown, or `undefined` if the node lacks the data. */
async function askNode(
  site: VolumeSite,
  node: string,
  volumes: readonly LocalVolume[],
): Promise<(readonly [string, number | Failure | undefined])[]> {
  if (!site.hasNode(node)) return [];
  const paths = volumes.map(({ path }) => path);
  const answers = await Promise.all([
    site.directories.look(node, paths),
    site.directories.measure(node, paths),
  ]).catch(asFailure);
  return volumes.map(({ claim }, i) => {
    if (answers instanceof Failure) return [claim, answers];
    const [places, sizes] = answers;
    const { copies = [], disk } = places[i] ?? {};
    if (copies.includes("live")) return [claim, sizes[i]?.bytes];
    if (disk?.isMissing)
      return [claim, new Failure(`${node} has not mounted the disk for its volumes`, "mount it")];
    if (!copies.includes("outgoing")) return [claim, undefined];
    const fix = `run ${site.command("cancel", claim)}`;
    return [
      claim,
      new Failure("a move of which the cluster has no record has put the data aside", fix),
    ];
  });
}

/** Describes a volume whose own node lacks the data or does not answer. @param holders the other nodes that have the data. */
function misplacedDataFailure(
  site: VolumeSite,
  { claim, node }: LocalVolume,
  holders: readonly string[],
  isSilent: boolean,
): Failure {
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
