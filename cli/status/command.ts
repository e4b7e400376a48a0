import { styleText } from "node:util";

import type { Command } from "commander";

import { jsonText } from "../../config/json";
import { stackCommand } from "../commandLine";
import { Failure } from "../failure";
import { withProgress } from "../progress";
import { loginsAtOnce, StackHosts } from "../stackHosts";
import { readStack, type StackOptions } from "../stack";
import { secondsIn } from "../timeSpan";
import { metricsOf } from "./metrics";
import { picture } from "./picture";
import { waitForHealth } from "./waitForHealth";

interface Options extends StackOptions {
  readonly allWorkers?: true;
  readonly json?: true;
  readonly metrics?: true;
  readonly probe?: true;
  readonly wait?: string;
}

const exitStatus = { healthy: 0, degraded: 1, unavailable: 2, failed: 3 } as const;

/** The exit status after an error. */
export const failed: number = exitStatus.failed;

/** `kubeadm-ha status`. */
export function createCommand(): Command {
  return stackCommand("status", {
    summary: "show the state of the cluster, and what is wrong",
    description: "Shows the state of the cluster, and what is wrong. It changes nothing.",
    examples: [
      ["status --stack prod", "look at a cluster"],
      ["status --wait 10m --probe", "wait until it is healthy, and run the smoke test"],
      ["status --json", "for scripts"],
    ],
    exitStatus:
      "0 healthy, 1 degraded, 2 the Kubernetes API is unavailable, 3 the command has failed",
  })
    .option(
      "--all-workers",
      `look for waiting updates and wrong drop-ins of containerd on all workers, not only on the first ${loginsAtOnce}`,
    )
    .option("--json", "print it as JSON")
    .option("--metrics", "print its problems and waiting updates as metrics for Prometheus")
    .option(
      "--probe",
      "also run the smoke test, with test pods on all nodes, which are deleted again",
    )
    .option("--wait <time>", "wait until the cluster is healthy, for example 90s or 10m")
    .action(run);
}

async function run(options: Options): Promise<void> {
  if (options.json && options.metrics) throw new Failure("use either --json or --metrics");
  const wait = options.wait === undefined ? 0 : secondsIn(options.wait, "--wait") * 1000;
  const stack = await readStack(options);
  const hosts = new StackHosts(stack);
  const looking = waitForHealth(stack, hosts, Date.now() + wait, {
    lastRun: true,
    probe: options.probe === true,
    waiting: { allWorkers: options.allWorkers === true },
  });
  // A plain look says nothing on standard error, because scheduled jobs report what is written there.
  const what =
    wait > 0 ? "waiting until the cluster is healthy" : options.probe && "running test pods";
  const status = await (what === undefined ? looking : withProgress(what, looking));
  const text = options.json
    ? jsonText(status)
    : options.metrics
      ? metricsOf(status)
      : picture(status, new Date(), (color, words) => styleText(color, words));
  // At once: a request to the internet may still be looking for its server.
  process.stdout.write(text, () => process.exit(exitStatus[status.state]));
}
