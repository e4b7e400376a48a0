// The command line of `kubeadm-ha status`. The work begins in report.ts.
import type { Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { loginsAtOnce } from "../../shared/hosts/pool";
import { chooseStack } from "../../shared/project/configuration";
import { stackCommand } from "../../shared/terminal/commandLine";
import { secondsIn } from "../../shared/terminal/timeSpan";
import type * as Report from "./report";

const exitCodes = { healthy: 0, degraded: 1, unavailable: 2, failed: 3 } as const;

/** The exit code with which cli/main.ts ends if this command throws. The usual 1 would mean "degraded" here. */
export const failed: number = exitCodes.failed;

/** Declares the options and help of `kubeadm-ha status`. */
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
      `ask all failing workers for the cause, not only the first ${loginsAtOnce}`,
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

async function run(options: Report.StatusOptions): Promise<void> {
  if (options.json && options.metrics) throw new Failure("use either --json or --metrics");
  const waitMilliseconds =
    options.wait === undefined ? 0 : secondsIn(options.wait, "--wait") * 1000;
  // `chooseStack` starts Pulumi, and is not awaited on purpose: Node.js loads the rest of this command while Pulumi reads the stack.
  const chosen = chooseStack(options);
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- An import would load the module before Pulumi has started.
  const { report } = require("./report") as typeof Report;
  const { text, state } = await report(options, chosen, waitMilliseconds);
  // `report` looks up the newest Kubernetes release on the internet. That request may still be pending, and would keep the process alive.
  process.stdout.write(text, () => process.exit(exitCodes[state]));
}
