// What `kubeadm-ha replace` and `kubeadm-ha restore` find: the stack, its last run, and what answers at each host's address.
import type { StackState } from "../../../components/state/state";
import { hostLines } from "../../../components/text/records";
import { asFailure, Failure } from "../../../config/common/failure";
import { etcdMembersOf, type HostEntry } from "../../../config/facts/topology";
import { withGoneLogins } from "../../shared/health/goneHosts";
import { lastRunOf, type LastRun } from "../../shared/health/lastRun";
import { seesQuorum } from "../../shared/hosts/etcdCopies";
import { markerIn } from "../../shared/hosts/marker";
import { inPool } from "../../shared/hosts/pool";
import { sectionsIn } from "../../shared/hosts/sections";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { chooseStack } from "../../shared/project/configuration";
import { EditableStackFile } from "../../shared/project/editableStack";
import type { Change } from "../../shared/project/editedText";
import { readStack, type Stack, type StackOptions } from "../../shared/project/stack";
import { appliedIn, hasLastRunEnded } from "../../shared/project/state";
import { commandFor } from "../../shared/terminal/commandFor";
import type { YesOption } from "../../shared/terminal/confirm";
import { withProgress } from "../../shared/terminal/progress";

/** The options that both commands have. */
export interface RecoveryOptions extends StackOptions, YesOption {
  readonly dryRun?: true;
}

/** A cluster that may lack machines. */
export interface Site {
  readonly options: RecoveryOptions;
  /** Its settings also have the logins of the hosts with `gone: true`. */
  readonly stack: Stack;
  /** `undefined` if the user's program passes the settings as arguments. */
  readonly file: EditableStackFile | undefined;
  readonly state: StackState;
  readonly hosts: StackHosts;
  readonly lastRun: LastRun | undefined;
  /** Whether the last run has failed, or was killed. */
  readonly hasUnfinishedRun: boolean;
}

/** What answers at a host's address: the installation with this cluster's marker, nothing, or a machine without that marker. */
type Presence = "installed" | "silent" | "other";

/** By the host's name. */
export type Presences = ReadonlyMap<string, Presence>;

/** Reads the stack, and contacts no host. @throws Failure */
export async function siteOf(options: RecoveryOptions): Promise<Site> {
  const chosen = chooseStack(options);
  const read = await readStack(options, chosen);
  const stack = { ...read, settings: withGoneLogins(read.settings) };
  const { fileName, values, text } = (await chosen).stackFile;
  const [cluster, history] = await Promise.all([stack.state(), lastRunOf(stack)]);
  const lastRun = history === "unknown" ? undefined : history;
  return {
    options,
    stack,
    file:
      "controlPlanes" in values ? new EditableStackFile(fileName, text?.project ?? "") : undefined,
    state: appliedIn(cluster),
    hosts: new StackHosts(stack),
    lastRun,
    hasUnfinishedRun: lastRun?.failed === true || !hasLastRunEnded(cluster),
  };
}

/** Asks at the addresses of these hosts. */
export async function presencesOf(
  { hosts, state }: Site,
  entries: readonly HostEntry[],
): Promise<Presences> {
  const presenceOf = async ({ name, address }: HostEntry["host"]): Promise<Presence> => {
    const printed = await hosts
      .run(name, "read-identity", { ADDRESS: address, FILES: "" }, AbortSignal.timeout(60_000))
      .catch(asFailure);
    if (!(printed instanceof Failure)) {
      const marker = markerIn(sectionsIn(printed).get("marker"));
      const cluster = state.registered(`${name}-preflight`)?.CLUSTER_ID ?? marker?.cluster;
      return marker?.name === name && marker.cluster === cluster ? "installed" : "other";
    }
    if (printed.code === "unreachable" || printed.code === "silent") return "silent";
    if (printed.code === "login-failed") return "other";
    // The login has worked, so nothing says that this machine is lost.
    throw printed;
  };
  const asking = inPool(entries, async ({ host }) => [host.name, await presenceOf(host)] as const);
  return new Map(await withProgress("asking the hosts", asking));
}

/** Whether etcd has quorum, as far as the members' hosts that are installed can tell. */
export function hasQuorum({ stack, hosts }: Site, presences: Presences): Promise<boolean> {
  const members = etcdMembersOf(stack.settings.spec);
  const asked = members.filter(({ name }) => presences.get(name) === "installed");
  return withProgress("asking etcd", seesQuorum(hosts, asked, hostLines(members)));
}

/** Returns a change of a host's entry. Without `keys`, it concerns the whole entry. */
export function entryChange(
  { path, host }: HostEntry,
  keys: readonly string[],
  value: unknown,
): Change {
  const list = path.replace(/\[\d+\]$/, "").split(".");
  return { path: [...list, host.name, ...keys], value };
}

/** Returns the changes that give a host up. */
export function goneChanges(entry: HostEntry): Change[] {
  const { gone, maintenance } = entry.host;
  return [
    ...(gone ? [] : [entryChange(entry, ["gone"], true)]),
    ...(maintenance ? [entryChange(entry, ["maintenance"], undefined)] : []),
  ];
}

/** Says what is left to do for a host that the run has skipped. */
export function maintenanceTask({ options }: Site, name: string): string {
  return `when ${name} is back, remove \`maintenance\` from its entry, and run \`pulumi up\`; if it is lost, run \`${commandFor(options, "replace", name)}\``;
}
