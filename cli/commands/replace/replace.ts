// The course of `kubeadm-ha replace`. It stores nothing: after an interruption, the stack file and the state say where to go on.
import { isAnotherMachine } from "../../../components/plan/members";
import { Failure, ignoreFailure } from "../../../config/common/failure";
import { etcdMembersOf, hostEntriesOf, type HostEntry } from "../../../config/facts/topology";
import { namedHost } from "../../shared/hosts/namedHost";
import type { Change } from "../../shared/project/editedText";
import { readStack } from "../../shared/project/stack";
import { commandFor } from "../../shared/terminal/commandFor";
import { print } from "../../shared/terminal/print";
import { editAndRun } from "../recovery/editAndRun";
import {
  entryChange,
  goneChanges,
  hasQuorum,
  maintenanceTask,
  presencesOf,
  siteOf,
  type Presences,
  type RecoveryOptions,
  type Site,
} from "../recovery/site";
import { loginOfSuccessor, successorChanges } from "../recovery/successor";

/** The options of `kubeadm-ha replace`. */
export interface ReplaceOptions extends RecoveryOptions {
  readonly with?: string;
  readonly hostKey?: string;
  readonly remove?: true;
}

/** Gives a lost host a new machine, or removes it. @throws Failure */
export async function replace(name: string, options: ReplaceOptions): Promise<void> {
  const site = await siteOf(options);
  const { spec, lostHosts } = site.stack.settings;
  const entries = [...hostEntriesOf(spec), ...lostHosts];
  const message = `kubeadm-ha replace ${name}${options.remove ? " --remove" : ""}`;
  const hasEnded = site.lastRun?.message === message && !site.hasUnfinishedRun;
  if (hasEnded && entries.every(({ host }) => host.name !== name))
    return print(`${name} has left the cluster; nothing was changed.`);
  const entry = namedHost(site.stack.settings, name, { mayBeGone: true });
  if (spec.restore !== undefined)
    throw new Failure(
      "the stack file has the section `restore`",
      `first end that restore with \`${commandFor(options, "restore")}\``,
    );

  const others = hostEntriesOf(spec).filter(({ host }) => host.name !== name);
  const asked = others.filter(({ host }) => !host.maintenance);
  const presences = await presencesOf(site, [entry, ...asked]);
  const successor = { entry, login: options.with, hostKey: options.hostKey };
  let changes: readonly Change[] = [];
  if (presences.get(name) === "installed") {
    // An interrupted replacement has already given the new machine the cluster's marker.
    const mayBeSuccessor =
      !options.remove && !entry.host.gone && (await loginOfSuccessor(site, successor)).isInEntry;
    if (mayBeSuccessor && hasEnded) return print(`${name} has been replaced; nothing was changed.`);
    const hasBegun = site.hasUnfinishedRun || !isKnownMember(site, entry);
    if (!mayBeSuccessor || !hasBegun) throw stillRuns(site, entry);
  } else {
    await requireWorkingCluster(site, presences);
    if (options.remove) changes = goneChanges(entry);
    else if (options.with === undefined && presences.get(name) === "silent") throw noMachine(name);
    else changes = await successorChanges(site, successor, "--host-key ");
  }

  const members = etcdMembersOf(spec).filter((one) => presences.get(one.name) === "installed");
  const getsMachine = !options.remove && presences.get(name) !== "installed";
  const givesUpData = getsMachine || changes.length > 0;
  const skipped = asked.filter((other) => wouldStopRun(site, other, presences));
  const hasRun = await editAndRun(site, {
    command: "kubeadm-ha replace",
    message,
    changes: [...changes, ...skipped.map((other) => entryChange(other, ["maintenance"], true))],
    newHosts: getsMachine ? [name] : [],
    question: givesUpData
      ? `The data on the old machine of ${name} are given up. Go on?`
      : "This continues the last run. Go on?",
    snapshotOn: givesUpData ? members : [],
  });
  if (!hasRun) return;
  print(
    "",
    options.remove ? await deleteEntry(site, entry) : `${name} works as a member of the cluster.`,
    "Erase the old machine before it starts in this network again, and commit the stack file.",
    ...others
      .filter((other) => other.host.maintenance || skipped.includes(other))
      .map(({ host }) => `Next, ${maintenanceTask(site, host.name)}.`),
    `\`${commandFor(options, "status")}\` shows what is left to do, as for a lost volume.`,
  );
}

/** Whether the entry has the machine that the state knows as a member. */
function isKnownMember({ state, stack }: Site, entry: HostEntry): boolean {
  const known = state.hosts.find(({ name }) => name === entry.host.name);
  return known?.isMember === true && !isAnotherMachine(known, entry, stack.settings);
}

/** Whether this member is lost too. A run passes over a worker that is only down. */
function wouldStopRun(site: Site, entry: HostEntry, presences: Presences): boolean {
  const presence = presences.get(entry.host.name);
  const isLost = presence === "other" || (presence === "silent" && entry.role !== "worker");
  return isLost && isKnownMember(site, entry);
}

function stillRuns({ options }: Site, { host: { name, gone } }: HostEntry): Failure {
  const toKeep = gone
    ? "remove `gone` from its entry, and run `pulumi up`"
    : `run \`${commandFor(options, "repair", name)}\` if it is damaged`;
  return new Failure(
    `${name} answers, and has this cluster's marker; nothing was changed`,
    `switch that machine off or reinstall it, and run this command again; to keep it, ${toKeep}`,
  );
}

function noMachine(name: string): Failure {
  return new Failure(
    `no machine answers at the address of ${name}; nothing was changed`,
    "start the reinstalled machine, name another one with --with [USER@]ADDRESS, or go on without one with --remove",
  );
}

/** A new machine needs a control plane node to join, and an etcd that accepts writes. */
async function requireWorkingCluster(site: Site, presences: Presences): Promise<void> {
  const { spec } = site.stack.settings;
  if (spec.etcd.topology === "existing") return;
  const fix = `start the hosts that are only switched off, or else run \`${commandFor(site.options, "restore")}\``;
  if (spec.controlPlanes.every(({ name }) => presences.get(name) !== "installed"))
    throw new Failure("no control plane node answers; nothing was changed", fix);
  if (!(await hasQuorum(site, presences)))
    throw new Failure("etcd has no quorum; nothing was changed", fix);
}

/** Deletes the entry of a host that has left, unless the file needs it: etcd may only have an even number of members beside `gone`. */
async function deleteEntry({ file, options }: Site, entry: HostEntry): Promise<string> {
  const { name } = entry.host;
  const deletion = [entryChange(entry, [], undefined)];
  try {
    await file?.withDraft(deletion, (configFile) => readStack({ ...options, configFile }));
  } catch (error) {
    ignoreFailure(error);
    return `${name} has left the cluster. Its entry stays, with \`gone: true\`, until \`${commandFor(options, "replace", name)}\` gives it a machine.`;
  }
  file?.apply(deletion);
  return `${name} has left the cluster, and the stack file.`;
}
