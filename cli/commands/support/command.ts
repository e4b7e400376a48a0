// The command line of `kubeadm-ha support`, which writes an archive for a bug report. collect.ts gathers the contents.
import { accessSync, constants, existsSync } from "node:fs";
import path from "node:path";

import type { Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { hostEntriesOf } from "../../../config/facts/topology";
import { namedHost } from "../../shared/hosts/namedHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { warn } from "../../shared/terminal/print";
import { collect } from "./collect";

/** Defines the command, with its help and its options. */
export function createCommand(): Command {
  return stackCommand("support", {
    summary: "collect logs and facts in one archive, without secrets",
    description:
      "Collects what somebody needs to find a fault: versions, settings, status, Pulumi's last runs, the cluster's objects and events, and each host's logs, units, network and disks. It reads no keys, kubeconfigs or Secrets, and removes what looks like a secret from the rest. Names and addresses stay. It changes nothing, and goes on if a host does not answer.",
    examples: [
      ["support", "collect everything"],
      ["support cp1 w7 --output fault.tar.gz", "in a large cluster, only some hosts"],
    ],
  })
    .argument("[hosts...]", "the hosts to describe (default: all that are not in maintenance)")
    .option("-o, --output <file>", "a new file (default: support-<cluster>-<time>.tar.gz)")
    .action(run);
}

async function run(
  hostNames: string[],
  options: StackOptions & { readonly output?: string },
): Promise<void> {
  const stack = await readStack(options);
  const { settings } = stack;
  const wantedHosts =
    hostNames.length > 0
      ? [...new Set(hostNames)].map((name) => namedHost(settings, name))
      : hostEntriesOf(settings.spec).filter(({ host }) => !host.maintenance);
  // The time looks like 20270301T120000Z.
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const archiveName = `support-${settings.spec.name}-${time}`;
  const file = options.output ?? `${archiveName}.tar.gz`;
  if (existsSync(file)) throw new Failure(`${file} exists`, "choose another name");
  // This throws if the directory is missing or not writable. The user should learn that now, and not after minutes of collecting.
  accessSync(path.dirname(file), constants.W_OK);
  const { archive, missing } = await collect(
    stack,
    new StackHosts(stack),
    wantedHosts,
    archiveName,
  );
  archive.save(file);
  for (const item of missing) warn(`the archive lacks ${item}`);
  // A program that `collect` has given up on may still run, and would keep this process alive. So it exits once the line is written.
  process.stdout.write(`wrote ${file}; look through it before you pass it on\n`, () =>
    process.exit(0),
  );
}
