import type { Command } from "commander";

import { rulesOf } from "../../../components/render/turns/rules";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { print } from "../../shared/terminal/print";
import { NodeTurns } from "../../shared/turns/nodeTurns";
import {
  withDryRunOptions,
  withOverrides,
  withTurnOptions,
  type DryRunOptions,
  type TurnOptions,
} from "../../shared/turns/options";
import { isBlocked, previewLines, withMayInterrupt } from "../../shared/turns/preview";
import { previewRestarts, restartPods } from "./restartPods";

type Options = StackOptions & TurnOptions & DryRunOptions & YesOption;

const caller = "kubeadm-ha restart-pods";

/** `kubeadm-ha restart-pods`. */
export function createCommand(): Command {
  const command = stackCommand("restart-pods", {
    summary: "restart the pods that may still depend on an old key, in turn",
    description:
      "During a replacement of keys, restarts the pods that have a token for the Kubernetes API and have not restarted since the last phase. It evicts them on one node after the other, and an application with two or more replicas keeps a Ready one. It leaves out pods that nothing would start again, and those of Jobs.\n\nIn a terminal it names the cluster and asks first. If it stops, run the same command again to continue. See kubeadm-ha/docs/operate/replacing-keys.md.",
    examples: [
      ["restart-pods --stack prod --dry-run", "see which applications would restart or pause"],
      ["restart-pods --stack prod", "restart them, after the phase trust"],
    ],
    exitStatus:
      "0 the pods are restarted, or could be, 1 an application blocks, or the command has failed",
  });
  withDryRunOptions(command, "say what would happen to the applications, and change nothing");
  return withTurnOptions(command).addOption(yesOption()).action(run);
}

async function run(options: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  if (options.dryRun !== true) {
    const question =
      "This restarts the pods that may depend on an old key, one node at a time. Go on?";
    await confirm({ cluster: spec, question, yes: options.yes, withoutTerminal: "go on" });
  }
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
