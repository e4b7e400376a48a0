import type { Command } from "commander";

import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { note, print, write } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { refuseHalfDoneChange } from "./halfDoneChanges";
import { hostsToRelease, refuseRunUnderWay } from "./hosts";
import { Release } from "./release";
import { releasePlan, stackAdvice, unfinished } from "./texts";

/** `kubeadm-ha release`, which hands a running cluster over to plain kubeadm: it removes our timers and scripts, and restarts nothing. */
export function createCommand(): Command {
  return stackCommand("release", {
    summary: "hand the running cluster over to plain kubeadm",
    description: `Removes kubeadm-ha's timers, scripts and records from the hosts and the cluster, and restarts nothing. Afterwards Pulumi no longer changes the hosts. This cannot be undone.

It first says what goes, what stays and what becomes your job, and asks. If it is interrupted, run it again. It does not change Pulumi's state.`,
    examples: [
      ["release --stack prod", "show what would happen, and ask"],
      ["release --yes", "in a script"],
    ],
  })
    .addOption(yesOption())
    .action(run);
}

async function run(options: StackOptions & YesOption): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  const state = await stack.state();
  const hosts = new StackHosts(stack);
  const release = new Release(spec, hostsToRelease(stack.settings, state), hosts, print);
  const checkHostsAndState = async (): Promise<void> => {
    refuseRunUnderWay(await stack.exportState());
    await withProgress("checking the hosts", release.check());
  };

  refuseHalfDoneChange(state);
  print(releasePlan(spec));
  if (options.yes !== true) {
    // The user is not asked about a release that would be refused anyway.
    await checkHostsAndState();
    await confirm({ cluster: spec, question: "Release this cluster?" });
  }
  await hosts.lock("kubeadm-ha release");
  // The checks always run under the lock. If they have run above, things may have changed while the user was thinking.
  await checkHostsAndState();
  // If the release ends early, the user is told to run it again. A listener for "exit" does that, because a signal would skip a `catch`.
  const remind = (): void => note(unfinished);
  process.once("exit", remind);
  await withProgress("releasing the cluster", release.run());
  process.off("exit", remind);
  // The release leaves Pulumi's state alone, so the user is told how to give up the stack.
  write(`\n${stackAdvice(spec, stack.name, state.component)}`);
}
