// The main function of `kubeadm-ha status`. It is apart from command.ts, which loads it only after Pulumi has been started.
import { styleText } from "node:util";

import { withPrintableTexts } from "../../../components/text/printable";
import { jsonText } from "../../../config/common/json";
import { StackHosts } from "../../shared/hosts/stackHosts";
import type { ChosenStack, StackOptions } from "../../shared/project/configuration";
import { readStack } from "../../shared/project/stack";
import { withProgress } from "../../shared/terminal/progress";
import { metricsOf } from "./metrics";
import { picture } from "./picture";
import type { Status } from "./status";
import { waitForHealth } from "./waitForHealth";

/** The options of `kubeadm-ha status`. */
export interface StatusOptions extends StackOptions {
  readonly allWorkers?: true;
  readonly json?: true;
  readonly metrics?: true;
  readonly probe?: true;
  readonly wait?: string;
}

/**
 * Looks at a stack's cluster, and describes it in the form that the options ask for.
 *
 * @param wait how long the cluster may take to become healthy, in milliseconds.
 */
export async function report(
  options: StatusOptions,
  chosen: Promise<ChosenStack>,
  wait: number,
): Promise<{ readonly text: string; readonly state: Status["state"] }> {
  const stack = await readStack(options, chosen);
  const hosts = new StackHosts(stack);
  const healthCheck = waitForHealth(stack, hosts, Date.now() + wait, {
    lastRun: true,
    probe: options.probe === true,
    waiting: { allWorkers: options.allWorkers === true },
    causes: options,
  });
  // Without --wait and --probe, nothing goes to standard error, because scheduled jobs report whatever is written there.
  const progressText =
    wait > 0 ? "waiting until the cluster is healthy" : options.probe && "running test pods";
  const status = await (progressText === undefined
    ? healthCheck
    : withProgress(progressText, healthCheck));
  return { text: formatStatus(status, options), state: status.state };
}

function formatStatus(status: Status, { json, metrics }: StatusOptions): string {
  if (json) return jsonText(status);
  if (metrics) return metricsOf(status);
  return picture(withPrintableTexts(status), new Date(), (color, text) => styleText(color, text));
}
