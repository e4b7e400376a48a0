// `kubeadm-ha completion SHELL` prints a completion script. That script later calls the same command with the hidden option `--hosts`, to
// complete the names of hosts.
import { Argument, Option, type Command } from "commander";

import { documentedCommand } from "../../shared/terminal/commandLine";
import { print } from "../../shared/terminal/print";
import { hostNames } from "./hostNames";
import { completionScripts } from "./scripts";

/** `kubeadm-ha completion`. @param wholeProgram creates `kubeadm-ha` with all its commands, from which the scripts are generated. */
export function createCommand(wholeProgram: () => Command): Command {
  return documentedCommand("completion", {
    summary: "print the script that completes commands in a shell",
    description:
      "Prints a script with which a shell completes commands, options, and the names of stacks and hosts. The shell must find `kubeadm-ha`, for example with the project's node_modules/.bin in $PATH. Save the script again after an update.",
    examples: [
      ["completion bash > ~/.kubeadm-ha.bash", "then source this file in ~/.bashrc"],
      ["completion zsh > ~/.kubeadm-ha.zsh", "then source this file in ~/.zshrc, after compinit"],
      ["completion fish > ~/.config/fish/completions/kubeadm-ha.fish", "fish finds it there"],
    ],
  })
    .addArgument(new Argument("<shell>", "your shell").choices(Object.keys(completionScripts)))
    .addOption(new Option("--hosts <stack>", "for the scripts: print the hosts' names").hideHelp())
    .action((shell: keyof typeof completionScripts, { hosts }: { hosts?: string }) => {
      if (hosts !== undefined) return print(...hostNames(hosts));
      process.stdout.write(completionScripts[shell](wholeProgram()));
    });
}
