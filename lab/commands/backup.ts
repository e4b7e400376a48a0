import type { Command } from "commander";

import { openLab } from "../lab";
import { backupAttached } from "../pulumi";

/** Adds `backup`, which is `kubeadm-ha backup` for a stack of the lab. Further arguments are passed on. */
export function addBackupCommand(program: Command): void {
  program
    .command("backup [arguments...]")
    .description("create and list backups of the stack")
    .option("--stack <stack>", "the stack", "dev")
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions()
    .action(async (args: string[], options: { stack: string }) => {
      process.exitCode = await backupAttached(openLab(options.stack), args);
    });
}
