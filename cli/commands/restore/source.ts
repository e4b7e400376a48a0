// Chooses the data that `kubeadm-ha restore` brings back, and says why.
import { newestSnapshotIn } from "../../../components/text/snapshots";
import { Failure } from "../../../config/common/failure";
import { etcdMembersOf, quorumOf } from "../../../config/facts/topology";
import { backupsIn, backupTable } from "../../shared/backup/backupList";
import { listBackups } from "../../shared/backup/backupSteps";
import { copiesOn, copyLine, newestCopyOf, type EtcdCopy } from "../../shared/hosts/etcdCopies";
import { inPool } from "../../shared/hosts/pool";
import { commandFor } from "../../shared/terminal/commandFor";
import { say, warn } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import type { Presences, Site } from "../recovery/site";

/** The section `restore` without its reason. */
export interface Source {
  readonly from: string;
  readonly host?: string | undefined;
  readonly evenIfHealthy?: true | undefined;
}

/** Completes what the user has named, or proposes the source that loses least. @throws Failure if `latest` would lose newer data. */
export async function chooseSource(
  site: Site,
  presences: Presences,
  hasQuorum: boolean,
  named: Partial<Source>,
): Promise<Source> {
  const { spec } = site.stack.settings;
  const isInstalled = ({ name }: { name: string }): boolean => presences.get(name) === "installed";
  const members = etcdMembersOf(spec).filter(isInstalled);
  const lists = await listBackups(site.hosts, members, ({ message }) => warn(message));
  const backups = backupsIn(lists, new Date()).filter(({ name }) => name.endsWith(".db"));
  const newestSnapshot = newestSnapshotIn(lists.join("\n"));
  const snapshot = (wanted: string): Source => {
    const from = wanted === "latest" ? (newestSnapshot?.name ?? wanted) : wanted;
    const places = backups.find(({ name }) => name === from)?.places ?? [];
    // Of the members, an installed one is restored first, because a new machine is only prepared by the run.
    return {
      from,
      host: named.host ?? places.find((place) => place !== "repository") ?? members[0]?.name,
    };
  };

  if (hasQuorum && !spec.controlPlanes.some(isInstalled)) {
    say("All control plane nodes are lost. etcd works, and has all data.");
    return { ...snapshot(named.from ?? "member"), evenIfHealthy: true };
  }
  if (hasQuorum) {
    const replacing = `For a lost machine alone, \`${commandFor(site.options, "replace", "HOST")}\` is enough.`;
    const lacksMachines = presences.values().some((presence) => presence !== "installed");
    say(
      "etcd works, and a restore undoes all changes since its snapshot.",
      ...(lacksMachines ? [replacing] : []),
    );
    if (named.from === undefined)
      say("The newest snapshots:", backupTable(backups.slice(0, 8), new Date()).trimEnd());
    return { ...snapshot(named.from ?? "latest"), evenIfHealthy: true };
  }

  const inspecting = inPool(members, (member) => copiesOn(site.hosts, member));
  const copies = (await withProgress("checking the members' data", inspecting)).flat();
  say(
    members.length === 0 ? "All etcd members are lost." : "etcd has no quorum.",
    ...copies.map((copy) => `  ${copyLine(copy)}`),
    ...recoveryLines(site, presences, copies),
  );
  const newest = newestCopyOf(copies);
  const isBest =
    newest !== undefined && BigInt(newest.revision) >= (newestSnapshot?.revision ?? 0n);
  if (named.from === undefined)
    return isBest ? { from: newest.from, host: newest.host } : snapshot("latest");
  if (named.from === "member")
    return {
      from: "member",
      host: named.host ?? newestCopyOf(copies.filter(({ from }) => from === "member"))?.host,
    };
  if (isBest && newest.from === "member" && BigInt(newest.revision) !== newestSnapshot?.revision) {
    const problem = `the member on ${newest.host} has newer data than any snapshot`;
    if (named.from === "latest")
      throw new Failure(
        `${problem}; nothing was changed`,
        "name `member` as the source; to lose the newer writes, name a snapshot",
      );
    warn(problem);
  }
  return snapshot(named.from);
}

/** Says so if etcd could get its quorum back without a restore. */
function recoveryLines(site: Site, presences: Presences, copies: readonly EtcdCopy[]): string[] {
  const members = etcdMembersOf(site.stack.settings.spec).map(({ name }) => name);
  const isIntact = (name: string): boolean =>
    copies.some(
      ({ host, from, state }) => host === name && from === "member" && state === "intact",
    );
  const mayReturn = members.filter((name) => presences.get(name) === "silent" || isIntact(name));
  const quorum = quorumOf(members.length);
  return mayReturn.length < quorum
    ? []
    : [
        `It recovers by itself, and loses nothing, when ${quorum} of ${mayReturn.join(", ")} run. Only go on if they cannot.`,
      ];
}
