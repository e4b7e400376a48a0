// The checks of `kubeadm-ha status` about dead nodes: the pods and volumes that wait for such a node, and nodes that the user has declared
// to be off with `kubeadm-ha out-of-service`.
import { failureText } from "../../../config/common/failure";
import { namesOf } from "./cluster";
import type { ClusterProblem } from "./clusterProblems";
import type { NodeFacts } from "./facts";
import type { Observations } from "./observations";

/** For each problem, a function that returns its messages. There are no messages if all is well. */
export const deadNodeRules = {
  // `stuckPods` wait for a node whose kubelet is silent. Once the node is declared to be off, Kubernetes releases them by itself.
  PodsStuck: (observations) =>
    nodesInUse(observations).flatMap(({ name, outOfService }) => {
      const pods = observations.readings.stuckPods?.filter(({ node }) => node === name) ?? [];
      if (pods.length === 0 || outOfService) return [];
      return failureText(
        `these pods or their volumes stay on ${name}, which may still run them: ${namesOf(pods)}`,
        `start the machine; or make sure that it is off, and run \`kubeadm-ha out-of-service ${name}\``,
      );
    }),
  VolumesUnavailable: (observations) =>
    nodesInUse(observations).flatMap(({ name, silent }) => {
      const claims = observations.readings.localClaims?.filter(({ node }) => node === name) ?? [];
      if (claims.length === 0 || !silent) return [];
      return failureText(
        `only ${name} has the data of these claims: ${namesOf(claims)}`,
        "start the machine; or follow kubeadm-ha/docs/operate/volume-backups.md#after-the-death-of-a-node before you delete a claim",
      );
    }),
  NodeOutOfService: (observations) =>
    nodesInUse(observations)
      .filter(({ outOfService }) => outOfService)
      .map(({ name, ready }) => {
        const end = `run \`kubeadm-ha out-of-service --end ${name}\``;
        return ready
          ? failureText(
              `${name} is back, but takes no pods, because it was declared to be off`,
              end,
            )
          : failureText(`${name} is declared to be off`, `when the machine runs again, ${end}`);
      }),
} satisfies Partial<Record<ClusterProblem, (observations: Observations) => readonly string[]>>;

/** The Nodes of the stack that are not in maintenance. */
function nodesInUse({ cluster, readings }: Observations): readonly NodeFacts[] {
  return (readings.nodes ?? []).filter(({ name }) =>
    cluster.nodes.some((node) => node.name === name && node.state !== "maintenance"),
  );
}
