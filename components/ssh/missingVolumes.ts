// Finds the claims of a snapshot whose directories are gone. A restore of etcd brings back a deleted claim, but not its data.
// `kubeadm-ha plan --live` asks before the restore, and the run asks after it.
import { z } from "zod";

import { asFailure, Failure, failureText } from "../../config/common/failure";
import { jsonIn } from "../../config/common/json";
import { nodesOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { Values } from "../steps/steps";
import { missingVolumeFix } from "../text/missingVolume";

/** A bound PersistentVolume of the type `local`. */
export interface BoundVolume {
  readonly node: string;
  readonly path: string;
}

/** `kubeadm-ha plan --live --json` prints this, so its fields must keep their meaning. */
export interface MissingVolumes {
  /** The claims, as `namespace/name`, whose nodes lack their directories. */
  readonly missing: readonly { readonly claim: string; readonly node: string }[];
  /** What could not be checked, in words. */
  readonly unchecked: readonly string[];
}

type Look = (
  node: string,
  values: Values<"volume-directories">,
  timeLimit: AbortSignal,
) => Promise<string>;

/** The provisioner calls a directory VOLUME_NAMESPACE_CLAIM. */
const directoryPattern = /^\/[^\n]*\/pvc-[0-9a-f-]+_([a-z0-9-]+)_([a-z0-9.-]+)$/;

const placeSchema = z.object({
  copies: z.array(z.string()),
  disk: z.object({ isMissing: z.boolean() }),
});

/** An SSH server, such as a jump host's, refuses more than ten logins at once. */
const nodesAtOnce = 8;

/** Asks each node of the stack file for the directories of its volumes. A node that does not answer is only named, and lost nodes have none. */
export async function missingAmong(
  spec: Spec,
  volumes: readonly BoundVolume[],
  look: Look,
  lostNodes: readonly string[] = [],
): Promise<MissingVolumes> {
  const provisioned = volumes.filter(({ path }) => directoryPattern.test(path));
  const volumesByNode = Map.groupBy(provisioned, ({ node }) => node);
  const nodes = nodesOf(spec).filter(
    ({ name }) => volumesByNode.has(name) && !lostNodes.includes(name),
  );
  const lost = provisioned.filter(({ node }) => lostNodes.includes(node));
  const answers: MissingVolumes[] = [{ missing: lost.map(claimOf), unchecked: [] }];
  while (nodes.length > 0) {
    const asked = nodes.splice(0, nodesAtOnce).map(async ({ name, maintenance }) => {
      if (maintenance) return uncheckedVolumes(`the volumes on ${name}, which is in maintenance`);
      return missingOn(name, volumesByNode.get(name) ?? [], look);
    });
    answers.push(...(await Promise.all(asked)));
  }
  return {
    missing: answers.flatMap(({ missing }) => missing),
    unchecked: answers.flatMap(({ unchecked }) => unchecked),
  };
}

async function missingOn(
  node: string,
  volumes: readonly BoundVolume[],
  look: Look,
): Promise<MissingVolumes> {
  const paths = volumes.map(({ path }) => path);
  const values = { ACTION: "look", PATHS: paths.join("\n") } as const;
  const printed = await look(node, values, AbortSignal.timeout(30_000)).catch(asFailure);
  const lines = printed instanceof Failure ? [] : printed.trim().split("\n");
  const { data: places } = z.array(placeSchema).length(paths.length).safeParse(lines.map(jsonIn));
  if (places === undefined)
    return uncheckedVolumes(`the volumes on ${node}, which does not answer`);
  if (places.some(({ disk }) => disk.isMissing))
    return uncheckedVolumes(`the volumes on ${node}, whose disk for them is not mounted`);
  const missing = volumes.filter((_, i) => places[i]?.copies.includes("live") !== true);
  return { missing: missing.map(claimOf), unchecked: [] };
}

function claimOf({ node, path }: BoundVolume): MissingVolumes["missing"][number] {
  return { claim: path.replace(directoryPattern, "$1/$2"), node };
}

/** The result of a check that could not be made. */
export function uncheckedVolumes(what: string): MissingVolumes {
  return { missing: [], unchecked: [what] };
}

/** Words the result as warnings, which fit before and after the restore. */
export function missingVolumeWarnings({ missing, unchecked }: MissingVolumes): string[] {
  const warnings = unchecked.map((what) => `not checked: ${what}`);
  if (missing.length === 0) return warnings;
  const claims = missing.map(({ claim, node }) => `${claim} on ${node}`).join(", ");
  const text = `the restore brings back these claims without their directories, so their pods cannot start: ${claims}`;
  return [failureText(text, `after the restore, ${missingVolumeFix}`), ...warnings];
}
