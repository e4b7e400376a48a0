// The line of a plan about the preparation of nodes.
import { isKubernetesNode } from "../../../config/facts/topology";
import { prepareParameters } from "../../hosts/preparation";
import { groupBy } from "../groupBy";
import { preparationEffects, reasonsFor } from "../parameterEffects";
import { action, onHosts, type Action } from "../plan";
import type { Situation } from "../situation";
import { because, listed } from "../words";

/** The restarts of containerd that do not wait for a node's update. */
export function preparationActions({ state, wanted, kept }: Situation): Action[] {
  const reasonsOf = (entry: (typeof kept)[number]): string => {
    const before = state.applied(`${entry.host.name}-prepare`);
    if (before === undefined) return "";
    const clusterId = before["CLUSTER_ID"] ?? "";
    const after = prepareParameters({ ...entry, config: wanted, clusterId }).inputs;
    return because(reasonsFor("containerd", preparationEffects, before, after));
  };
  const nodes = kept.filter(({ role }) => isKubernetesNode(role));
  return groupBy(nodes, reasonsOf).map(([why, entries]) => {
    const hosts = entries.map(({ host }) => host.name);
    const text = `restart containerd on ${listed(hosts)} if the host has an HTTP proxy: ${why}`;
    return action("restart", text, hosts, { mayRestart: onHosts(hosts, ["containerd"]) });
  });
}
