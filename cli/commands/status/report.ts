// The main function of `kubeadm-ha status`. It has a file of its own to save time: command.ts first starts Pulumi, and loads this file
// with its imports while Pulumi reads the stack.
import { styleText } from "node:util";

import { withPrintableTexts } from "../../../components/text/printable";
import { jsonText } from "../../../config/common/json";
import { withGoneLogins } from "../../shared/health/goneHosts";
import type { Status } from "../../shared/health/status";
import { waitForHealth } from "../../shared/health/waitForHealth";
import { StackHosts } from "../../shared/hosts/stackHosts";
import type { ChosenStack, StackOptions } from "../../shared/project/configuration";
import { readStack } from "../../shared/project/stack";
import { withProgress } from "../../shared/terminal/progress";
import { metricsOf } from "./metrics";
import { picture } from "./picture";

/** The options of `kubeadm-ha status`. */
export interface StatusOptions extends StackOptions {
  readonly allWorkers?: true;
  readonly json?: true;
  readonly metrics?: true;
  readonly probe?: true;
  readonly wait?: string;
}

/**
 * Checks a stack's cluster, and describes it as text, JSON or metrics.
 *
 * @param chosen the stack that command.ts has begun to look up.
 * @param wait how long the cluster may take to become healthy, in milliseconds. With 0, the cluster is checked once.
 */
export async function report(
  options: StatusOptions,
  chosen: Promise<ChosenStack>,
  wait: number,
): Promise<{ readonly text: string; readonly state: Status["state"] }> {
  const stack = await readStack(options, chosen);
  const hosts = new StackHosts({ ...stack, settings: withGoneLogins(stack.settings) });
  const healthCheck = waitForHealth(stack, hosts, Date.now() + wait, {
    lastRun: true,
    probe: options.probe === true,
    redundancy: true,
    waiting: true,
    causes: options,
  });
  // Without --wait and --probe, nothing goes to standard error, because scheduled jobs report whatever is written there.
  const probeText = options.probe ? "running test pods" : undefined;
  const progressText = wait > 0 ? "waiting until the cluster is healthy" : probeText;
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
