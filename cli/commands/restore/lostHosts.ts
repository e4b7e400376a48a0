// Decides what becomes of the hosts that `kubeadm-ha restore` does not find as the stack has installed them.
import { formatList } from "../../../components/plan/words";
import { Failure } from "../../../config/common/failure";
import { hostEntriesOf, type HostEntry } from "../../../config/facts/topology";
import { namedHost } from "../../shared/hosts/namedHost";
import type { Change } from "../../shared/project/editedText";
import { entryChange, goneChanges, type Presences, type Site } from "../recovery/site";
import { loginOfSuccessor, successorChanges } from "../recovery/successor";

/** What the user has said about hosts. The maps are by a host's name. */
export interface HostOptions {
  readonly gone?: readonly string[];
  readonly with?: ReadonlyMap<string, string>;
  readonly hostKey?: ReadonlyMap<string, string>;
}

/** The hosts' fates, and the changes of their entries. */
export interface Fates {
  readonly changes: Change[];
  readonly givenUp: string[];
  readonly replaced: string[];
  /** Silent workers and load balancers. They have none of etcd's data, and so can catch up later. */
  readonly inMaintenance: string[];
}

/** Returns the entries that a restore must look at. @throws Failure if the user has named a host that the cluster does not have. */
export function entriesToAsk({ stack: { settings } }: Site, options: HostOptions): HostEntry[] {
  const entries = [...hostEntriesOf(settings.spec), ...settings.lostHosts];
  const { gone = [], with: logins, hostKey: keys } = options;
  const names = [...gone, ...(logins?.keys() ?? []), ...(keys?.keys() ?? [])];
  for (const name of names) namedHost(settings, name, { mayBeGone: true });
  const isInService = ({ host }: HostEntry): boolean => !host.gone && !host.maintenance;
  return entries.filter((entry) => isInService(entry) || names.includes(entry.host.name));
}

/** @throws Failure if a host that runs is to go, or if `--yes` would give up a host that the user has not named. */
export async function fatesOf(
  site: Site,
  presences: Presences,
  options: HostOptions,
): Promise<Fates> {
  const fates: Fates = { changes: [], givenUp: [], replaced: [], inMaintenance: [] };
  const entries = entriesToAsk(site, options);
  const isNamedAsGone = (name: string): boolean => options.gone?.includes(name) === true;
  for (const entry of entries) {
    const { name, gone } = entry.host;
    if (gone && isNamedAsGone(name)) continue;
    const successor = {
      entry,
      login: options.with?.get(name),
      hostKey: options.hostKey?.get(name),
    };
    const presence = presences.get(name);
    if (presence === "installed") {
      if (!gone && !isNamedAsGone(name) && (await loginOfSuccessor(site, successor)).isInEntry)
        continue;
      throw new Failure(
        `${name} answers, and has this cluster's marker; nothing was changed`,
        "switch that machine off, or keep it",
      );
    }
    if (!isNamedAsGone(name) && (presence === "other" || successor.login !== undefined)) {
      fates.changes.push(...(await successorChanges(site, successor, `--host-key ${name}=`)));
      fates.replaced.push(name);
    } else if (isNamedAsGone(name) || entry.role === "control-plane" || entry.role === "etcd") {
      fates.changes.push(...goneChanges(entry));
      fates.givenUp.push(name);
    } else {
      fates.changes.push(entryChange(entry, ["maintenance"], true));
      fates.inMaintenance.push(name);
    }
  }
  requireOneOfEachRole(entries, [...fates.givenUp, ...fates.inMaintenance]);
  const unnamed = fates.givenUp.filter((name) => !isNamedAsGone(name));
  if (site.options.yes && !site.options.dryRun && unnamed.length > 0) {
    throw new Failure(
      `this machine cannot reach ${formatList(unnamed)}, which may still run; nothing was changed`,
      `make sure that they are off, and add --gone ${fates.givenUp.join()}`,
    );
  }
  return fates;
}

function requireOneOfEachRole(entries: readonly HostEntry[], absent: readonly string[]): void {
  for (const [role, ofRole] of Map.groupBy(entries, (entry) => entry.role)) {
    const names = ofRole.map(({ host }) => host.name);
    if (role === "worker" || names.some((name) => !absent.includes(name))) continue;
    throw new Failure(
      `the cluster needs a machine for at least one of ${names.join(", ")}; nothing was changed`,
      `reinstall one, or name another with --with ${names[0]}=[USER@]ADDRESS`,
    );
  }
}
