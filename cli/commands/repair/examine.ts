// The read-only part of `kubeadm-ha repair`. It asks the patient two questions: what does not work (the diagnosis), and what differs from
// the stack.
import { setTimeout as pause } from "node:timers/promises";

import { asFailure, Failure } from "../../../config/common/failure";
import { etcdMembersOf } from "../../../config/facts/topology";
import { differenceText, hostAnswerIn, type HostAnswer } from "../../shared/drift/hostAnswer";
import { diagnose, findingLines, type Diagnosis } from "../../shared/health/diagnosis";
import { lostVotersOf, withLostVoters, type LostVoter } from "../../shared/health/lostVoters";
import { observePart } from "../../shared/health/observe";
import { inPool } from "../../shared/hosts/pool";
import { withProgress } from "../../shared/terminal/progress";
import type { RepairContext } from "./context";
import { hasEtcdMember } from "./patient";

const limitsInSeconds = {
  /** How long a host's services may take to start after a repair. */
  start: 180,
  /** How long to wait while another step is changing the host. */
  busy: 600,
  /** How long an etcd member may take to answer. */
  member: 20,
};

/**
 * Makes the first diagnosis, and shows it. The finding `busy` means that a step is still changing the host, for example the step of an
 * earlier repair whose command was killed. The diagnosis is then repeated until that step has ended, or the time is up.
 */
export async function examine(context: RepairContext): Promise<Diagnosis> {
  const deadline = Date.now() + limitsInSeconds.busy * 1000;
  const diagnoseWhenIdle = async (): Promise<Diagnosis> => {
    for (;;) {
      const diagnosis = await diagnoseHost(context, "");
      if (diagnosis.findings[0]?.code !== "busy" || Date.now() > deadline) return diagnosis;
      await pause(3000);
    }
  };
  return showDiagnosis(
    context,
    await withProgress(`examining ${context.patient.name}`, diagnoseWhenIdle()),
  );
}

/** Makes and shows a diagnosis after the repair has changed something. The host's services get time to start. */
export async function examineAgain(context: RepairContext): Promise<Diagnosis> {
  const diagnosing = diagnoseHost(context, String(limitsInSeconds.start));
  const diagnosis = await withProgress(`waiting for ${context.patient.name}`, diagnosing);
  // The host reports that a repair is `unfinished`. That is now this repair and not an earlier one, so the user is not told.
  return showDiagnosis(context, { ...diagnosis, unfinished: undefined });
}

/**
 * Compares the host with its baselines, and shows the differences.
 *
 * @returns `undefined` if kubeadm-ha's scripts on the host do not work.
 */
export async function findDifferences(context: RepairContext): Promise<HostAnswer | undefined> {
  const { hosts, patient, report, say } = context;
  const printed = await hosts
    .run(patient.name, "drift", { CLUSTER_ID: patient.clusterId })
    .catch(asFailure);
  if (printed instanceof Failure) {
    if (printed.isUnreachable) throw printed;
    say(`${patient.name}: kubeadm-ha's scripts do not work: ${printed.problem.split("\n")[0]}`);
    return undefined;
  }
  // The empty list is for secrets to remove from the files' diffs, which are not shown here.
  const answer = hostAnswerIn(printed, []);
  for (const { kind, name, expected, found } of [...answer.baselines.values()].flat()) {
    const difference = { kind, name, expected, found };
    report.differences.push(difference);
    say(`${patient.name}: ${differenceText(difference)}`);
  }
  return answer;
}

/** Runs the step `diagnose` on the host. @param waitSeconds how long the step may wait for the host's services to start; "" for no wait. */
async function diagnoseHost(context: RepairContext, waitSeconds: string): Promise<Diagnosis> {
  const { hosts, patient } = context;
  const lostVoters = await askForLostVoters(context);
  // If this host's etcd member is a lost voter, it does not recover by waiting.
  const WAIT_SECONDS = lostVoters.some(({ host }) => host === patient.name) ? "" : waitSeconds;
  const values = { ...patient.values, CLUSTER_ID: patient.clusterId, WAIT_SECONDS };
  const diagnosis = await diagnose(hosts, patient.name, values);
  return { ...diagnosis, findings: withLostVoters(patient.name, diagnosis.findings, lostVoters) };
}

/** Finds the lost voters. Nobody is asked if the damaged host has no member. */
async function askForLostVoters({
  spec,
  hosts,
  patient,
}: RepairContext): Promise<readonly LostVoter[]> {
  if (!hasEtcdMember(patient)) return [];
  const inService = etcdMembersOf(spec).filter(({ maintenance }) => !maintenance);
  const asked = patient.members.filter(({ name }) => inService.some((host) => host.name === name));
  const answers = await inPool(asked, async (member) => {
    const facts = await observePart(hosts, member, "etcd", limitsInSeconds.member * 1000);
    return [member.name, facts] as const;
  });
  return lostVotersOf(patient.members, new Map(answers));
}

function showDiagnosis({ patient, report, say }: RepairContext, diagnosis: Diagnosis): Diagnosis {
  for (const finding of diagnosis.findings) {
    report.findings.push(finding);
    say(findingLines(patient.name, finding).join("\n"));
  }
  if (diagnosis.unfinished !== undefined) say(`${patient.name}: an earlier repair has not ended`);
  return diagnosis;
}
