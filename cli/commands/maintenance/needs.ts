// Asks a host what `kubeadm-ha maintenance` has to do there: updates, restarts of services, or a reboot.
import type { Values } from "../../../components/steps/steps";
import type { MaintainedHost } from "../../shared/hosts/maintainedHosts";
import type { StackHosts } from "../../shared/hosts/stackHosts";

/** What the step `plan-maintenance` reports. */
export interface Needs {
  /** Whether an earlier `kubeadm-ha maintenance` was interrupted while this host was out of service. */
  readonly begun: boolean;
  /** Whether an interrupted `--reboot always`, which first asks all its hosts for a reboot, has not finished with this host. */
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

/**
 * Whether the maintenance may reboot a host. With `--packages`, any update counts, because only its installation shows whether it needs a
 * reboot.
 *
 * @param options whether the command has the flags `--reboot always` and `--packages`.
 */
export function mayReboot(needs: Needs, options: { always: boolean; packages: boolean }): boolean {
  return needs.reboot || options.always || (options.packages && needs.updates > 0);
}

/** Whether a host has to leave service. */
export function needsWork({ reboot, updates, restarts = [] }: Needs): boolean {
  return reboot || updates > 0 || restarts.length > 0;
}
