import type { Command } from "commander";

import { pendingIntermediate } from "../../../components/state/intermediateEtcd";
import { ignoreFailure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { chartsWithoutSecrets } from "../../shared/downloads/charts";
import { downloadsOf, type Download, type Downloads } from "../../shared/downloads/downloads";
import { readStack, type Stack, type StackOptions } from "../../shared/project/stack";
import { appliedIn } from "../../shared/project/state";
import { stackCommand } from "../../shared/terminal/commandLine";
import { warn, write } from "../../shared/terminal/print";
import { table } from "../../shared/terminal/table";

/** `kubeadm-ha images`, which lists the images, packages and archives that the hosts download, so that a user can fill a mirror. */
export function createCommand(): Command {
  return stackCommand("images", {
    summary: "list the images, packages and archives that a mirror needs",
    description:
      "Lists all that the hosts download with the stack's settings. If the stack has a mirror, a second column says where each image and archive must be. It contacts no host, and needs no cluster. For charts it needs Helm.",
    examples: [
      ["images", "see what to take across an air gap"],
      ["images --json", "the same for a script that fills the mirror"],
    ],
  })
    .option("--json", "print JSON")
    .action(run);
}

async function run(options: StackOptions & { readonly json?: boolean }): Promise<void> {
  const stack = await readStack(options);
  const downloads = downloadsOf(
    stack.settings.spec,
    await intermediateOf(stack),
    chartsWithoutSecrets(stack.settings.spec, `the stack ${stack.name}`, stack.registryPasswords),
  );
  const json = jsonText(downloads);
  write(options.json === true ? json : textOf(downloads));
  for (const warning of downloads.warnings) warn(warning);
}

/**
 * Returns the intermediate release of etcd, if the next run must install one on its way to the wanted release. The mirror needs that
 * release too. The result is also `undefined` if Pulumi's state cannot be read, or has no cluster yet.
 */
async function intermediateOf(stack: Stack): Promise<string | undefined> {
  const cluster = await stack.state().catch(ignoreFailure);
  return cluster ? pendingIntermediate(appliedIn(cluster), stack.settings.spec) : undefined;
}

function textOf({ images, packages, archives }: Downloads): string {
  const rows = (all: readonly Download[]): string =>
    table(all.map(({ source, mirror }) => [source, mirror ?? ""]));
  const names = table(packages.map(({ name, version }) => [name, version ?? ""]));
  return [
    `# Images\n${rows(images)}`,
    `# Packages; add their dependencies\n${names}`,
    ...(archives.length > 0
      ? [`# Archives; only your hosts' architecture is needed\n${rows(archives)}`]
      : []),
  ].join("\n");
}
