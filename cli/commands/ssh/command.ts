// `kubeadm-ha ssh HOST [COMMAND]` logs in to a host in the same way as Pulumi does.
import type { Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { namedHost } from "../../shared/hosts/namedHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";

/** The exit code after an error, which cli/main.ts reads. It is ssh's own, so that it differs from the exit codes of most commands. */
export const failed: number = 255;

/** `kubeadm-ha ssh`. */
export function createCommand(): Command {
  return stackCommand("ssh", {
    summary: "log in to a host, or run a command there",
    description:
      "Logs in to a host with the stack's user, key, host key and jump host. Options come before the host. As with ssh, the host's shell reads the command.",
    examples: [
      ["ssh cp1", "open a shell"],
      ["ssh --stack prod w1 df -h /var", "run a command"],
    ],
    exitStatus: "that of the command, or 255 if there is no connection.",
  })
    .argument("<host>", "the host's name")
    .argument("[command...]", "what to run (default: a shell)")
    .passThroughOptions()
    .action(run);
}

async function run(name: string, words: string[], options: StackOptions): Promise<void> {
  const command = (words[0] === "--" ? words.slice(1) : words).join(" ");
  // `ssh cp1 --stack prod reboot` must not reach the host of the selected stack.
  if (command.startsWith("-")) {
    throw new Failure(`${command.split(" ")[0] ?? ""} is no command`, {
      fix: "put options before the host",
    });
  }
  const stack = await readStack(options);
  const { host } = namedHost(stack.settings, name);
  process.exitCode = await new StackHosts(stack).logIn(host.name, command);
}
