// The last lines that a command such as `kubeadm-ha init` prints after it has written a new stack.
import { say } from "../terminal/print";
import { keyInStateText, type LoginKey } from "./loginKeys";
import type { NewStack } from "./newStack";
import { installedPackage, type SetupProject } from "./project";

/** Says what was written, and what to do next. @param purpose what `pulumi up` will do. */
export function showResult(
  project: SetupProject,
  stack: NewStack,
  key: LoginKey,
  purpose: string,
): void {
  // The files that the project was missing have just been written too.
  const files = [...project.missing.keys(), stack.fileName].join(", ");
  const lines = [`Wrote ${files}. The stack ${stack.reference} is selected.`];
  if (stack.needsLogin) lines.push("Pulumi's state is in ~/.pulumi. Back it up after each change.");
  if (stack.passphrase !== undefined) {
    lines.push(
      "The passphrase is stored nowhere. `pulumi` asks for it, and kubeadm-ha's commands need it in the environment:",
      "  printf 'Passphrase: '; read -rs PULUMI_CONFIG_PASSPHRASE; export PULUMI_CONFIG_PASSPHRASE",
    );
  }
  if (!project.readsStackFile) {
    lines.push("This project's program reads the file only if it calls clusterFromStackFile().");
  }
  say(...lines);
  if (key !== undefined) say(`warning: ${keyInStateText(key)}`);
  say(`To ${purpose}, ${installationAdvice()}run \`pulumi up\`.`);
}

/** Returns the words "install …, and ", which go before "run `pulumi up`"; empty if no package is missing. */
function installationAdvice(): string {
  if (installedPackage("kubeadm-ha") === undefined) {
    return "install kubeadm-ha in this directory (`npm install PATH-OR-URL`), and ";
  }
  // Pulumi looks for its SDK in the program's directory. Only npm puts a peer dependency there.
  return installedPackage("@pulumi/pulumi") === undefined
    ? "add Pulumi's SDK to this project (`pnpm add @pulumi/pulumi`, or the same with your package manager), and "
    : "";
}
