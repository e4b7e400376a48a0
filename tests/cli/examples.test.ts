import { execFileSync } from "node:child_process";

import { createProgram } from "../../cli/program";
import { commandsIn, fullCommandName } from "../../cli/shared/terminal/commandLine";
import { helpOf } from "../../tools/reference/commands";

/** The arguments of an example's command, as a shell passes them. */
function argumentsOf(example: string): string[] {
  const [command] = example.split(/ [|<>&]/);
  const words = execFileSync("sh", ["-fc", `printf '%s\\0' ${command}`], { encoding: "utf8" });
  return words.split("\0").slice(1, -1);
}

/** Parses a command line, and does not run the command. @returns the command that it names. */
function parse(args: string[]): string {
  const program = createProgram();
  let named = "";
  for (const command of commandsIn(program)) {
    command.configureOutput({ writeErr: () => undefined });
    if (command.commands.length === 0)
      command.action(() => void (named = fullCommandName(command)));
  }
  program.parse(args, { from: "user" });
  return named;
}

const commands = commandsIn(createProgram()).map((one) => [fullCommandName(one), one] as const);

it.each(commands)("the help of %s has examples that it accepts", (name, command) => {
  const examples = helpOf(command)
    .split("\nExamples:\n")[1]
    ?.match(/(?<=^ {2})kubeadm-ha .*/gm);
  expect(examples).toBeTruthy();
  for (const example of examples!.filter((one) => !one.endsWith("--help"))) {
    expect([example, parse(argumentsOf(example))]).toEqual([
      example,
      expect.stringContaining(name),
    ]);
  }
});
