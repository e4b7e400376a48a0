// `kubeadm-ha maintenance --dry-run` says which hosts would be updated, restarted or rebooted, and what their drains would do to
// applications. The command prints these types as JSON, so their fields must keep their meaning.
import type { Spec } from "../../../config/schema/spec";
import { inPool } from "../../shared/hosts/pool";
import {
  chosenHosts,
  isNode,
  maintainedHostsOf,
  outageOf,
} from "../../shared/hosts/maintainedHosts";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import type { NodeTurns } from "../../shared/turns/nodeTurns";
import { previewLines, withMayInterrupt, type TurnPreview } from "../../shared/turns/preview";
import type { MaintenanceOptions } from "./maintain";
import { askNeeds, mayReboot, needsWork } from "./needs";

/** What the maintenance would do on one host. */
export interface HostPreview {
  readonly name: string;
  readonly reboot: boolean;
  /** How many packages are updated. */
  readonly updates: number;
  /** The services that restart if the host does not reboot. */
  readonly restarts: readonly string[];
  /** Why the API is unavailable meanwhile; `null` if it stays available. */
  readonly apiAway: string | null;
}

/** What a maintenance would do. `TurnPreview` adds the effects on applications. */
export interface MaintenancePreview extends TurnPreview {
  /** The hosts that have something to do, in the order in which they would be maintained. */
  readonly hosts: readonly HostPreview[];
}

/** Asks the hosts what they need, and the cluster what that means for its applications. @throws Failure */
export async function previewMaintenance(
  spec: Spec,
  options: MaintenanceOptions,
  hosts: Pick<StackHosts, "run">,
  turns: Pick<NodeTurns, "preview">,
): Promise<MaintenancePreview> {
  const wanted = chosenHosts(maintainedHostsOf(spec), options.names);
  const PACKAGES = options.packages ? "yes" : "held";
  const answers = await inPool(wanted, async (host) => ({
    host,
    needs: await askNeeds(hosts, host, { PACKAGES, REBOOT: "needed" }),
  }));
  // `--reboot always` (`options.always`) reboots every host. After an interruption, it only reboots the hosts that it has not reached yet.
  // For that it first marks all hosts, and each reports `needs.asked` until it has rebooted. The last host is marked and rebooted last,
  // so an earlier call was interrupted if that host still has its mark.
  const continuesEarlierCall = answers.at(-1)?.needs.asked === true;
  const hostsWithWork = answers
    .map(({ host, needs }) => {
      const isRebootForced = options.always && (!continuesEarlierCall || needs.asked);
      const reboot = needs.reboot || isRebootForced;
      return { host, needs: { ...needs, reboot } };
    })
    .filter(({ needs }) => needsWork(needs));
  const drains = hostsWithWork
    .filter(({ host }) => isNode(host))
    .map(({ host, needs }) => ({
      nodes: [host.name],
      kind: "drain" as const,
      reboots: mayReboot(needs, options),
    }));
  return {
    hosts: hostsWithWork.map(({ host, needs: { reboot, updates, restarts = [] } }) => ({
      name: host.name,
      reboot,
      updates,
      restarts: reboot ? [] : restarts,
      apiAway: outageOf(spec, host) ?? null,
    })),
    ...(await turns.preview({ turns: drains })),
  };
}

/** Formats a preview as lines of text. */
export function maintenanceLines(preview: MaintenancePreview): string[] {
  const hostLines = preview.hosts.map(({ name, reboot, updates, restarts, apiAway }) => {
    const parts = [
      updates > 0 && `installs package updates: ${updates}`,
      reboot && "reboots",
      restarts.length > 0 && `restarts ${restarts.join(", ")}`,
      apiAway !== null && `${apiAway}, so the API is unavailable meanwhile`,
    ];
    return `${name}: ${parts.filter(Boolean).join("; ")}`;
  });
  return [
    ...(hostLines.length === 0 ? ["no host has anything to do"] : hostLines),
    ...previewLines(preview, withMayInterrupt),
  ];
}
