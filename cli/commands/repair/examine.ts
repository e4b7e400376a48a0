// The read-only part of `kubeadm-ha repair`: it asks the damaged host (the "patient") what fails there and what differs from the stack,
// and shows the answers.
import { setTimeout as pause } from "node:timers/promises";

import { asFailure, Failure } from "../../../config/common/failure";
import { etcdMembersOf } from "../../../config/facts/topology";
import { inPool } from "../../shared/hosts/pool";
import { withProgress } from "../../shared/terminal/progress";
import { hostAnswerIn, type HostAnswer } from "../drift/hostAnswer";
import { differenceText } from "../drift/report";
import { diagnose, findingLines, type Diagnosis } from "../status/diagnosis";
import { lostVotersOf, withLostVoters, type LostVoter } from "../status/lostVoters";
import { observePart } from "../status/observe";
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

/** Makes the first diagnosis. If a step is still changing the host, as after a repair whose caller was killed, this waits for its end. */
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

/** Makes a diagnosis after some actions, and gives the host's services time to start. */
export async function examineAgain(context: RepairContext): Promise<Diagnosis> {
  const diagnosing = diagnoseHost(context, String(limitsInSeconds.start));
  const diagnosis = await withProgress(`waiting for ${context.patient.name}`, diagnosing);
  // The host's marker of an unfinished repair now belongs to this repair, so it is not reported.
  return showDiagnosis(context, { ...diagnosis, unfinished: undefined });
}

/** Compares the host with its baselines, the records of what the steps have set up. @returns `undefined` if its scripts do not work. */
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
  const answer = hostAnswerIn(printed, []);
  for (const { kind, name, expected, found } of [...answer.baselines.values()].flat()) {
    const difference = { kind, name, expected, found };
    report.differences.push(difference);
    say(`${patient.name}: ${differenceText(difference)}`);
  }
  return answer;
}

/** @param waitSeconds how long the host may wait for its parts to start; empty for no wait. */
async function diagnoseHost(context: RepairContext, waitSeconds: string): Promise<Diagnosis> {
  const { hosts, patient } = context;
  const lostVoters = await askForLostVoters(context);
  // A lost voter (an etcd member that other members no longer count) does not recover by waiting.
  const WAIT_SECONDS = lostVoters.some(({ host }) => host === patient.name) ? "" : waitSeconds;
  const values = { ...patient.values, CLUSTER_ID: patient.clusterId, WAIT_SECONDS };
  const diagnosis = await diagnose(hosts, patient.name, values);
  return { ...diagnosis, findings: withLostVoters(patient.name, diagnosis.findings, lostVoters) };
}

/** Asks all members of etcd which voters they lack, if the damaged host has a member. */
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
