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
  // `places` has an entry for each node, and in it one for each volume. `bound` is the node that the PersistentVolume names.
  return volumes.map(({ node: bound }, i) => {
    const copiesOn = (node: string): readonly string[] =>
      places[nodes.indexOf(node)]?.[i]?.copies ?? [];
    return nodes.filter(
      (node) => copiesOn(node).includes("live") || copiesOn(bound).includes(`sent-to-${node}`),
    );
  });
}
