// `kubeadm-ha backup` creates a snapshot of etcd on a member's host, lists the backups, or tries a restore into a temporary etcd.
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Argument, type Command } from "commander";

import { stateCopyWarning } from "../../../components/state/exportedState";
import { newestSnapshotIn } from "../../../components/text/snapshots";
import { Failure } from "../../../config/common/failure";
import { etcdMembersOf } from "../../../config/facts/topology";
import type { HostSpec } from "../../../config/schema/spec";
import { backupsIn, backupsJson, backupTable, type Backup } from "../../shared/backup/backupList";
import { createSnapshot, listBackups, runStep } from "../../shared/backup/backupSteps";
import { refuseExistingEtcd } from "../../shared/hosts/existingEtcd";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { apiNameByStoredName } from "../../shared/hosts/storedNames";
import { keepOutOfGit } from "../../shared/project/gitignore";
import { readStack, type Stack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { note, print, warn } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";

const actions = ["create", "list", "rehearse"] as const;

/** `kubeadm-ha backup`. */
export function createCommand(): Command {
  return stackCommand("backup", {
    summary: "create, list or rehearse backups of etcd",
    description: `Works with the backups of etcd.

  create    creates a snapshot now, keeps a copy of Pulumi's state and of the stack file, and lists all backups
  list      only lists the backups that there are
  rehearse  restores a snapshot into a temporary etcd on an etcd member, and counts the objects in it`,
    examples: [
      ["backup --stack prod", "create a backup before an upgrade"],
      ["backup list", "find the name of a snapshot for restore.from"],
      ["backup rehearse", "prove that the newest backup can be restored"],
    ],
  })
    .addArgument(new Argument("[action]", "what to do").choices(actions).default("create"))
    .argument("[snapshot]", "with rehearse: a name that list shows (default: the newest)")
    .option("--json", "with list: print the backups as JSON")
    .action(run);
}

async function run(
  action: (typeof actions)[number],
  snapshot: string | undefined,
  options: StackOptions & { readonly json?: true },
): Promise<void> {
  const { json = false } = options;
  if (json && action !== "list")
    throw new Failure(
      "--json only prints the list of backups",
      "run `kubeadm-ha backup list --json`",
    );
  if (snapshot !== undefined && action !== "rehearse")
    throw new Failure("only rehearse takes a snapshot");
  const stack = await readStack(options);
  refuseExistingEtcd(
    stack.settings.spec,
    "makes no backups of it",
    "use `etcdctl snapshot save`, and keep the stack file and what `pulumi stack export` prints",
  );
  const members = etcdMembersOf(stack.settings.spec).filter(({ maintenance }) => !maintenance);
  const hosts = new StackHosts(stack);
  if (action === "rehearse") return rehearse(hosts, members, snapshot);
  if (action === "create") await create(stack, hosts, members);
  print(await withProgress("listing the backups", list(hosts, members, json)));
}

/** Creates a snapshot, and then keeps a copy of Pulumi's state and of the stack file. */
async function create(
  stack: Stack,
  hosts: StackHosts,
  members: readonly HostSpec[],
): Promise<void> {
  const { host, report } = await createSnapshot(hosts, members);
  print(report);
  const state = await withProgress("exporting Pulumi's state", stack.exportState());
  const warning = stateCopyWarning(state);
  if (warning !== undefined) warn(warning);
  const { repository } = stack.settings.spec.backup;
  // With a backup repository, the host sends the state and the stack file there. Without one, they are saved on this machine.
  if (repository !== undefined) {
    const sent = runStep(hosts, host.name, "keep-stack", {
      STACK: stack.name,
      STATE_EXPORT: state,
      STACK_FILE: stack.file,
    });
    const name = await withProgress(`${host.name}: sending the state to the repository`, sent);
    print(`sent Pulumi's state and the stack file to ${repository}: ${name.trim()}-*`);
    return;
  }
  const directory = path.join("backups", stack.name, new Date().toISOString().replaceAll(":", "-"));
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  keepOutOfGit("backups");
  writeFileSync(path.join(directory, "state.json"), state, { mode: 0o600 });
  writeFileSync(path.join(directory, `Pulumi.${stack.name}.yaml`), stack.file, { mode: 0o600 });
  print(`saved Pulumi's state and the stack file in ${directory}: copy them to another machine`);
}

/** Returns the backups that the members know of, as a table or as JSON. */
async function list(
  hosts: StackHosts,
  members: readonly HostSpec[],
  json: boolean,
): Promise<string> {
  const failed: string[] = [];
  const printed = await listBackups(hosts, members, ({ message }, host) => {
    failed.push(host);
    note(message);
  });
  const now = new Date();
  const backups = backupsIn(printed, now);
  if (backups.length === 0 && failed.length === members.length)
    throw new Failure("no host lists its backups");
  if (json) return backupsJson(backups, failed).trimEnd();
  return backups.length === 0 ? "no backups were found" : backupTable(backups, now).trimEnd();
}

/**
 * Rehearses on a member that has the snapshot. To find the newest one, all members must answer, and its holder takes the repository's
 * snapshot if that is newer.
 */
async function rehearse(
  hosts: StackHosts,
  members: readonly HostSpec[],
  FROM = "latest",
): Promise<void> {
  const isLatest = FROM === "latest";
  const listing = listBackups(hosts, members, (failure) => {
    if (isLatest) throw failure;
    note(failure.message);
  });
  const lists = await withProgress("listing the backups", listing);
  const backups = backupsIn(lists, new Date());
  const places = isLatest
    ? [newestSnapshotIn(lists.join("\n").replace(/^repository .*/gm, ""))?.place]
    : backups.find(({ name }) => name === FROM && name.endsWith(".db"))?.places;
  if (places === undefined)
    throw new Failure(`no host lists the snapshot ${FROM}`, "see `kubeadm-ha backup list`");
  const holders = members.filter(({ name }) => places.includes(name));
  const { host, printed } = await onFirstWorkingHost(
    holders.length > 0 ? holders : members,
    ({ name }) =>
      withProgress(
        `${name}: restoring the snapshot into a temporary etcd`,
        runStep(hosts, name, "rehearse-restore", { FROM }),
      ),
  );
  // The step prints a line with the snapshot's revision, and then the counts of its objects.
  const [revision = "", ...counts] = printed.trimEnd().split("\n");
  const wasTried = ({ name, places }: Backup): boolean =>
    name.endsWith(`-r${revision.split(" ")[1]}.db`) &&
    (places.includes(host.name) || places.includes("repository"));
  print(
    `the ${isLatest ? "newest " : ""}backup can be restored (tried on ${host.name}, ${revision})`,
    `objects in ${isLatest ? (backups.find(wasTried)?.name ?? "it") : FROM}:`,
    ...counts.map((line) => line.replace(/\S+$/, (name) => apiNameByStoredName.get(name) ?? name)),
  );
}
