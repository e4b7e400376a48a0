import { warningsIn } from "../../../components/programs/warnings";
import { smokeTestParameters } from "../../../components/render/kubernetes/smokeTest";
import type { Spec } from "../../../config/schema/spec";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { Failure, Unreachable } from "../../shared/terminal/failure";
import { withProgress } from "../../shared/terminal/progress";

/** The result of the proof with test pods. */
export interface Probe {
  /** The control plane that has made it. */
  readonly host: string;
  /** What does not work, and what to do; `null` if the proof holds. */
  readonly failure: string | null;
  /** What was left out, for example. */
  readonly warnings: readonly string[];
}

/** Whether the proof had to leave out a check, which its warnings then name. */
export function isPartial({ warnings }: Pick<Probe, "warnings">): boolean {
  return warnings.some((text) => text.includes(": not checked: "));
}

/** The control planes have the scripts or the sudo rule of a release without the proof. */
export class ProbeMissing extends Failure {}

/**
 * Proves that the cluster works, on the first control plane that can be reached and has the step for it.
 *
 * @param names the control planes to try. Default: all that are not in maintenance.
 * @throws Failure if none can make the proof.
 */
export async function probe(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  names: readonly string[] = spec.controlPlanes.flatMap(({ name, maintenance }) =>
    maintenance ? [] : [name],
  ),
): Promise<Probe> {
  const unreachable: string[] = [];
  const outdated: string[] = [];
  for (const host of names) {
    try {
      const printed = await hosts.run(host, "probe", smokeTestParameters(spec));
      return { host, failure: null, warnings: warningsIn(printed) };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const { message, printed } = error;
      if (error instanceof Unreachable) unreachable.push(message);
      else if (lacksStep(host, message)) outdated.push(host);
      else return { host, failure: message, warnings: warningsIn(printed) };
    }
  }
  if (outdated.length === 0)
    throw new Failure(["no control plane can run the test pods", ...unreachable].join("\n  "));
  throw new ProbeMissing(
    `no test pods were run: the step \`probe\` is not installed on ${outdated.join(", ")}, or sudo refuses it\n` +
      "  fix: run `pulumi up`; if you limit sudo, first update its rule (kubeadm-ha/SECURITY.md)",
  );
}

/** How sudo and sudo-rs, which Ubuntu 26.04 has, refuse a command. */
const sudoRefusal =
  /a password is required|is not allowed to execute|interactive authentication is required|I'm afraid I can't do that/;

function lacksStep(host: string, message: string): boolean {
  return (
    !message.includes(`${host}: probe: `) &&
    (message.includes("steps/probe.sh: No such file") || sudoRefusal.test(message))
  );
}

/**
 * The end of a drill or a maintenance. On hosts of an earlier release these go without the proof, and say so.
 *
 * @throws Failure if the cluster does not work, or if no control plane can be reached.
 */
export async function requireProof(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  print: (line: string) => void,
): Promise<void> {
  try {
    const { failure, warnings } = await withProgress("running test pods", probe(spec, hosts));
    warnings.forEach((text) => print(`warning: ${text}`));
    if (failure !== null) throw new Failure(`the cluster does not work: ${failure}`);
    print(isPartial({ warnings }) ? "the probe has passed only in part" : "the probe has passed");
  } catch (error) {
    if (!(error instanceof ProbeMissing)) throw error;
    print(`warning: ${error.message}`);
  }
}
