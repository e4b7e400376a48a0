import { ignoreFailure } from "../../../config/common/failure";
import { nodesOf } from "../../../config/facts/topology";
import { inPool } from "../../shared/hosts/pool";
import type { VolumeSite } from "./site";
import { targetPathOf, type LocalVolume } from "./volume";

/**
 * Asks all nodes for the data of local volumes that are not where the cluster says, as after a restore of etcd.
 *
 * @returns for each volume, the nodes that have a directory which pods can mount (`live`), or to which the volume's own node has sent it.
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
  const statesOf = (node: string, volumeIndex: number): readonly string[] =>
    places[nodes.indexOf(node)]?.[volumeIndex]?.copies ?? [];
  return volumes.map(({ node: boundNode }, i) => {
    const hasData = (node: string): boolean =>
      statesOf(node, i).includes("live") || statesOf(boundNode, i).includes(`sent-to-${node}`);
    return nodes.filter(hasData);
  });
}
