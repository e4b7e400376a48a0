// The checks of `kubeadm-ha status` for what keeps applications from running although the cluster's own components work.
import { networkDaemons } from "../../../components/network/daemons";
import { groupByNonEmptyKey } from "../../../components/plan/groupByNonEmptyKey";
import { isUp, namesOf } from "./cluster";
import type { NodeFacts } from "./facts";
import { networkedNodes } from "./kubernetesProblems";
import type { Message, Observations, ProblemRules } from "./observations";

/** The rules about pods. */
export const podRules = {
  NodeUnderPressure({ cluster, readings }) {
    const nodes = (readings.nodes ?? []).filter(({ name }) =>
      cluster.nodes.some((node) => node.name === name && isUp(node)),
    );
    return groupByNonEmptyKey(nodes, ({ pressure }) => pressure?.join(" and ")).map(
      ([pressure, affected]) => `${pressure} on ${namesOf(affected)}`,
    );
  },
  NoNodeForPods({ spec, readings: { nodes, unplacedPods = [] } }) {
    if (nodes === undefined || unplacedPods.length === 0) return [];
    // If any node is open, the pods wait for another reason.
    if (nodes.some(({ ready, closedBy }) => ready && closedBy === undefined)) return [];
    const reasons = groupByNonEmptyKey(nodes, obstacleOf).map(
      ([why, affected]) => `${namesOf(affected)}: ${why}`,
    );
    const isControlPlane = ({ name }: NodeFacts): boolean =>
      spec.controlPlanes.some((controlPlane) => controlPlane.name === name);
    if (nodes.every(isControlPlane)) reasons.unshift("there is no worker");
    const pods = namesOf(unplacedPods.map((name) => ({ name })));
    return [`no node accepts ordinary pods (${reasons.join("; ")}), and these wait: ${pods}`];
  },
  PodsUnreachable: unreachablePodMessages,
} satisfies ProblemRules;

/** A control plane node's attempt to reach a node through the pod network. */
interface NetworkPath {
  readonly from: string;
  readonly to: string;
  readonly works: boolean;
}

/** Returns the tested paths. Nodes whose kubelet or network pod is known to fail are left out, because other problems name them. */
function networkPathsOf(observations: Observations): readonly NetworkPath[] {
  const nodes = networkedNodes(observations).map(({ name }) => name);
  return [...observations.readings.podsReached].flatMap(([from, reached]) =>
    nodes
      .filter((to) => nodes.includes(from) && Object.hasOwn(reached, to))
      .map((to) => ({ from, to, works: reached[to] === true })),
  );
}

/** Returns the messages about nodes whose pods cannot be reached through the pod network, each with a fix. */
function unreachablePodMessages(observations: Observations): readonly Message[] {
  const paths = networkPathsOf(observations);
  const workingPaths = paths.filter(({ works }) => works);
  // A node is cut off if some paths work, but none from or to that node.
  const connected = new Set(workingPaths.flatMap(({ from, to }) => [from, to]));
  const isCutOff = (node: string): boolean => connected.size > 0 && !connected.has(node);
  // The failed attempts of a control plane node that is itself cut off say nothing about their targets, and are ignored.
  const brokenPaths = paths.filter(({ from, works }) => !works && !isCutOff(from));
  const targets = [...Map.groupBy(brokenPaths, ({ to }) => to)].map(([name, pathsToNode]) => ({
    name,
    sources: pathsToNode.map(({ from }) => ({ name: from })),
  }));
  // Nodes share one message if the same control plane nodes fail to reach them.
  const bySources = Map.groupBy(targets, ({ sources }) => namesOf(sources));
  return [...bySources].map(([sources, unreached]) => {
    // The suspects are the nodes whose network pod should be restarted. If the target is cut off, it is the only suspect. Otherwise either
    // end of a broken path may have lost its route.
    const ends = unreached.flatMap((target) =>
      isCutOff(target.name) ? [target] : [target, ...target.sources],
    );
    const suspects = [...new Set(ends.map(({ name }) => name))];
    const onlyIpv6Fails = unreached.every((target) =>
      target.sources.every(({ name }) =>
        observations.readings.reachedOnlyByIpv4.get(name)?.includes(target.name),
      ),
    );
    return {
      problem: `the pods on ${namesOf(unreached)} cannot be reached from ${sources}${onlyIpv6Fails ? " by IPv6" : ""}`,
      fix: networkRestartAdvice(observations, suspects),
    };
  });
}

function obstacleOf({ ready, closedBy }: NodeFacts): string | undefined {
  return ready ? closedBy : "not Ready";
}

/** Says how to make the pod network set up its routes on these nodes again. */
function networkRestartAdvice(
  { readings, ownNetwork }: Observations,
  nodes: readonly string[],
): string {
  // These are the DaemonSets of the pod networks that kubeadm-ha knows, and those in the user's own manifest. A pod's `app` names one.
  const apps = [...networkDaemons.map(({ daemonSet }) => daemonSet.name), ...ownNetwork];
  const pods = (readings.pods ?? [])
    .filter(({ app, node }) => apps.includes(app ?? "") && nodes.includes(node ?? ""))
    .map(({ name }) => name.split("/"));
  const commands = [...Map.groupBy(pods, ([namespace]) => namespace)].map(
    ([namespace, podsInNamespace]) =>
      `\`kubectl -n ${namespace} delete pod ${podsInNamespace.map(([, name]) => name).join(" ")}\``,
  );
  const where = namesOf(nodes.map((name) => ({ name })));
  const how = commands.length === 0 ? "" : `: ${commands.join(", ")}`;
  return `restart the pod network on ${where}, which restores its routes${how}; if that does not help, check the firewalls between the nodes`;
}
