import { Command } from "commander";

import { addBackupCommand } from "./commands/backup";
import { addCleanCommand } from "./commands/clean";
import { addConformanceCommand } from "./commands/conformance";
import { addDownCommand } from "./commands/down";
import { addHealthCommand } from "./commands/health";
import { addPowerCommands } from "./commands/power";
import { addPulumiCommand } from "./commands/pulumi";
import { addReachCommands } from "./commands/reach";
import { addStatusCommand } from "./commands/status";
import { addUpCommands } from "./commands/up";
import { addWipeCommand } from "./commands/wipe";

/** The lab's command line. The commands are in commands/. */
export function program(): Command {
  const lab = new Command("npm run lab --")
    .description("Local hosts with a Kubernetes cluster. The default command is up")
    .enablePositionalOptions()
    .helpOption("-h, --help", "show this help, or the options of a command")
    .helpCommand(false)
    .showHelpAfterError("(all commands: npm run lab -- --help)");
  addUpCommands(lab);
  addDownCommand(lab);
  addStatusCommand(lab);
  addReachCommands(lab);
  addPulumiCommand(lab);
  addHealthCommand(lab);
  addBackupCommand(lab);
  addConformanceCommand(lab);
  addPowerCommands(lab);
  addWipeCommand(lab);
  addCleanCommand(lab);
  return lab;
}

/** Adds the default command `up`, which may have options. */
export function withCommand(args: readonly string[]): string[] {
  const [first] = args;
  const named = first !== undefined && (!first.startsWith("-") || /^(-h|--help)$/.test(first));
  return named ? [...args] : ["up", ...args];
}
