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
      return `${heading}\n\n\`\`\`\n${helpOf(command)}\`\`\`\n`;
    });
  return `# Commands

<!-- Written by \`npm run docs:update\` from the commands' help. -->

Run them in the folder of your Pulumi project, as \`npx kubeadm-ha COMMAND\`. In a clone of kubeadm-ha, write
\`npm run --silent kubeadm-ha -- COMMAND\`. Results go to standard output; progress, warnings and errors go to standard
error. The exit status is 0 after success and 1 after an error, unless a command's help says more.

${list.join("")}
${sections.join("\n")}`;
}
