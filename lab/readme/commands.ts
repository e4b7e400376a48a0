// Turns the README's commands into a script for other machines than those of its example.
import { shellQuote } from "../../components/text/assignments";
import { shellBlocks } from "../../tests/e2e/support/runbooks/shellBlocks";
import { Failure } from "../failure";

const heading = "Create a cluster";
const exampleNetwork = "192.168.1.";
const exampleArguments = "admin@192.168.1.{11,12,13} --virtual-ip 192.168.1.9";

/**
 * Returns the commands of the README's "Create a cluster", with other arguments for `init`. The line that asks for the passphrase is left
 * out, so the caller must set PULUMI_CONFIG_PASSPHRASE.
 *
 * @param initArguments replace the example's logins and virtual IP.
 * @throws Failure if the README has changed so that a command would still reach the example's addresses, which may be somebody's machines.
 */
export function readmeCommandsFor(readme: string, initArguments: readonly string[]): string[] {
  const commands = shellBlocks(readme)
    .filter((block) => block.heading === heading)
    .flatMap((block) => block.commands)
    .filter((command) => !command.includes("PULUMI_CONFIG_PASSPHRASE"));
  const script = commands.join("\n");
  if (
    !script.includes(exampleArguments) ||
    script.replace(exampleArguments, "").includes(exampleNetwork)
  ) {
    throw new Failure(
      `the commands below "${heading}" in README.md must have "${exampleArguments}" once, and no other address of that network: adapt lab/readme/commands.ts`,
    );
  }
  const replacement = [...initArguments.map(shellQuote), "--yes"].join(" ");
  return commands.map((command) => command.replace(exampleArguments, () => replacement));
}
