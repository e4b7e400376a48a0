// The command line of `kubeadm-ha restore`. restore.ts does the work.
import { InvalidArgumentError, type Command } from "commander";

import { stackCommand } from "../../shared/terminal/commandLine";
import { yesOption } from "../../shared/terminal/confirm";
import { restore } from "./restore";

/** `kubeadm-ha restore`. */
export function createCommand(): Command {
  return stackCommand("restore", {
    summary: "go back to a snapshot, or rebuild an etcd that has lost its quorum",
    description:
      "Finds out which hosts answer, and which data they have. It proposes the source that loses least and the hosts to give up, shows what is lost, and asks. Then it edits the stack file, and runs `pulumi up`. With --yes, the source and those hosts must be named. After a failure or an interruption, the same command continues.",
    examples: [
      ["restore", "see what is proposed, and decide"],
      ["restore 20270301T100000Z-cp3-r47755.db", "go back to a snapshot"],
      ["restore member --host cp3 --gone cp1,cp2 --yes", "go on with the last member"],
      ["restore latest --with cp1=192.168.1.14", "all members are lost, and one spare is there"],
    ],
  })
    .argument(
      "[source]",
      "a snapshot's name, `latest`, `member` for a member's own data, or a path on a host",
    )
    .option("--host <name>", "the etcd member that has the source (default: the best one)")
    .option("--gone <hosts>", "the hosts to give up, separated by commas", (text: string) =>
      text.split(","),
    )
    .option(
      "--with <host=login>",
      "a new machine for a host, as [USER@]ADDRESS[:PORT]; may be repeated",
      byHost,
    )
    .option(
      "--host-key <host=key>",
      "a new machine's host key, or its fingerprint; may be repeated",
      byHost,
    )
    .option("--again", "restore although the last run was the same restore")
    .option("--dry-run", "only show the changes and the plan")
    .addOption(yesOption())
    .action(restore);
}

function byHost(text: string, earlier?: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const [, host, value] = /^([^=\s]+)=(.+)$/.exec(text) ?? [];
  if (host === undefined || value === undefined)
    throw new InvalidArgumentError("It must begin with a host's name and =.");
  return new Map(earlier).set(host, value);
}
