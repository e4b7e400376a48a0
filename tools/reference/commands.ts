import type { Command } from "commander";

import { createProgram } from "../../cli/program";
import { commandsIn, pathOf } from "../../cli/shared/terminal/commandLine";

/** What `--help` prints for a command, with its examples, in a terminal that is as wide as a page. */
export function helpOf(command: Command): string {
  let text = "";
  command.configureOutput({
    writeOut: (part) => (text += part),
    getOutHelpWidth: () => 120,
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return text;
}

/** Options that most commands have, with their help. The page explains them once. */
const commonOptions: ReadonlyMap<string, string> = new Map([
  ["-s, --stack <name>", "the Pulumi stack (default: the selected one)"],
  ["--config-file <file>", "the stack file (default: Pulumi.<stack>.yaml)"],
  ["--cluster <name>", "the component's name, if the program has several clusters"],
]);

/** A command's help, in which the common options are only named. This hides them in the command. */
function shortHelpOf(command: Command): string {
  const common = command.options.filter(
    ({ flags, description }) => commonOptions.get(flags) === description,
  );
  for (const option of common) option.hideHelp();
  const names = common.map(({ long }) => `\`${long ?? ""}\``).join(", ");
  const help = `\`\`\`\n${helpOf(command.helpOption(false))}\`\`\`\n`;
  return common.length === 0 ? help : `${help}\nCommon options: ${names}.\n`;
}

/** The text of docs/reference/commands.md. */
export function commandsMarkdown(): string {
  const program = createProgram();
  const list = program.commands.map(
    (command) => `- [\`${command.name()}\`](#${command.name()}): ${command.summary()}\n`,
  );
  const sections = commandsIn(program)
    .slice(1)
    .map((command) => {
      const [, ...words] = pathOf(command).split(" ");
      const heading = `${"#".repeat(words.length + 1)} ${words.join(" ")}`;
      return `${heading}\n\n${shortHelpOf(command)}`;
    });
  return `# Commands

<!-- Written by \`npm run docs:update\` from the commands' help. -->

Run them in the directory of your Pulumi project, as \`npx kubeadm-ha COMMAND\`. In a clone of kubeadm-ha, write
\`npm run --silent kubeadm-ha -- COMMAND\`. Results go to standard output; progress, warnings and errors go to standard
error. The exit code is 0 after success and 1 after an error, unless a command's help says more.

${list.join("")}
Every command has \`--help\`, and most have these common options:

${[...commonOptions].map(([flags, help]) => `- \`${flags}\`: ${help}\n`).join("")}
${sections.join("\n")}`;
}
