// `npm run test:readme` follows the README on machines that the caller provides. It uses nothing that the lab builds: Pulumi is the one
// on $PATH, and its plugins, the packages and the images come from the internet. .github/workflows/readme.yaml runs it each week.
import { randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { Command } from "commander";

import { shellQuote } from "../../components/text/assignments";
import { outsideOfCheckout } from "../../tests/support/package";
import { endWithError, Failure } from "../failure";
import { checkout } from "../lab";
import { attached } from "../process";
import { findPrograms } from "../searchPath";
import { readmeCommandsFor } from "./commands";

/** After the README's commands, the cluster must pass the smoke test, and is then deleted. */
const closingCommands = ["npx kubeadm-ha status --wait 10m --probe", "pulumi destroy"];

/** Writes `env.sh`, whose variables keep the journey away from the caller's own stacks, plugins and kubeconfig. */
function writeVariables(directory: string): void {
  const variables = {
    PULUMI_HOME: path.join(directory, "pulumi"),
    PULUMI_BACKEND_URL: `file://${directory}`,
    PULUMI_CONFIG_PASSPHRASE: randomUUID(),
    KUBECONFIG: path.join(directory, "kubeconfig"),
    npm_config_yes: "false",
  };
  const exports = Object.entries(variables).map(
    ([name, value]) => `export ${name}=${shellQuote(value)}\n`,
  );
  writeFileSync(path.join(directory, "env.sh"), `unset PULUMI_STACK\n${exports.join("")}`);
}

/** Runs commands in one shell, which prints each of them and stops at the first failure. Returns whether all have succeeded. */
async function runInProject(project: string, commands: readonly string[]): Promise<boolean> {
  const script = [". ../env.sh", "set -v", ...commands].join("\n");
  const env = { ...outsideOfCheckout(), PULUMI_SKIP_CONFIRMATIONS: "true" };
  return (await attached("bash", ["-euc", script], { cwd: project, env })) === 0;
}

async function followReadme(logins: string[], options: { virtualIp: string }): Promise<void> {
  if (findPrograms("pulumi").length === 0)
    throw new Failure("Pulumi is not on $PATH: install it first");
  const readme = readFileSync(path.join(checkout, "README.md"), "utf8");
  const commands = readmeCommandsFor(readme, [...logins, "--virtual-ip", options.virtualIp]);

  // The README expects the tarball in a directory `kubeadm-ha` next to the project.
  const directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-readme-"));
  const clone = path.join(directory, "kubeadm-ha");
  const project = path.join(directory, "cluster");
  mkdirSync(clone);
  mkdirSync(project);
  writeVariables(directory);
  const pack = `(cd ${shellQuote(checkout)} && npm pack --silent --pack-destination ${shellQuote(clone)})`;

  if (await runInProject(project, [pack, ...commands, ...closingCommands])) {
    rmSync(directory, { recursive: true });
    process.stdout.write(
      "The README's commands created a healthy cluster, and `pulumi destroy` deleted it.\n",
    );
    return;
  }
  // Before `init` has written the project, there is nothing to collect.
  await runInProject(project, [
    "[ ! -e Pulumi.yaml ] || npx kubeadm-ha support --output ../support.tar.gz",
  ]);
  throw new Failure(
    `a command has failed. To inspect or destroy what is left, run this in a new shell: cd ${shellQuote(project)} && . ../env.sh`,
  );
}

new Command("npm run test:readme --")
  .description(
    "Creates a cluster with the README's commands, and destroys it again. Use machines that have nothing to lose.",
  )
  .argument(
    "<logins...>",
    "the three machines, each as USER@ADDRESS, with your SSH key and passwordless sudo",
  )
  .requiredOption("--virtual-ip <address>", "a free address in the machines' network")
  .action(followReadme)
  .parseAsync()
  .catch(endWithError);
