// Asks a host what `kubeadm-ha maintenance` has to do there: updates, restarts of services, or a reboot.
import type { Values } from "../../../components/steps/steps";
import type { MaintainedHost } from "../../shared/hosts/maintainedHosts";
import type { StackHosts } from "../../shared/hosts/stackHosts";

/** What the step `plan-maintenance` reports. */
export interface Needs {
  /** An earlier call was interrupted while the host was out of service. */
  readonly begun: boolean;
  /** An interrupted `--reboot always` has marked the host, and has not rebooted it yet. */
  readonly asked: boolean;
  readonly reboot: boolean;
  /** How many packages would be updated. */
  readonly updates: number;
  /** The services that run with replaced files. The scripts of older releases do not report them. */
  readonly restarts?: readonly string[];
}

/** Asks a host what it needs. @throws Failure */
export async function askNeeds(
  hosts: Pick<StackHosts, "run">,
  { name }: MaintainedHost,
  parameters: Values<"plan-maintenance">,
): Promise<Needs> {
  const printed = await hosts.run(name, "plan-maintenance", parameters);
  return JSON.parse(printed) as Needs;
}

/** Whether a host may go down. With `--packages`, only the installation shows whether an update needs a reboot. */
export function mayReboot(needs: Needs, options: { always: boolean; packages: boolean }): boolean {
  return needs.reboot || options.always || (options.packages && needs.updates > 0);
}

/** Whether a host has to leave service. */
export function needsWork({ reboot, updates, restarts = [] }: Needs): boolean {
  return reboot || updates > 0 || restarts.length > 0;
}
