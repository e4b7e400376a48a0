import type { Spec } from "../../config/schema/spec";
import { nodesOf } from "../../config/facts/topology";
import { Failure } from "../failure";
import { groupsOf, type StackHosts } from "../stackHosts";
import { clusterOf } from "./cluster";
import { factsIn, type Answers, type KubeletCrashes } from "./facts";
import { restartingKubelets } from "./kubernetesProblems";
import { readingsOf } from "./readings";

/** How long a host may take, in milliseconds. */
const limit = 6000;

/**
 * Asks the nodes whose kubelets have started several times in a row. A kubelet's events do not say why it has started, and only the host's
 * systemd can tell a crash from a restart by a run. Nodes that do not say it are missing in the result.
 */
export async function kubeletCrashesOf(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  answers: Answers,
): Promise<KubeletCrashes> {
  const cluster = clusterOf(spec, answers);
  const readings = readingsOf(spec, answers, cluster);
  const suspects = restartingKubelets({ answers, cluster, readings, kubeletCrashes: new Map() });
  const crashes = new Map<string, number>();
  const ask = async (name: string, address: string): Promise<void> => {
    const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" };
    const parameters = { HOST_NAME: name, ADDRESS: address, PARTS: "kubelet", ...unused };
    try {
      const printed = await hosts.run(name, "observe", parameters, AbortSignal.timeout(limit));
      const { kubeletCrashes } = factsIn(printed);
      if (kubeletCrashes !== undefined) crashes.set(name, kubeletCrashes);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  };
  for (const group of groupsOf(nodesOf(spec).filter(({ name }) => suspects.has(name))))
    await Promise.all(group.map(({ name, address }) => ask(name, address)));
  return crashes;
}
