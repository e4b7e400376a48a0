// Each run saves a record of the cluster's settings in Pulumi's state. A later run reads the record to recognize replaced machines, and to
// pin SSH host keys: with `ssh.trustOnFirstUse`, a machine must keep the key that it showed first. The CLI reads the record if the user's
// own Pulumi program has created the cluster, because then no stack file has the settings.
import { expandShortForms } from "../checks/shortForms";
import { validate } from "../checks/validate";
import { separateLostHosts } from "../facts/lostHosts";
import { hasEtcd, hostEntriesOf } from "../facts/topology";
import type { SshLogin } from "../sources/logins";
import type { StackSettings } from "./stackSettings";

/** The type of the resource whose output `settings` is a {@link SettingsRecord} in JSON. */
export const settingsType = "kubeadm-ha:index:Settings";

/**
 * The ending of a record's resource name. Every cluster has the record `settings`. With `ssh.trustOnFirstUse` it has a second record,
 * `trusted-keys`, which lists the same machines and is written once all their host keys are known.
 */
export type RecordKind = "settings" | "trusted-keys";

/** The machine behind a host's name. */
export interface RecordedMachine {
  readonly name: string;
  readonly address: string;
  readonly machineId?: string | undefined;
  /** The entry's `generation`, which the user raises after a reinstallation. */
  readonly generation: number;
  readonly hasEtcd: boolean;
  readonly login: SshLogin;
}

/** What the state keeps of a cluster's settings. No secret is in it. */
export interface SettingsRecord {
  readonly name: string;
  /**
   * The arguments that the user's own program has passed to the cluster; `undefined` for a cluster from a stack file. Defaults are not
   * filled in, so that a later version of kubeadm-ha can apply its own.
   */
  readonly args?: Readonly<Record<string, unknown>> | undefined;
  /** All machines except the lost ones (`gone: true`). */
  readonly machines: readonly RecordedMachine[];
  /** The login of the jump host. */
  readonly bastion?: SshLogin | undefined;
  /** The setting `restore.reason`. */
  readonly restore?: string | undefined;
}

/** The record of these settings. */
export function recordOf({
  spec,
  args,
  logins,
  bastion,
}: StackSettings & Pick<SettingsRecord, "args">): SettingsRecord {
  const machines = hostEntriesOf(spec).flatMap(({ role, host }) => {
    const { name, address, machineId, generation } = host;
    const login = logins.get(name);
    return login
      ? [{ name, address, machineId, generation, hasEtcd: hasEtcd(role, spec), login }]
      : [];
  });
  return { name: spec.name, args, machines, bastion, restore: spec.restore?.reason };
}

/** Looks up the outputs of one of a cluster's records in the state; `undefined` if the state lacks that record. */
export type RecordOutputs = (kind: RecordKind) => { readonly settings?: unknown } | undefined;

/** What the last run has kept of a cluster's settings; `undefined` if none has. */
export function recordIn(
  outputs: RecordOutputs,
  kind: RecordKind = "settings",
): SettingsRecord | undefined {
  const text = outputs(kind)?.settings;
  return typeof text === "string" ? (JSON.parse(text) as SettingsRecord) : undefined;
}

/** Returns the record with the pinned host keys. Right after `ssh.trustOnFirstUse` is turned on, only the record `settings` exists. */
export function pinsIn(outputs: RecordOutputs): SettingsRecord | undefined {
  return recordIn(outputs, "trusted-keys") ?? recordIn(outputs);
}

/** Rebuilds the settings from the record's `args`, for a cluster of the user's own program; `undefined` if they are no longer valid. */
export function settingsIn(record: SettingsRecord): StackSettings | undefined {
  const { name, args, machines, bastion } = record;
  const validation = validate(expandShortForms({ name, ...args }));
  if (!validation.ok) return undefined;
  const logins = new Map(machines.map((machine) => [machine.name, machine.login]));
  return { ...separateLostHosts({ ...validation.spec, name }), logins, bastion };
}

/** With `ssh.trustOnFirstUse`, adds the recorded host keys to the logins of the jump host and of each machine that is still the same. */
export function withPinnedKeys<S extends StackSettings>(
  settings: S,
  record: SettingsRecord | undefined,
): S {
  if (record === undefined || !settings.spec.ssh.trustOnFirstUse) return settings;
  const previousMachines = new Map(record.machines.map((machine) => [machine.name, machine]));
  const logins = new Map(settings.logins);
  for (const machine of recordOf(settings).machines) {
    const before = previousMachines.get(machine.name);
    if (before === undefined || isReplaced(before, machine)) continue;
    logins.set(machine.name, withPinnedKey(machine.login, before.login));
  }
  const bastion = settings.bastion && withPinnedKey(settings.bastion, record.bastion);
  return { ...settings, logins, bastion };
}

/** Whether a host's name stands for another machine than before. Getting or losing a `machineId` does not make it another one. */
export function isReplaced(before: RecordedMachine, now: RecordedMachine): boolean {
  if (before.generation !== now.generation) return true;
  // If both records have a `machineId`, it decides, and the address may change. Otherwise the address decides.
  const haveIds = before.machineId !== undefined && now.machineId !== undefined;
  return haveIds ? before.machineId !== now.machineId : before.address !== now.address;
}

/** Adds the recorded host key to a login that has none in the stack file, but only if the SSH server still has the same host and port. */
function withPinnedKey(login: SshLogin, before: SshLogin | undefined): SshLogin {
  const isSameServer = before?.host === login.host && before.port === login.port;
  return { ...login, hostKey: login.hostKey ?? (isSameServer ? before.hostKey : undefined) };
}
