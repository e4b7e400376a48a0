// The line of a plan about the preparation of nodes.
import { isKubernetesNode } from "../../../config/facts/topology";
import { prepareParameters } from "../../render/hosts/preparation";
import { groupBy } from "../groupBy";
import { action, onHosts, reasonsFor, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList, summarizeChanges } from "../words";

/** The restarts of containerd that do not wait for a node's update. */
export function preparationActions({ state, wanted, kept }: Situation): Action[] {
  const reasonsOf = (entry: (typeof kept)[number]): string => {
    const before = state.applied(`${entry.host.name}-prepare`);
    if (before === undefined) return "";
    const clusterId = before.CLUSTER_ID ?? "";
    const after = prepareParameters({ ...entry, config: wanted, clusterId }).inputs;
    return summarizeChanges(reasonsFor("containerd", "prepare-node", before, after));
  };
  const nodes = kept.filter(({ role }) => isKubernetesNode(role));
  return groupBy(nodes, reasonsOf).map(([why, entries]) => {
    const hosts = entries.map(({ host }) => host.name);
    const text = `restart containerd on ${formatList(hosts)} if the host has an HTTP proxy: ${why}`;
    return action("restart", text, hosts, { mayRestart: onHosts(hosts, ["containerd"]) });
  });
}
