import { ignoreFailure } from "../../../config/common/failure";
import { nodesOf } from "../../../config/facts/topology";
import { inPool } from "../../shared/hosts/pool";
import type { VolumeSite } from "./site";
import { targetPathOf, type LocalVolume } from "./volume";

/**
 * Searches all nodes for the data of local volumes. A PersistentVolume may name the wrong node, as after a restore of etcd.
 *
 * @returns for each volume, the names of the nodes that have its data. A node has them if pods can mount its directory (`live`), or if the
 *   node that the PersistentVolume names has handed the data over to it in a move (`sent-to-NODE`).
 */
export async function holdersOf(
  site: VolumeSite,
  volumes: readonly LocalVolume[],
): Promise<string[][]> {
  if (volumes.length === 0) return [];
  const nodes = nodesOf(site.spec).map(({ name }) => name);
  const paths = volumes.map((volume) => targetPathOf(site.spec, volume));
  const answersByNode = await inPool(nodes, (node) =>
    site.directories.look(node, paths).catch(ignoreFailure),
  );
  const directoryStatesOn = (node: string, volumeIndex: number): readonly string[] =>
    answersByNode[nodes.indexOf(node)]?.[volumeIndex]?.copies ?? [];
  return volumes.map(({ node: boundNode }, i) => {
    const hasData = (node: string): boolean =>
      directoryStatesOn(node, i).includes("live") ||
      directoryStatesOn(boundNode, i).includes(`sent-to-${node}`);
    return nodes.filter(hasData);
  });
}
