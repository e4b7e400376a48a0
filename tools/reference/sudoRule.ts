import { readFileSync } from "node:fs";
import { join } from "node:path";

import { standardInputStep, installedStep } from "../../components/programs/stepCommand";
import { stepNames, steps } from "../../components/steps/steps";

/** SECURITY.md, with the commands in its sudo rule as the definitions of the steps give them. */
export function securityMarkdown(): string {
  const installed = stepNames.filter((step) => steps[step].roles && !steps[step].isStartedOnHost);
  const commands = new Set([
    ...stepNames.map((step) => standardInputStep(step, "root")),
    ...["claim", "release"].map((word) => `${standardInputStep("claim", "root")} ${word}`),
    ...installed.map((step) => installedStep(step, "root")),
  ]);
  const list = [...commands].map((command) => `/usr/bin/${command}`).join(", \\\n    ");
  const text = readFileSync(join(__dirname, "..", "..", "SECURITY.md"), "utf8");
  return text.replace(/^(Cmnd_Alias KUBEADM_HA = )(?:.*\\\n)*.*/m, `$1${list}`);
}
