import type { Command } from "commander";

import { openLab } from "../lab";
import { clusterStatusAttached } from "../pulumi";

/** Adds `health`, which is `kubeadm-ha status` for a stack of the lab. Further arguments are passed on. */
export function addHealthCommand(program: Command): void {
  program
    .command("health [arguments...]")
    .description("show the state of the stack's cluster")
    .option("--stack <stack>", "the stack", "dev")
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions()
    .action(async (args: string[], options: { stack: string }) => {
      process.exitCode = await clusterStatusAttached(openLab(options.stack), args);
    });
}
