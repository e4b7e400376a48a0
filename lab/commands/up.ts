import type { Command } from "commander";

import { kubectl } from "../kubectl";
import { openLab, type Lab } from "../lab";
import { duration, lines, table, type Progress } from "../output";
import { startLab, type UpOptions } from "../up";
import { alone } from "../stackLock";
import { takeDown } from "./down";

/** Adds `up`, which is also the default command, and `reset`. */
export function addUpCommands(program: Command): void {
  program
    .command("up [stack]")
    .description("build what is missing, start the mirror and the hosts, and create the cluster")
    .option("--upstream", "build nothing: use the internet and the installed Pulumi")
    .option("--take-over", "replace hosts of this stack that another checkout has created")
    .action(async (stack = "dev", options: UpOptions) => {
      const lab = openLab(stack as string);
      const report = lines();
      await startLab(lab, options, report);
      await conclude(lab, report);
    });
  program
    .command("reset [stack]")
    .description("remove hosts and state, then run up; builds are kept")
    .option("--upstream", "build nothing: use the internet and the installed Pulumi")
    .option("--take-over", "also remove hosts that another checkout has created")
    .action(async (stack = "dev", options: UpOptions) => {
      const lab = openLab(stack as string);
      const report = lines();
      await alone(lab, report, () => takeDown(lab, options.takeOver ?? false, report));
      await startLab(lab, options, report);
      await conclude(lab, report);
    });
}

/** Prints the cluster's nodes, how long each phase took, and further commands. */
async function conclude(lab: Lab, report: Progress): Promise<void> {
  const nodes = await kubectl(lab, ["get", "nodes", "-o", "wide"]);
  const phases = [...report.phases, { name: "all", seconds: process.uptime() }];
  const times = table(phases.map((phase) => [`  ${phase.name}`, duration(phase.seconds)]));
  const flag = lab.stack === "dev" ? "" : ` --stack ${lab.stack}`;
  const command = (text: string): string => `  npm run lab -- ${text}\n`;
  process.stdout.write(
    [
      `\n${nodes.stdout}${nodes.stderr}`,
      `\nTimes:\n${times}`,
      "\nNext:\n",
      command(`kubectl${flag} get pods -A -o wide`),
      command(`pulumi${flag} preview --expect-no-changes`),
      command(`stop${flag} cp1       # the API still works; then: start${flag} cp1`),
      command(`ssh${flag} cp1`),
      command(`down ${lab.stack}`.replace(/ dev$/, "")),
    ].join(""),
  );
}
