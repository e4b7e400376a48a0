// Runs the smoke test from the command line: test pods on all nodes must start, and reach each other, a Service and DNS.
// "Probe" is another name for this test, as in `kubeadm-ha status --probe` and in the step `probe`, which runs the test on a host.
import { hasSkippedChecks, warningsIn } from "../../../components/programs/warnings";
import { smokeTestParameters } from "../../../components/render/kubernetes/smokeTest";
import type { Values } from "../../../components/steps/steps";
import { asFailure, Failure, splitFix } from "../../../config/common/failure";
import type { Spec } from "../../../config/schema/spec";
import type { StackHosts } from "../hosts/stackHosts";
import { withProgress } from "../terminal/progress";

/** The result of the smoke test. */
export interface SmokeTestResult {
  /** The control plane node that has run the test. */
  readonly host: string;
  /** What does not work, and what to do; `null` if the test has passed. */
  readonly failure: string | null;
  /** The test's warnings, for example about checks that were left out. */
  readonly warnings: readonly string[];
}

/** Where the smoke test runs, and with which parameters. */
export interface SmokeTestOptions {
  /** The control plane nodes to try. Default: all that are not in maintenance. */
  readonly names?: readonly string[];
  /** The step's parameters. By default, they follow from the settings. */
  readonly values?: Values<"probe">;
}

/**
 * Runs the smoke test on the first control plane node that can be reached and has the step.
 *
 * @throws Failure if no control plane node can run the test.
 */
export async function probe(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  {
    names = spec.controlPlanes.flatMap(({ name, maintenance }) => (maintenance ? [] : [name])),
    values = smokeTestParameters(spec),
  }: SmokeTestOptions = {},
): Promise<SmokeTestResult> {
  const unreachable: string[] = [];
  const withoutStep: string[] = [];
  for (const host of names) {
    const result = await hosts.run(host, "probe", values).catch(asFailure);
    if (!(result instanceof Failure)) return { host, failure: null, warnings: warningsIn(result) };
    // The next node is only tried if this node could not start the test: it is unreachable, its scripts are too old to have the step, or
    // sudo does not allow the step. Any other failure is the test's result.
    if (result.isUnreachable) unreachable.push(result.message);
    else if (result.code === "older-scripts" || result.code === "sudo-refused")
      withoutStep.push(host);
    else return { host, failure: result.message, warnings: warningsIn(result.printed) };
  }
  if (withoutStep.length === 0)
    throw new Failure(["no control plane can run the test pods", ...unreachable].join("\n  "));
  const fix = "run `pulumi up`; if you limit sudo, first update its rule (kubeadm-ha/SECURITY.md)";
  throw new Failure(
    `no test pods were run: the step \`probe\` is not installed on ${withoutStep.join(", ")}, or sudo refuses it`,
    { fix, code: "older-scripts" },
  );
}

/**
 * Runs the smoke test at the end of `kubeadm-ha drill`, `maintenance` or `repair`. If the hosts have the scripts of an older kubeadm-ha,
 * the test is skipped with a warning.
 *
 * @returns whether every check has run.
 * @throws Failure if the cluster does not work, or if no control plane node can be reached.
 */
export async function requireSmokeTest(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  print: (line: string) => void,
  options: SmokeTestOptions = {},
): Promise<boolean> {
  try {
    const { failure, warnings } = await withProgress(
      "running test pods",
      probe(spec, hosts, options),
    );
    warnings.forEach((text) => print(`warning: ${text}`));
    if (failure !== null) {
      const { problem, fix } = splitFix(failure);
      throw new Failure(`the cluster does not work: ${problem}`, { fix });
    }
    print(
      hasSkippedChecks(warnings) ? "the probe has passed only in part" : "the probe has passed",
    );
    return !hasSkippedChecks(warnings);
  } catch (error) {
    const { code, message } = asFailure(error);
    if (code !== "older-scripts") throw error;
    print(`warning: ${message}`);
    return false;
  }
}
