import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Argument, type Command } from "commander";

import type { Step, StepParameters } from "../../components/steps/steps";
import { warningsIn, withoutWarnings } from "../../components/steps/warnings";
import type { HostSpec } from "../../config/schema/spec";
import { etcdMembersOf } from "../../config/facts/topology";
import { stackCommand } from "../commandLine";
import { refuseExistingEtcd } from "../existingEtcd";
import { Failure } from "../failure";
import { onFirst } from "../firstHost";
import { note, print, warn } from "../print";
import { withProgress } from "../progress";
import { StackHosts } from "../stackHosts";
import { backupsIn, backupTable } from "./backupList";
import { readStack, type Stack, type StackOptions } from "../stack";
import { stateCopyWarning } from "./stateCopy";

const actions = ["create", "list", "rehearse"] as const;

/** `kubeadm-ha backup`. */
export function createCommand(): Command {
  return stackCommand("backup", {
    summary: "create, list or rehearse backups of etcd",
    description: `Works with the backups of etcd.

  create    creates a snapshot now, keeps a copy of Pulumi's state and of the stack file, and lists all backups
  list      only lists the backups that there are
  rehearse  restores the newest backup into a temporary etcd on an etcd member, and counts the objects in it`,
    examples: [
      ["backup --stack prod", "create a backup before an upgrade"],
      ["backup list", "find the name of a snapshot for restore.from"],
      ["backup rehearse", "prove that the newest backup can be restored"],
    ],
  })
    .addArgument(new Argument("[action]", "what to do").choices(actions).default("create"))
    .action(run);
}

/** Runs a step, and shows its warnings. @returns the rest of what it printed. */
async function runStep<S extends Step>(
  hosts: StackHosts,
  host: string,
  step: S,
  parameters: StepParameters[S],
): Promise<string> {
  const printed = await hosts.run(host, step, parameters);
  warningsIn(printed).forEach(warn);
  return withoutWarnings(printed);
}

async function run(action: (typeof actions)[number], options: StackOptions): Promise<void> {
  const stack = await readStack(options);
  refuseExistingEtcd(
    stack.settings.spec,
    "makes no backups of it",
    "use `etcdctl snapshot save`, and keep the stack file and what `pulumi stack export` prints",
  );
  const members = etcdMembersOf(stack.settings.spec).filter(({ maintenance }) => !maintenance);
  const hosts = new StackHosts(stack);
  if (action === "rehearse") return print(await rehearse(hosts, members));
  if (action === "create") await create(stack, hosts, members);
  print(await withProgress("listing the backups", list(hosts, members)));
}

async function create(
  stack: Stack,
  hosts: StackHosts,
  members: readonly HostSpec[],
): Promise<void> {
  const { host, printed } = await onFirst(members, ({ name, address }) =>
    withProgress(
      `${name}: creating a snapshot`,
      runStep(hosts, name, "backup", { HOST_NAME: name, ADDRESS: address }),
    ),
  );
  print(`created the snapshot ${printed.trim()} on ${host.name}`);
  const state = await withProgress("exporting Pulumi's state", stack.exportState());
  const warning = stateCopyWarning(state);
  if (warning !== undefined) warn(warning);
  const { repository } = stack.settings.spec.backup;
  if (repository !== undefined) {
    const sent = runStep(hosts, host.name, "keep-stack", {
      HOST_NAME: host.name,
      STACK: stack.name,
      STATE_EXPORT: state,
      STACK_FILE: stack.file,
    });
    const name = await withProgress(`${host.name}: sending the state to the repository`, sent);
    print(`sent Pulumi's state and the stack file to ${repository}: ${name.trim()}-*`);
    return;
  }
  const folder = path.join("backups", stack.name, new Date().toISOString().replaceAll(":", "-"));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(path.join(folder, "state.json"), state, { mode: 0o600 });
  writeFileSync(path.join(folder, `Pulumi.${stack.name}.yaml`), stack.file, { mode: 0o600 });
  print(`saved Pulumi's state and the stack file in ${folder}: copy them to another machine`);
}

async function list(hosts: StackHosts, members: readonly HostSpec[]): Promise<string> {
  let failed = 0;
  const printed = await Promise.all(
    members.map(({ name }) =>
      runStep(hosts, name, "list-backups", { HOST_NAME: name }).catch((error: unknown) => {
        if (!(error instanceof Failure)) throw error;
        failed += 1;
        note(error.message);
        // The host's own snapshots, if only the repository does not answer.
        return withoutWarnings(error.printed);
      }),
    ),
  );
  const backups = backupsIn(printed);
  if (backups.length === 0 && failed === members.length)
    throw new Failure("no host lists its backups");
  return backups.length === 0
    ? "no backups were found"
    : backupTable(backups, new Date()).trimEnd();
}

async function rehearse(hosts: StackHosts, members: readonly HostSpec[]): Promise<string> {
  const { host, printed } = await onFirst(members, ({ name }) =>
    withProgress(
      `${name}: restoring the newest backup into a temporary etcd`,
      runStep(hosts, name, "rehearse-restore", { HOST_NAME: name, FROM: "latest" }),
    ),
  );
  const [revision = "", ...counts] = printed.trimEnd().split("\n");
  return `the newest backup can be restored (tried on ${host.name}, ${revision}); objects in it:\n${counts.join("\n")}`;
}
