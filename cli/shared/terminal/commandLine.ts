// Helpers around the library commander, which give all commands of `kubeadm-ha` the same kind of help and the same basic options.
import { Command, Help as Layout } from "commander";

/** An example in a command's help. */
export type Example = readonly [commandLine: string, whatItDoes: string];

/** What a command's help says. */
export interface Help {
  /** The command's line in the list of all commands. */
  readonly summary: string;
  /** The text above the options. Default: the summary. */
  readonly description?: string;
  /** The command lines are written without `kubeadm-ha` in front. */
  readonly examples: readonly Example[];
  /** What the exit codes mean, unless there are only 0 and 1. */
  readonly exitStatus?: string;
}

/** Creates a command with its help. */
export function documentedCommand(name: string, help: Help): Command {
  const { summary, description = summary, examples, exitStatus } = help;
  const exampleLines = examples.map(([line, what]) => `  # ${what}\n  kubeadm-ha ${line}`);
  const exitCodeText =
    exitStatus === undefined ? "" : `\n\n${new Layout().boxWrap(`Exit code: ${exitStatus}`, 80)}`;
  return new Command(name)
    .summary(summary)
    .description(description)
    .addHelpText("after", `\nExamples:\n${exampleLines.join("\n")}${exitCodeText}`);
}

/** Creates a command with its help, and with the options that choose a cluster. The command passes these options to `readStack`. */
export function stackCommand(name: string, help: Help): Command {
  return documentedCommand(name, help)
    .option("-s, --stack <name>", "the Pulumi stack (default: the selected one)")
    .option("--config-file <file>", "the stack file (default: Pulumi.<stack>.yaml)")
    .option("--cluster <name>", "the component's name, if the program has several clusters");
}

/** A command, and all commands below it. */
export function commandsIn(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(commandsIn)];
}

/** The words that call a command, such as `kubeadm-ha status`. */
export function fullCommandName(command: Command): string {
  return command.parent === null
    ? command.name()
    : `${fullCommandName(command.parent)} ${command.name()}`;
}
