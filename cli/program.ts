// Lists the commands of `kubeadm-ha`, and assembles them into one program of the library commander.

import path from "node:path";

import { Help, type Command } from "commander";

import { commandsIn, fullCommandName, documentedCommand } from "./shared/terminal/commandLine";
import { packageDirectory, packageVersion } from "./shared/terminal/packageDirectory";

/** The commands below each heading of the help. Each command is a directory in cli/commands/ with a command.ts. */
const commandGroups: Readonly<Record<string, readonly string[]>> = {
  "Set up a cluster:": ["init", "adopt", "convert", "kubeconfig"],
  "Change it:": ["set-secret", "validate", "plan", "upgrade", "release"],
  "Find and repair faults:": [
    "status",
    "logs",
    "ssh",
    "drift",
    "repair",
    "replace",
    "restore",
    "out-of-service",
    "support",
  ],
  "Keep it running:": [
    "backup",
    "etcd",
    "volumes",
    "maintenance",
    "restart-pods",
    "drill",
    "monitoring",
  ],
  "Work without internet access:": ["images", "bundle"],
  "Other commands:": ["completion"],
};

/** All commands, in the order of the help. */
export const commandNames: readonly string[] = Object.values(commandGroups).flat();

/** What the command.ts in each command's directory exports. */
interface CommandModule {
  /** @param wholeProgram creates `kubeadm-ha` with all its commands, for a command that has to know the others. */
  createCommand(wholeProgram: () => Command): Command;
  /** The exit code after an error. Default: 1. */
  readonly failed?: number;
}

/** Loads one of {@link commandNames}. */
export function loadCommand(name: string): CommandModule {
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- Loading the other commands would slow down every start.
  return require(`./commands/${name}/command`) as CommandModule;
}

/** Creates `kubeadm-ha` with these commands. Where commander would end the process, the program throws a CommanderError. */
export function createProgram(names: readonly string[] = commandNames): Command {
  const program = documentedCommand("kubeadm-ha", {
    summary:
      "Sets up and operates highly available Kubernetes clusters. Run it in the directory of the Pulumi project; `pulumi up` creates and changes the cluster.",
    examples: [
      ["status --stack prod", "show the state of a cluster"],
      ["backup --help", "explain a command"],
    ],
  })
    .addHelpText(
      "after",
      `\nThe manual, which messages call kubeadm-ha/docs: ${path.join(packageDirectory, "docs")}`,
    )
    .version(packageVersion())
    // Options after a command's name belong to that command, even `--version`.
    .enablePositionalOptions();
  for (const [heading, members] of Object.entries(commandGroups)) {
    program.commandsGroup(heading);
    for (const name of members) {
      if (names.includes(name)) program.addCommand(loadCommand(name).createCommand(createProgram));
    }
  }
  // commander puts `help` below the heading that was set last, "Other commands:".
  program.helpCommand("help [command]", "explain a command");
  // Each command and subcommand needs these settings itself. In a list of commands, the help shows only their names, without arguments.
  for (const command of commandsIn(program)) {
    command.configureHelp({ boxWrap, subcommandTerm: (subcommand) => subcommand.name() });
    command.exitOverride().showHelpAfterError(`  fix: see \`${fullCommandName(command)} --help\``);
  }
  return program;
}

/** Wraps a text as commander does, except that a long row of a table in a description continues below its last column. */
function boxWrap(text: string, width: number): string {
  const lines = text.split("\n").map((line) => {
    // In a row such as `  create    creates a snapshot`, the head is the indented first column with the spaces after it.
    const [head = ""] = /^ {2}\S.*? {2,}/.exec(line) ?? [];
    const rest = new Help().boxWrap(line.slice(head.length), width - head.length);
    return head + rest.replaceAll("\n", `\n${" ".repeat(head.length)}`);
  });
  return lines.join("\n");
}
