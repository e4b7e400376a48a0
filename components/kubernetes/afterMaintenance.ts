import { digestOf } from "../engine/standIns";
import type { Host } from "../hosts/host";
import type { Cluster } from "./cluster";

/**
 * Makes a node get the join credential and run its join once more when its maintenance ends: its Node may have been deleted meanwhile.
 * The value comes from the last verification that has left the node out, and then stays, so that later runs do not repeat these steps.
 *
 * @returns a part of `runsAgainFor`, which is empty for a node that has never been in maintenance.
 */
export function afterMaintenance({ state }: Cluster, host: Host): Readonly<Record<string, string>> {
  const nodes = state.registered("verify")?.["NODES"] ?? "";
  const value = new RegExp(`^${host.name.replaceAll(".", "\\.")} .* maintenance$`, "m").test(nodes)
    ? digestOf(JSON.stringify(state.printed("verify")))
    : state.registered(`${host.name}-join`)?.["AFTER_MAINTENANCE"];
  return value === undefined ? {} : { AFTER_MAINTENANCE: value };
}
