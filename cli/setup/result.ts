import type { NewStack } from "./newStack";
import { installedPackage, type Project } from "./project";
import { say } from "./say";

/** Says what was written, and what to do next. @param purpose what `pulumi up` will do. */
export function showResult(project: Project, stack: NewStack, purpose: string): void {
  const files = [...project.missing.keys(), stack.fileName].join(", ");
  const lines = [`Wrote ${files}. The stack ${stack.reference} is selected.`];
  if (stack.needsLogin) lines.push("Pulumi's state is in ~/.pulumi. Back it up after each change.");
  if (stack.passphrase !== undefined) {
    lines.push(
      "The passphrase is stored nowhere. `pulumi` asks for it, and kubeadm-ha's commands need it in the environment:",
      "  read -rs PULUMI_CONFIG_PASSPHRASE; export PULUMI_CONFIG_PASSPHRASE",
    );
  }
  if (!project.readsStackFile) {
    lines.push("This project's program reads the file only if it calls clusterFromStackFile().");
  }
  say(...lines);
  const installation =
    installedPackage() !== undefined
      ? ""
      : "install kubeadm-ha in this folder (`npm install PATH-OR-URL`), and ";
  say(`To ${purpose}, ${installation}run \`pulumi up\`.`);
}
