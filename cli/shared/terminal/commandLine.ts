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
  /** The examples below the options. Their command lines leave out the leading `kubeadm-ha`, which the help adds. */
  readonly examples: readonly Example[];
  /** What the exit codes mean. A command that only exits with 0 or 1 leaves this out. */
  readonly exitStatus?: string;
}

/** Creates a command with its help. */
export function documentedCommand(name: string, help: Help): Command {
  const { summary, description = summary, examples, exitStatus } = help;
  const exampleLines = examples.map(([line, what]) => `  # ${what}\n  kubeadm-ha ${line}`);
  // `Layout` is commander's formatter of help texts. Its `boxWrap` breaks the text into lines of 80 columns.
  const exitCodeText =
    exitStatus === undefined ? "" : `\n\n${new Layout().boxWrap(`Exit code: ${exitStatus}`, 80)}`;
  return new Command(name)
    .summary(summary)
    .description(description)
    .addHelpText("after", `\nExamples:\n${exampleLines.join("\n")}${exitCodeText}`);
}

/** Creates a command with its help, and with the options that choose a cluster. `readStack` (project/stack.ts) evaluates these options. */
export function stackCommand(name: string, help: Help): Command {
  return documentedCommand(name, help)
    .option("-s, --stack <name>", "the Pulumi stack (default: the selected one)")
    .option("--config-file <file>", "the stack file (default: Pulumi.<stack>.yaml)")
    .option("--cluster <name>", "the component's name, if the program has several clusters");
}

/** Lists a command and its subcommands, at all levels. */
export function commandsIn(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(commandsIn)];
}

/** The words that call a command, such as `kubeadm-ha status`. */
export function fullCommandName(command: Command): string {
  return command.parent === null
    ? command.name()
    : `${fullCommandName(command.parent)} ${command.name()}`;
}
