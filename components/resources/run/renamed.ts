import { isReplaced, recordOf, type RecordedMachine } from "../../../config/sources/settingsRecord";
import type { StackSettings } from "../../../config/sources/stackSettings";
import { runError } from "../../engine/plainError";
import type { StackState } from "../../state/state";

/**
 * Refuses a new cluster on the machines of another cluster in the stack, which is what a renamed component looks like. An alias does not
 * help: Pulumi only passes it on to a child whose name begins with its parent's, and so not to the keys and most steps.
 *
 * @throws RunError
 */
export function refuseRenamedCluster(state: StackState, settings: StackSettings): void {
  if (state.identity !== undefined || settings.spec.adopt !== undefined) return;
  const now = recordOf(settings);
  for (const { cluster: former, hosts, settings: before } of state.otherClusters()) {
    // Behind different jump hosts, the same address is another machine's.
    if (before === undefined || before.bastion?.host !== now.bastion?.host) continue;
    const claimed = before.machines.filter(({ name }) => hosts.some((host) => host.name === name));
    const shared = now.machines.find((machine) =>
      claimed.some((former) => isSame(former, machine)),
    );
    if (shared === undefined) continue;
    throw runError(
      `The cluster ${state.cluster} is new, but its host ${shared.name} belongs to the cluster ${former} of this stack. ` +
        "A cluster's component cannot be renamed, not even with aliases; nothing was changed",
      `call the component ${former} again; to erase ${former} and create a new cluster on its hosts, remove ${former} in a run of its own first`,
    );
  }
}

function isSame(before: RecordedMachine, now: RecordedMachine): boolean {
  const place = ({ address, login }: RecordedMachine): string =>
    `${address} ${login.host} ${login.port}`;
  return place(before) === place(now) && !isReplaced(before, now);
}
