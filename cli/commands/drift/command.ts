// The command line of `kubeadm-ha drift`, which finds manual changes on the hosts and in the cluster. findDrift.ts does the work.
import { styleText } from "node:util";

import type { Command } from "commander";

import { jsonText } from "../../../config/common/json";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { withProgress } from "../../shared/terminal/progress";
import { findDrift } from "./findDrift";
import { driftReport } from "./report";

interface Options extends StackOptions {
  readonly json?: true;
}

const exitCodes = { clean: 0, drifted: 1, incomplete: 2 } as const;

/** cli/main.ts exits with this code if the command throws. The usual code 1 would be taken for drift. */
export const failed: number = exitCodes.incomplete;

/** Defines the arguments, the options and the help text of `kubeadm-ha drift`. */
export function createCommand(): Command {
  return stackCommand("drift", {
    summary: "show manual changes of hosts and add-ons, and the command that undoes them",
    description:
      "Shows what differs on the hosts from what the last runs put there: files, packages, kernel settings, services and timers. Unless you name hosts, it also compares the objects of the pod network, metrics-server and the add-ons with the cluster. It changes nothing, and prints the command that repairs it. Hosts in maintenance are skipped.",
    examples: [
      ["drift --stack prod", "check all hosts, and the objects"],
      ["drift cp1 lb1", "check only two hosts"],
      ["drift --json", "for a nightly job"],
    ],
    exitStatus: "0 no drift, 1 drift, 2 something could not be checked, or the command has failed",
  })
    .argument("[hosts...]", "the names of the hosts (default: all)")
    .option("--json", "print the result as JSON")
    .action(run);
}

async function run(names: readonly string[], options: Options): Promise<void> {
  const stack = await readStack(options);
  const source = {
    stack: options.stack ?? stack.name,
    configFile: options.configFile,
    cluster: options.cluster,
    spec: stack.settings.spec,
    state: await stack.state(),
    hosts: new StackHosts(stack),
  };
  const drift = await withProgress("looking for drift", findDrift(source, names));
  process.stdout.write(
    options.json ? jsonText(drift) : driftReport(drift, (color, text) => styleText(color, text)),
  );
  process.exitCode = exitCodes[drift.state];
}
