// The errors with which `kubeadm-ha repair` refuses to begin or gives up, each with what the user can do then.
import { Failure } from "../../../config/common/failure";
import { repairCommand } from "../../shared/drift/repair";
import {
  cutOffFromEtcd,
  isRepairable,
  manualFixes,
  type PartFault,
} from "../../shared/health/diagnosis";
import { commandFor } from "../../shared/terminal/commandFor";
import { withProgress } from "../../shared/terminal/progress";
import type { RepairContext } from "./context";
import { partsWithData, type RepairPlan } from "./plan";
import { inspectMembers, othersSeeQuorum, quorumFailure } from "./withoutQuorum";

/** The causes with which a repair does not begin, because every action would fail or do harm. */
const obstacles: readonly PartFault["code"][] = [
  // The machine at the host's address is not the one that the stack has prepared.
  "other-machine",
  // `kubeadm-ha maintenance` has not ended on the host.
  "maintenance",
  // A step, a reboot or `kubeadm-ha drill` is under way on the host.
  "busy",
  "disk-missing",
  "disk-read-only",
  "disk-full",
  // The host's clock differs from the clock of the user's machine.
  "clock",
  // Two files define the same static pod.
  "second-manifest",
];

/** The cause that keeps a repair from doing anything; `undefined` if there is none. */
export function obstacleIn(findings: readonly PartFault[]): PartFault | undefined {
  return findings.find(({ code }) => obstacles.includes(code));
}

/** Returns the failure for a cause that no action can fix, or that the actions have not fixed. */
export async function unfixableFailure(
  context: RepairContext,
  { part, code }: PartFault,
): Promise<Failure> {
  const { patient, options, report } = context;
  const host = patient.name;
  if (code === "no-quorum") {
    // If other hosts see a quorum, this host is only cut off. Otherwise the report says which etcd member's data a restore could use.
    if (await othersSeeQuorum(context))
      return new Failure(cutOffFromEtcd.text, { host, fix: cutOffFromEtcd.fix });
    const inspecting = inspectMembers(context, new Date());
    report.withoutQuorum = await withProgress("checking the members' data", inspecting);
    return quorumFailure(report.withoutQuorum, patient.members.length);
  }
  if (!isRepairable(code)) {
    // The fix for an interrupted `kubeadm-ha maintenance` is to run that command again, not this one.
    const again = code === "maintenance" ? "" : "; then run this command again";
    const unchanged = report.actions.length === 0 ? "; nothing was changed" : "";
    return new Failure(`a repair cannot cure that${unchanged}`, {
      host,
      fix: manualFixes[code] + again,
    });
  }
  // A repair can fix this cause, but its actions have not helped.
  let fix = `read the error above, and \`${commandFor(options, "logs", host)}\``;
  if (code === "down" && partsWithData.some((name) => name === part)) {
    const command = commandFor(options, "repair", host, "--put-aside", part);
    fix += `; if the data of ${part} may be the cause, run \`${command}\``;
  }
  return new Failure(`${part} still does not work`, { host, fix });
}

/**
 * Refuses to start an etcd member that an unfinished restore may have stopped. The member may still have the data from before the restore.
 * Together with other such members it could form a quorum, and serve those data again.
 *
 * @throws Failure
 */
export function refuseDuringRestore({ patient }: RepairContext, { actions }: RepairPlan): void {
  const startsEtcd = actions.includes("etcd") || actions.includes("restart:etcd");
  if (patient.unfinished !== "restore" || !startsEtcd) return;
  throw new Failure("a restore has not ended, and may have stopped this member", {
    host: patient.name,
    fix: "finish the restore with `pulumi up`",
  });
}

/** Returns the failure for `plan.leftToPulumi`: the steps that the host needs again, but that the repair must not repeat itself. */
export function leftToPulumiFailure(
  { patient, options }: RepairContext,
  plan: RepairPlan,
): Failure {
  const { name: host, unfinished, applied } = patient;
  // There are two reasons for that. Either the last run has left a "change" or a "restore" `unfinished`, or somebody has installed another
  // version of kubeadm by hand.
  if (unfinished === undefined) {
    return new Failure("has another version of kubeadm than the stack, so no step was repeated", {
      host,
      fix: `after a manual upgrade, set kubernetes.version, and run \`pulumi up\`; otherwise run the command that \`${commandFor(options, "drift", host)}\` prints`,
    });
  }
  const target = { ...options, configFile: options.configFile, component: applied.cluster };
  const resources = plan.leftToPulumi.map((step) => `${host}-${step}`);
  return new Failure(
    `the last \`pulumi up\` has not finished its ${unfinished}, so only a run may repeat these steps: ${plan.leftToPulumi.join(", ")}`,
    { host, fix: `run \`${repairCommand(target, resources)}\`` },
  );
}
