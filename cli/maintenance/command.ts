import { Option, type Command } from "commander";

import { stackCommand } from "../commandLine";
import { StackHosts } from "../stackHosts";
import { maintain } from "./maintain";
import { readStack, type StackOptions } from "../stack";

interface Options extends StackOptions {
  readonly packages?: true;
  readonly reboot: "needed" | "always";
}

/** `kubeadm-ha maintenance`. */
export function createCommand(): Command {
  return stackCommand("maintenance", {
    summary: "update and reboot the hosts, one at a time",
    description: `Goes through the hosts, one at a time: drains the node, installs the updates of the cluster's services that the system has held back, reboots the host or restarts the services that need it, and waits until it is healthy. In the end, test pods prove that the cluster works. Hosts with \`maintenance: true\` are left out.

If a host does not become healthy again, it stops. Run the same command again to continue: hosts that are done are not rebooted again. When all are done, the next --reboot always reboots all of them.`,
    examples: [
      ["maintenance --stack prod", "apply what `status` shows as waiting"],
      ["maintenance --stack prod --packages", "install all updates, and reboot where they need it"],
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
    )
    .action(run);
}

async function run(names: string[], options: Options): Promise<void> {
  const stack = await readStack(options);
  const hosts = new StackHosts(
    stack,
    "stopped; a host may be out of service. The next `kubeadm-ha maintenance` returns it to service\n",
  );
  const wanted = {
    names,
    packages: options.packages === true,
    always: options.reboot === "always",
  };
  await maintain(stack.settings.spec, wanted, hosts, (line) => {
    process.stdout.write(`${line}\n`);
  });
}
