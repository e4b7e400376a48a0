import { Option, type Command } from "commander";

import { rulesOf } from "../../components/turns/rules";
import { stackCommand } from "../commandLine";
import { print } from "../print";
import { readStack, type StackOptions } from "../stack";
import { StackHosts } from "../stackHosts";
import { NodeTurns } from "../turns/nodeTurns";
import { withOverrides, withTurnOptions, type TurnOptions } from "../turns/options";
import { isBlocked, previewLines, withMayInterrupt } from "../turns/preview";
import { previewRestarts, restartPods } from "./restartPods";

interface Options extends StackOptions, TurnOptions {
  readonly dryRun?: true;
  readonly json?: true;
}

const caller = "kubeadm-ha restart-pods";

/** `kubeadm-ha restart-pods`. */
export function createCommand(): Command {
  const command = stackCommand("restart-pods", {
    summary: "restart the pods that may still depend on an old key, in turn",
    description:
      "During a replacement of keys, restarts the pods that have a token for the Kubernetes API and have not restarted since the last phase. It evicts them on one node after the other, and an application with two or more replicas keeps a Ready one. It leaves out pods that nothing would start again, and those of Jobs.\n\nIf it stops, run the same command again to continue. See kubeadm-ha/docs/operate/replacing-keys.md.",
    examples: [
      ["restart-pods --stack prod --dry-run", "see which applications would restart or pause"],
      ["restart-pods --stack prod", "restart them, after the phase trust"],
    ],
    exitStatus:
      "0 the pods are restarted, or could be, 1 an application blocks, or the command has failed",
  })
    .option("--dry-run", "say what would happen to the applications, and change nothing")
    .addOption(new Option("--json", "print the dry run as JSON").implies({ dryRun: true }));
  return withTurnOptions(command).action(run);
}

async function run(options: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  const hosts = new StackHosts(
    stack,
    "stopped; a node may be cordoned. The next `kubeadm-ha restart-pods` goes on there\n",
  );
  const rules = withOverrides(rulesOf(spec), options);
  const turns = new NodeTurns(spec, hosts, caller, rules, print);
  if (options.dryRun !== true) {
    await hosts.lock(caller);
    return restartPods(spec, turns, print);
  }
  const preview = await previewRestarts(spec, turns);
  if (options.json) print(JSON.stringify({ version: 1, ...preview }, undefined, 2));
  else print(...previewLines(preview, withMayInterrupt));
  if (isBlocked(preview)) process.exitCode = 1;
}
