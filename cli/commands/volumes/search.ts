import { ignoreFailure } from "../../../config/common/failure";
import { nodesOf } from "../../../config/facts/topology";
import { inPool } from "../../shared/hosts/pool";
import type { VolumeSite } from "./site";
import { targetPathOf, type LocalVolume } from "./volume";

/**
 * Asks all nodes for data that are not where the cluster says.
 *
 * @returns for each volume, the nodes that answer and have its data, or to which its own node has sent them.
 */
export async function holdersOf(
  site: VolumeSite,
  volumes: readonly LocalVolume[],
): Promise<string[][]> {
  if (volumes.length === 0) return [];
  const nodes = nodesOf(site.spec).map(({ name }) => name);
  const paths = volumes.map((volume) => targetPathOf(site.spec, volume));
  const places = await inPool(nodes, (node) =>
    site.directories.look(node, paths).catch(ignoreFailure),
  );
  return volumes.map(({ node: bound }, i) => {
    const copiesOn = (node: string): readonly string[] =>
      places[nodes.indexOf(node)]?.[i]?.copies ?? [];
    return nodes.filter(
      (node) => copiesOn(node).includes("live") || copiesOn(bound).includes(`sent-to-${node}`),
    );
  });
}
