// The checks of `kubeadm-ha status` about dead nodes.
import { namesOf } from "./cluster";
import type { NodeFacts } from "./facts";
import type { Observations, ProblemRules } from "./observations";

/** The rules about dead nodes. */
export const deadNodeRules = {
  // Once a node is declared to be off, Kubernetes releases its pods by itself.
  PodsStuck: (observations) =>
    nodesInUse(observations).flatMap(({ name, outOfService }) => {
      const pods = observations.readings.stuckPods?.filter(({ node }) => node === name) ?? [];
      if (pods.length === 0 || outOfService) return [];
      return {
        problem: `these pods or their volumes stay on ${name}, which may still run them: ${namesOf(pods)}`,
        fix: `start the machine; or make sure that it is off, and run \`kubeadm-ha out-of-service ${name}\``,
      };
    }),
  VolumesUnavailable(observations) {
    const { nodes, localClaims = [] } = observations.readings;
    return [...Map.groupBy(localClaims, ({ node }) => node)].flatMap(([name, claims]) => {
      const hasLeft =
        nodes !== undefined &&
        [...nodes, ...observations.cluster.nodes].every((node) => node.name !== name);
      const isSilent = nodesInUse(observations).some((node) => node.name === name && node.silent);
      if (!hasLeft && !isSilent) return [];
      const follow = "follow kubeadm-ha/docs/operate/volume-backups.md#after-the-death-of-a-node";
      return hasLeft
        ? {
            problem: `${name} has left the cluster, but these claims are bound to it: ${namesOf(claims)}`,
            fix: `unless \`kubeadm-ha volumes list\` finds their data, ${follow}`,
          }
        : {
            problem: `only ${name} has the data of these claims: ${namesOf(claims)}`,
            fix: `start the machine; or ${follow} before you delete a claim`,
          };
    });
  },
  NodeOutOfService: (observations) =>
    nodesInUse(observations)
      .filter(({ outOfService }) => outOfService)
      .map(({ name, ready }) => {
        const end = `run \`kubeadm-ha out-of-service --end ${name}\``;
        return ready
          ? {
              problem: `${name} is back, but takes no pods, because it was declared to be off`,
              fix: end,
            }
          : {
              problem: `${name} is declared to be off`,
              fix: `when the machine runs again, ${end}`,
            };
      }),
} satisfies ProblemRules;

/** Returns the Nodes that the API lists, but only those that belong to the stack (`cluster.nodes`) and are not in maintenance. */
function nodesInUse({ cluster, readings }: Observations): readonly NodeFacts[] {
  return (readings.nodes ?? []).filter(({ name }) =>
    cluster.nodes.some((node) => node.name === name && node.state !== "maintenance"),
  );
}
