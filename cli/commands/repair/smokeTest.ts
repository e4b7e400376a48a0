// The last part of `kubeadm-ha repair`: test pods show whether the cluster works again.
import { smokeTestParameters } from "../../../components/render/kubernetes/smokeTest";
import type { Values } from "../../../components/steps/steps";
import { asFailure, Failure } from "../../../config/common/failure";
import { isKubernetesNode } from "../../../config/facts/topology";
import { requireSmokeTest } from "../../shared/health/probe";
import { commandFor } from "../../shared/terminal/commandFor";
import { controlPlanesToAsk, type RepairContext } from "./context";

/**
 * Runs the smoke test with the parameters of the last `pulumi up`, on the nodes that have joined.
 *
 * @returns whether every check has run.
 * @throws Failure if the cluster does not work.
 */
export async function runSmokeTest(context: RepairContext): Promise<boolean> {
  const { spec, hosts, patient, options, report, say } = context;
  const state = patient.applied;
  const fromStackFile = smokeTestParameters(spec);
  // The stack file says which nodes are not in maintenance, and Pulumi's state says which have joined.
  const inService = fromStackFile.NODE_NAMES.split("\n");
  const nodes = state.hosts.filter(
    ({ name, role, isMember }) => isMember && isKubernetesNode(role) && inService.includes(name),
  );
  // In a run, the step `verify` does the smoke test. The stack file's values are only used if that step has never succeeded.
  const lastParameters = (state.applied("verify") ?? fromStackFile) as Values<"probe">;
  try {
    return await requireSmokeTest(spec, hosts, say, {
      names: controlPlanesToAsk(context).map(({ name }) => name),
      values: { ...lastParameters, NODE_NAMES: nodes.map(({ name }) => `${name}\n`).join("") },
    });
  } catch (error) {
    const { problem, fix } = asFailure(error);
    const statusAdvice = `see with \`${commandFor(options, "status")}\` whether another host is down too`;
    const advice = [statusAdvice];
    if (fix !== undefined) advice.push(`otherwise ${fix}`);
    // Damaged data of containerd may only show in this test, so putting them aside is suggested, unless this repair has just done that.
    if (patient.isNode && !report.actions.some(({ name }) => name === "containerd")) {
      const forced = commandFor(options, "repair", patient.name, "--put-aside", "containerd");
      advice.push(`if no container starts on ${patient.name}, run \`${forced}\``);
    }
    throw new Failure(problem, advice.join("; "));
  }
}
