import type { StepParameters } from "../../components/steps/steps";
import { groupsOf, type StackHosts } from "../stackHosts";
import type { MaintainedHost } from "./hosts";

/** What the step `plan-maintenance` reports. */
export interface Needs {
  /** An earlier call was interrupted while the host was out of service. */
  readonly begun: boolean;
  /** The host belongs to a round of reboots that was interrupted. */
  readonly asked: boolean;
  readonly reboot: boolean;
  readonly updates: number;
  /** The services that run with replaced files. Older scripts do not report them. */
  readonly restarts?: readonly string[];
}

/** Asks a host what it needs. @throws Failure */
export async function askNeeds(
  hosts: Pick<StackHosts, "run">,
  { name }: MaintainedHost,
  parameters: Omit<StepParameters["plan-maintenance"], "HOST_NAME">,
): Promise<Needs> {
  const printed = await hosts.run(name, "plan-maintenance", { HOST_NAME: name, ...parameters });
  return JSON.parse(printed) as Needs;
}

/** Whether a host has to leave service. */
export function needsWork({ reboot, updates, restarts = [] }: Needs): boolean {
  return reboot || updates > 0 || restarts.length > 0;
}

/** Runs something for as many hosts at once as can be logged in to. @returns the results, in the order of the hosts. */
export async function inGroups<T, R>(
  items: readonly T[],
  run: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (const group of groupsOf(items)) results.push(...(await Promise.all(group.map(run))));
  return results;
}
