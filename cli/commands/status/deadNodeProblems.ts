// The checks of `kubeadm-ha status` about dead nodes. They use two fields of a node:
// - `silent`: Kubernetes has not heard from the kubelet for its grace period. The machine may be dead, or only cut off.
// - `outOfService`: the user has declared with `kubeadm-ha out-of-service` that the machine is off.
import { failureText } from "../../../config/common/failure";
import { namesOf } from "./cluster";
import type { ClusterProblem } from "./clusterProblems";
import type { NodeFacts } from "./facts";
import type { Observations } from "./observations";

/** For each problem, a function that returns its messages, or none if all is well. `readings` is what was read from the Kubernetes API. */
export const deadNodeRules = {
  // `stuckPods` are the pods that wait for a silent node. Once the node is declared to be off, Kubernetes releases them by itself.
  PodsStuck: (observations) =>
    nodesInUse(observations).flatMap(({ name, outOfService }) => {
      const pods = observations.readings.stuckPods?.filter(({ node }) => node === name) ?? [];
      if (pods.length === 0 || outOfService) return [];
      return failureText(
        `these pods or their volumes stay on ${name}, which may still run them: ${namesOf(pods)}`,
        `start the machine; or make sure that it is off, and run \`kubeadm-ha out-of-service ${name}\``,
      );
    }),
  // `localClaims` are the PersistentVolumeClaims whose volumes only one node can use.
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

/** Returns the Nodes that the API lists, but only those that belong to the stack (`cluster.nodes`) and are not in maintenance. */
function nodesInUse({ cluster, readings }: Observations): readonly NodeFacts[] {
  return (readings.nodes ?? []).filter(({ name }) =>
    cluster.nodes.some((node) => node.name === name && node.state !== "maintenance"),
  );
}
