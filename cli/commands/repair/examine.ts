// Asks the host what fails there and what differs from the stack, and shows the answers. It changes nothing.
import { setTimeout as pause } from "node:timers/promises";

import { asFailure, Failure } from "../../../config/failure";
import { withProgress } from "../../shared/terminal/progress";
import { answerIn, type HostAnswer } from "../drift/hostAnswer";
import { differenceText } from "../drift/report";
import { diagnose, findingLines, type Diagnosis } from "../status/diagnosis";
import type { Context } from "./context";

/** How long the parts of a host may take to start after a repair, and how long another step may keep the host, in seconds. */
const limits = { start: 180, busy: 600 };

/** The first look. It waits for a step that is changing the host, such as that of a repair whose caller was killed. */
export async function examine(context: Context): Promise<Diagnosis> {
  const deadline = Date.now() + limits.busy * 1000;
  const lookWhenQuiet = async (): Promise<Diagnosis> => {
    for (;;) {
      const diagnosis = await look(context, "");
      if (diagnosis.findings[0]?.code !== "busy" || Date.now() > deadline) return diagnosis;
      await pause(3000);
    }
  };
  return show(context, await withProgress(`examining ${context.patient.name}`, lookWhenQuiet()));
}

/** The look after some actions, which gives the host's parts time to start. */
export async function examineAgain(context: Context): Promise<Diagnosis> {
  const looking = look(context, String(limits.start));
  const diagnosis = await withProgress(`waiting for ${context.patient.name}`, looking);
  // The marker of an unfinished repair is now that of this one.
  return show(context, { ...diagnosis, unfinished: undefined });
}

/** Compares the host with its baselines. @returns `undefined` if the host's scripts do not work. */
export async function findDifferences(context: Context): Promise<HostAnswer | undefined> {
  const { hosts, patient, report, say } = context;
  const printed = await hosts
    .run(patient.name, "drift", { CLUSTER_ID: patient.clusterId })
    .catch(asFailure);
  if (printed instanceof Failure) {
    if (printed.isUnreachable) throw printed;
    say(`${patient.name}: kubeadm-ha's scripts do not work: ${printed.problem.split("\n")[0]}`);
    return undefined;
  }
  const answer = answerIn(printed, []);
  for (const { kind, name, expected, found } of [...answer.baselines.values()].flat()) {
    const difference = { kind, name, expected, found };
    report.differences.push(difference);
    say(`${patient.name}: ${differenceText(difference)}`);
  }
  return answer;
}

function look({ hosts, patient }: Context, WAIT_SECONDS: string): Promise<Diagnosis> {
  const values = { ...patient.values, CLUSTER_ID: patient.clusterId, WAIT_SECONDS };
  return diagnose(hosts, patient.name, values);
}

function show({ patient, report, say }: Context, diagnosis: Diagnosis): Diagnosis {
  for (const finding of diagnosis.findings) {
    report.findings.push(finding);
    say(findingLines(patient.name, finding).join("\n"));
  }
  if (diagnosis.unfinished !== undefined) say(`${patient.name}: an earlier repair has not ended`);
  return diagnosis;
}
