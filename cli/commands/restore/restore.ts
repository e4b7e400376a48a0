// The course of `kubeadm-ha restore`: a run with the section `restore`, and a run without it, which takes its steps out of the state.
// It stores nothing. After an interruption, the stack file, the state and Pulumi's history say where to go on.
import { formatList } from "../../../components/plan/words";
import {
  hasRestoreEnded,
  lastSnapshotParameters,
  restoreId,
} from "../../../components/state/restoreProgress";
import { Failure } from "../../../config/common/failure";
import { volumesDirectoryOf } from "../../../config/facts/topology";
import { refuseExistingEtcd } from "../../shared/hosts/existingEtcd";
import type { Change } from "../../shared/project/editedText";
import { commandFor } from "../../shared/terminal/commandFor";
import { print, say } from "../../shared/terminal/print";
import { editAndRun } from "../recovery/editAndRun";
import {
  hasQuorum,
  maintenanceTask,
  presencesOf,
  siteOf,
  type RecoveryOptions,
  type Site,
} from "../recovery/site";
import { entriesToAsk, fatesOf, type Fates, type HostOptions } from "./lostHosts";
import { chooseSource } from "./source";

/** The options of `kubeadm-ha restore`. */
export interface RestoreOptions extends RecoveryOptions, HostOptions {
  readonly host?: string;
  readonly again?: true;
}

const command = "kubeadm-ha restore";
const withoutSection: readonly Change[] = [{ path: ["restore"], value: undefined }];

/** Restores etcd from a source, which is proposed if the user has named none. @throws Failure */
export async function restore(from: string | undefined, options: RestoreOptions): Promise<void> {
  const site = await siteOf(options);
  const { spec } = site.stack.settings;
  refuseExistingEtcd(spec, "cannot restore it", "restore etcd with its own tools");
  const presences = await presencesOf(site, entriesToAsk(site, options));
  // A reason ends with the source as the user has named it, and the message of a run ends with its reason.
  const isAsked = (reason: string): boolean =>
    !options.again && (from === undefined || reason.endsWith(` ${from}`));
  const section =
    spec.restore && (isAsked(spec.restore.reason) || spec.restore.from === from)
      ? spec.restore
      : undefined;
  const lastMessage = site.lastRun?.message ?? "";
  const hasEnded = section
    ? hasRestoreEnded(site.state, section)
    : spec.restore === undefined && lastMessage.startsWith(command) && isAsked(lastMessage);
  const hasBegun =
    section !== undefined &&
    !hasEnded &&
    lastSnapshotParameters(site.state).RESTORE === restoreId(section);
  const begun = hasBegun && (options.host ?? section.host) === section.host ? section : undefined;
  const isEtcdWorking = begun === undefined && (await hasQuorum(site, presences));
  if (hasEnded && !options.again && isEtcdWorking)
    return finish(site, section ? `${command} ${section.reason}` : lastMessage);

  if (begun) say(`The restore from ${begun.from} has begun, and goes on.`);
  const source =
    begun ?? (await chooseSource(site, presences, isEtcdWorking, { from, host: options.host }));
  if (options.yes && !options.dryRun && from === undefined && !begun)
    throw new Failure(
      "--yes restores no source that you have not named; nothing was changed",
      `if it is the right one, add ${source.from}`,
    );
  const fates = await fatesOf(site, presences, options);
  const reason =
    begun?.reason ?? `${new Date().toISOString().replace(/\.\d+/, "")} ${from ?? source.from}`;
  const removal = spec.restore ? withoutSection : [];
  const newSection = [...removal, { path: ["restore"], value: { ...source, reason } }];
  const keepOff =
    fates.givenUp.length > 0
      ? ` Keep ${formatList(fates.givenUp)} switched off until it has ended.`
      : "";
  const hasRun = await editAndRun(site, {
    command,
    message: `${command} ${reason}`,
    changes: [...fates.changes, ...(begun ? [] : newSection)],
    newHosts: fates.replaced,
    question: `The restore replaces the data of etcd, and the API is away meanwhile.${keepOff} Go on?`,
    afterwards: withoutSection,
  });
  if (hasRun) print("", ...closingLines(site, fates));
}

/** Does what an interrupted command has left after the restore itself, and never restores again. */
async function finish(site: Site, message: string): Promise<void> {
  const changes = site.stack.settings.spec.restore ? withoutSection : [];
  const hasSteps = lastSnapshotParameters(site.state).RESTORE !== undefined;
  say(`This restore has ended: ${message}`, "To restore once more, add --again.");
  if (changes.length > 0 || hasSteps || site.hasUnfinishedRun) {
    const question = "One more run takes its steps out of the state. Go on?";
    if (!(await editAndRun(site, { command, message, changes, newHosts: [], question }))) return;
  }
  print(...closingLines(site, { givenUp: [], inMaintenance: [] }));
}

function closingLines(site: Site, fates: Pick<Fates, "givenUp" | "inMaintenance">): string[] {
  const { stack, options } = site;
  const { spec, lostHosts } = stack.settings;
  const gone = [...lostHosts.map(({ host }) => host.name), ...fates.givenUp];
  const tasks = [
    ...gone.map(
      (name) =>
        `erase ${name} before it starts again, and give it a machine: ${commandFor(options, "replace", name)}`,
    ),
    ...fates.inMaintenance.map((name) => maintenanceTask(site, name)),
    ...(volumesDirectoryOf(spec) === undefined
      ? []
      : [`see whether each claim has its data: ${commandFor(options, "volumes", "list")}`]),
    "commit the stack file if it has changed",
    "once you no longer need the data from before, delete /var/lib/kubeadm-ha/replaced-etcd-data on the etcd members",
  ];
  return [
    `The cluster ${spec.name} is restored. This is left to do:`,
    ...tasks.map((task) => `  - ${task}`),
  ];
}
