// The command line of `kubeadm-ha replace`. replace.ts does the work.
import { Option, type Command } from "commander";

import { stackCommand } from "../../shared/terminal/commandLine";
import { yesOption } from "../../shared/terminal/confirm";
import { replace } from "./replace";

/** `kubeadm-ha replace`. */
export function createCommand(): Command {
  return stackCommand("replace", {
    summary: "give a dead or reinstalled host a new machine, or remove it",
    description:
      "Checks the new machine, shows what is lost, and asks. Then it takes a snapshot of etcd, edits the host's entry in the stack file, and runs `pulumi up`. It refuses while the old installation answers. After a failure or an interruption, the same command continues.",
    examples: [
      ["replace w1", "the machine was reinstalled"],
      ["replace cp2 --with admin@192.168.1.14", "a spare machine takes over"],
      ["replace w1 --remove", "go on without the host"],
    ],
  })
    .argument("<host>", "the host's name in the stack file")
    .option(
      "--with <login>",
      "the new machine, as [USER@]ADDRESS[:PORT] (default: the host's login)",
    )
    .option(
      "--host-key <key>",
      "its host key, or that key's fingerprint; --yes accepts no unknown key",
    )
    .addOption(
      new Option("--remove", "let the host leave without a successor").conflicts([
        "with",
        "hostKey",
      ]),
    )
    .option("--dry-run", "only show the changes and the plan")
    .addOption(yesOption())
    .action(replace);
}
