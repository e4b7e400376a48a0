// The command line of `kubeadm-ha maintenance`, which patches and reboots the hosts one at a time. maintain.ts does the work.
import { Option, type Command } from "commander";

import { formatList } from "../../../components/plan/words";
import { turnRulesOf } from "../../../components/render/turns/rules";
import type { Spec } from "../../../config/schema/spec";
import { chosenHosts, maintainedHostsOf } from "../../shared/hosts/maintainedHosts";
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
import { isBlocked } from "../../shared/turns/preview";
import { maintenanceLines, previewMaintenance } from "./dryRun";
import { maintain } from "./maintain";

interface Options extends StackOptions, TurnOptions, DryRunOptions, YesOption {
  readonly packages?: true;
  readonly reboot: "needed" | "always";
}

/** The name under which this command locks the cluster and takes nodes out of service. */
const caller = "kubeadm-ha maintenance";

/** `kubeadm-ha maintenance`. */
export function createCommand(): Command {
  const command = stackCommand("maintenance", {
    summary: "update and reboot the hosts, one at a time",
    description: `Goes through the hosts, one at a time: drains the node, installs the updates of the cluster's services that the system has held back, reboots the host or restarts the services that need it, and waits until it is healthy and its applications are as Ready as before. It stops before a drain that would leave an application with several replicas without a Ready one. In the end, the smoke test checks that the cluster works. Hosts with \`maintenance: true\` are left out.

It names the cluster and asks first. If a host does not become healthy again, it stops. Run the same command again to continue: hosts that are done are not rebooted again. When all are done, the next --reboot always reboots all of them.`,
    examples: [
      ["maintenance --stack prod", "apply what `status` shows as waiting"],
      ["maintenance --stack prod --packages", "install all updates, and reboot where they need it"],
      [
        "maintenance --packages --dry-run",
        "see what would reboot, and which applications would move",
      ],
      ["maintenance --reboot always worker1 worker2", "reboot two hosts"],
    ],
  })
    .argument("[hosts...]", "the names of the hosts (default: all)")
    .option(
      "--packages",
      "install all updates of the operating system; packages on hold, such as the kubelet, stay",
    )
    .addOption(
      new Option("--reboot <when>", "reboot hosts that need it, as after a new kernel, or all")
        .choices(["needed", "always"])
        .default("needed"),
    );
  withDryRunOptions(
    command,
    "say what the hosts need and what becomes of the applications, and change nothing; the exit code is 1 if an application blocks",
  );
  return withTurnOptions(command).addOption(yesOption()).action(run);
}

async function run(names: string[], options: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  if (options.dryRun !== true) {
    const question = questionOf(spec, names, options);
    await confirm({ cluster: spec, question, yes: options.yes });
  }
  const hosts = new StackHosts(stack, {
    adviceAfterCtrlC:
      "stopped; a host may be out of service. The next `kubeadm-ha maintenance` returns it to service\n",
  });
  const wanted = {
    names,
    packages: options.packages === true,
    always: options.reboot === "always",
  };
  const rules = withOverrides(turnRulesOf(spec), options);
  const turns = new NodeTurns(spec, hosts, caller, rules, print);
  if (options.dryRun !== true) {
    await hosts.lock(caller);
    return maintain(spec, wanted, hosts, turns, print);
  }
  const preview = await previewMaintenance(spec, wanted, hosts, turns);
  if (options.json) print(JSON.stringify({ version: 1, ...preview }, undefined, 2));
  else print(...maintenanceLines(preview));
  if (isBlocked(preview)) process.exitCode = 1;
}

/** Builds the question for `confirm`. @throws Failure for an unknown host name, before the user is asked to confirm anything. */
function questionOf(spec: Spec, names: readonly string[], { reboot }: Options): string {
  const hosts = formatList(
    chosenHosts(maintainedHostsOf(spec), names).map(({ name }) => name),
    10,
  );
  return reboot === "always"
    ? `This drains, updates and reboots ${hosts}, one host at a time. Go on?`
    : `Where needed, this drains, updates, and restarts or reboots ${hosts}, one host at a time. Go on?`;
}
