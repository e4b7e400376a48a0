import { Argument, type Command } from "commander";

import { guardExistingEtcd } from "../../shared/hosts/existingEtcd";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { print } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { requireProof } from "../status/probe";
import { waitForHealth } from "../status/waitForHealth";
import { accessOf, Client } from "./client";
import { faults, planFault, type Fault } from "./faults";
import { limits, runDrill } from "./runDrill";

/** `kubeadm-ha drill`. */
export function createCommand(): Command {
  const list = Object.entries(faults).map(([name, what]) => `  ${name.padEnd(14)}  ${what}`);
  return stackCommand("drill", {
    summary: "cause a fault, and measure the downtime",
    description: `Causes a fault in a healthy cluster, and shows for how long clients could not write to the Kubernetes API.

${list.join("\n")}

In a terminal it names the cluster and asks first. The fault ends after ${limits.fault} s, also if this command is interrupted.`,
    examples: [
      ["drill --stack prod api-server", "kill an API server"],
      ["drill --yes virtual-ip", "move the virtual IP, without a question"],
    ],
    exitStatus: `0 if the cluster is healthy again, test pods work in it, and the downtime was at most ${limits.downtime} s, otherwise 1`,
  })
    .addArgument(new Argument("<fault>", "what fails").choices(Object.keys(faults)))
    .addOption(yesOption())
    .action(run);
}

async function run(fault: Fault, options: StackOptions & YesOption): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  // Before the cluster is looked at: the answer may take long.
  const question = `This drill ${faults[fault]}. Go on?`;
  await confirm({ cluster: spec, question, yes: options.yes, withoutTerminal: "go on" });
  const access = accessOf(await stack.kubeconfig());
  const hosts = new StackHosts(stack, `interrupted; a fault ends after ${limits.fault} s\n`);
  await hosts.lock("kubeadm-ha drill");
  const clients: Client[] = [];
  try {
    const before = await withProgress(
      "checking that the cluster is healthy",
      waitForHealth(stack, hosts, Date.now() + limits.health * 1000),
    );
    const planned = planFault(fault, spec, before);
    const isolates = planned.parameters.ACTION === "isolate";
    if (isolates) await guardExistingEtcd(spec, hosts, planned.host, "fault");
    // The load balancer spreads connections that are kept: the failing API server probably has one of them.
    clients.push(
      new Client(access, "new-connections", false),
      ...spec.controlPlanes.map(({ name }) => new Client(access, name, true)),
    );
    await runDrill(planned, {
      hosts,
      clients,
      waitForHealth: (deadline) => waitForHealth(stack, hosts, deadline),
      requireProof: async () => {
        if (isolates) await guardExistingEtcd(spec, hosts, planned.host, "return");
        await requireProof(spec, hosts, print);
      },
      print,
    });
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
  }
}
