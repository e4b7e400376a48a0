// The command line of `kubeadm-ha out-of-service`, which gives a dead node Kubernetes' taint of that name. declare.ts does the work.
import type { Command } from "commander";

import { formatList } from "../../../components/plan/words";
import { Failure } from "../../../config/common/failure";
import { isKubernetesNode } from "../../../config/facts/topology";
import { namedHost } from "../../shared/hosts/namedHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { commandFor } from "../../shared/terminal/commandFor";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { print } from "../../shared/terminal/print";
import { declareOff, endDeclaration, type DeadNode } from "./declare";

type Options = StackOptions & YesOption & { readonly end?: true };

/** `kubeadm-ha out-of-service`. */
export function createCommand(): Command {
  return stackCommand("out-of-service", {
    summary: "declare a dead node to be off, which frees its StatefulSets",
    description:
      "Kubernetes does not replace a StatefulSet's pod on a node that does not answer, because that pod may still run. This command tells Kubernetes that the machine is off, which then deletes the node's pods and detaches their volumes.\n\nFirst make sure that the machine is off. If it has only lost its network, a pod would run twice, and could corrupt its volume. The command refuses a node that answers, and asks first. See kubeadm-ha/docs/repair/replacing-hosts.md#a-statefulset-on-a-dead-node.",
    examples: [
      ["out-of-service --stack prod w1", "free the pods of w1"],
      ["out-of-service --stack prod --end w1", "let w1 take pods again, when it is back"],
    ],
    exitStatus: "0 the node is out of service, or with --end no longer, otherwise 1",
  })
    .argument("<node>", "the node's name")
    .option("--end", "take the declaration back")
    .addOption(yesOption("confirm that the machine is off; needed without a terminal"))
    .action(run);
}

async function run(name: string, options: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  const { host, role } = namedHost(stack.settings, name);
  if (!isKubernetesNode(role))
    throw new Failure(`${name} is no node of Kubernetes, and has no pods`);
  const node: DeadNode = { spec, host, hosts: new StackHosts(stack) };
  if (options.end === true) {
    await endDeclaration(node);
    return print(`${name} takes pods again`);
  }
  await declareOff(node, (pods) => {
    const freed =
      pods.length === 0
        ? "No StatefulSet and no volume waits for it"
        : `This frees ${formatList(pods)}`;
    const question = `${freed}. If ${name} still runs, its pods would run twice. Have you made sure that it is switched off?`;
    return confirm({ cluster: spec, question, yes: options.yes });
  });
  print(`${name} is out of service, and Kubernetes replaces its pods within a minute`);
  print(`when the machine runs again: ${commandFor(options, "out-of-service", "--end", name)}`);
}
