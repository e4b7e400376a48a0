// The course of `kubeadm-ha repair`: examine the patient, show a plan, ask, act, and examine again, because one fault can
// hide another.
//
// During a repair, a marker file on the host says that it is unfinished.
import { ignoreFailure } from "../../../config/common/failure";
import type { Diagnosis } from "../../shared/health/diagnosis";
import { withProgress } from "../../shared/terminal/progress";
import { fullText, shortText, type Action } from "./actions";
import type { RepairContext } from "./context";
import { lostEmptyDirs } from "./emptyDirs";
import { examine, examineAgain, findDifferences } from "./examine";
import { actionsForProblems, lastingProblems, problemFailure } from "./ownProblems";
import { hasEtcdMember } from "./patient";
import { checkActions, setRepairMarker, performAction } from "./perform";
import { planOf, planRepair, type ForcedActions, type RepairPlan } from "./plan";
import { unfixableFailure, leftToPulumiFailure, obstacleIn, refuseDuringRestore } from "./refusals";
import { runSmokeTest } from "./smokeTest";

/** Returns the actions that may fix the host. That is all but `metadata`, which sets the Node's labels and taints through the API. */
function remediesOf({ actions }: RepairPlan): readonly Action[] {
  return actions.filter((action) => action !== "metadata");
}

function isNeeded({ actions, leftToPulumi }: RepairPlan): boolean {
  return actions.length + leftToPulumi.length > 0;
}

/** Drops the actions of earlier plans, because none is tried twice. */
function untriedPart({ report }: RepairContext, plan: RepairPlan): RepairPlan {
  const isNew = (action: Action): boolean => report.actions.every(({ name }) => name !== action);
  return { ...plan, actions: plan.actions.filter(isNew) };
}

/** Repairs a host, and ends with the smoke test. @throws Failure if the host or the cluster does not work in the end. */
export async function repair(context: RepairContext): Promise<void> {
  const { patient, options, report, say } = context;
  const diagnosis = await examine(context);
  let plan = await nextPlan(context, diagnosis, options);
  if (!isNeeded(plan)) {
    // An interrupted repair may have left its marker on the host.
    if (diagnosis.unfinished !== undefined && !options.dryRun)
      await setRepairMarker(context, "end");
    plan = await planForProblems(context);
  }
  if (options.dryRun) {
    report.state = isNeeded(plan) ? "planned" : "healthy";
    const noFinding = `nothing to repair was found on ${patient.name}; only without --dry-run is a test pod started there`;
    say(isNeeded(plan) ? "nothing was changed" : noFinding);
    return;
  }
  if (isNeeded(plan)) {
    try {
      for (; isNeeded(plan); plan = await planForProblems(context))
        await carryOutPlans(context, plan);
    } finally {
      showPutAside(context);
    }
    say(`${patient.name} works again`);
    await runSmokeTest(context);
    report.state = "repaired";
    return;
  }
  const hasRunAllChecks = await runSmokeTest(context);
  say(
    hasRunAllChecks
      ? `${patient.name} needs no repair`
      : `nothing to repair was found on ${patient.name}, but the smoke test has not run completely`,
  );
  report.state = "healthy";
}

/**
 * Carries out plans until the host works. The loop ends, because no action is planned twice. If an action fails, the marker stays on the
 * host, so that the next repair continues this repair.
 */
async function carryOutPlans(context: RepairContext, first: RepairPlan): Promise<void> {
  const giveUp = async (error: unknown): Promise<never> => {
    // Giving up is no interruption, so nothing is to be continued. This repair has written the marker if it has planned an action.
    if (context.report.actions.length > 0)
      await setRepairMarker(context, "end").catch(ignoreFailure);
    throw error;
  };
  let plan = first;
  for (;;) {
    if (plan.actions.length > 0) {
      await context.confirm();
      await setRepairMarker(context, "begin");
      for (const action of remediesOf(plan)) await carryOut(context, action);
    }
    if (plan.leftToPulumi.length > 0) await giveUp(leftToPulumiFailure(context, plan));
    const diagnosis = await examineAgain(context);
    if (diagnosis.findings.length === 0) break;
    // The empty object forces no action: options such as --put-aside only apply to the first plan.
    plan = await nextPlan(context, diagnosis, {}).catch(giveUp);
  }
  // `metadata` needs the API, so it runs last, when the host works.
  if (context.report.actions.some(({ name, done }) => name === "metadata" && !done))
    await carryOut(context, "metadata");
  await setRepairMarker(context, "end");
}

function showPutAside({ patient, report, say }: RepairContext): void {
  if (report.putAside.length === 0) return;
  for (const directory of report.putAside) say(`put aside on ${patient.name}: ${directory}`);
  say("delete those files when you need them no more (kubeadm-ha/docs/repair/damaged-nodes.md)");
}

/**
 * Finds and shows what is left to do about a diagnosis.
 *
 * @throws Failure if something is wrong that no further action fixes, or if an action is not safe now.
 */
async function nextPlan(
  context: RepairContext,
  diagnosis: Diagnosis,
  forcedActions: ForcedActions,
): Promise<RepairPlan> {
  const { patient } = context;
  const { findings } = diagnosis;
  const obstacle = obstacleIn(findings);
  if (obstacle !== undefined) throw await unfixableFailure(context, obstacle);
  const fullPlan = planRepair(patient, diagnosis, await findDifferences(context), forcedActions);
  const plan = untriedPart(context, fullPlan);
  refuseDuringRestore(context, plan);
  // The action "etcd" puts a member's data aside. Without quorum, the member could not get them back from the others.
  const noQuorum = findings.find(({ code }) => code === "no-quorum");
  if (noQuorum !== undefined && plan.actions.includes("etcd"))
    throw await unfixableFailure(context, noQuorum);
  const hasNothingToTry = remediesOf(plan).length === 0 && plan.leftToPulumi.length === 0;
  // A lost quorum explains more than any other finding.
  const cause = noQuorum ?? findings[0];
  if (cause !== undefined && hasNothingToTry) throw await unfixableFailure(context, cause);
  await checkActions(context, plan.actions);
  await showPlan(context, plan, diagnosis);
  return plan;
}

/**
 * Finds and shows what is left to do about the problems that `kubeadm-ha status` has for a host whose diagnosis finds nothing.
 *
 * @throws Failure if a problem is left, and no action.
 */
async function planForProblems(context: RepairContext): Promise<RepairPlan> {
  const problems = await lastingProblems(context);
  if (problems[0] === undefined) return { actions: [], leftToPulumi: [] };
  const drift = await findDifferences(context);
  const plan = untriedPart(context, planOf(context.patient, actionsForProblems(problems), drift));
  if (!isNeeded(plan)) throw problemFailure(context, problems[0]);
  await showPlan(context, plan, { findings: [], unfinished: undefined, emptyDirs: new Map() });
  return plan;
}

/** Prints a plan with its side effects, and adds its actions to `report.actions`. */
async function showPlan(
  context: RepairContext,
  plan: RepairPlan,
  diagnosis: Diagnosis,
): Promise<void> {
  const { patient, report, say } = context;
  if (plan.actions.length > 0) say(`\nThe repair of ${patient.name} will:`);
  for (const [i, name] of plan.actions.entries()) {
    report.actions.push({ name, text: fullText(name), done: false });
    say(`  ${i + 1}. ${fullText(name)}`);
  }
  if (plan.leftToPulumi.length > 0)
    say(`These steps are left to \`pulumi up\`: ${plan.leftToPulumi.join(", ")}.`);
  if (plan.actions.length === 0) return;
  // The action "containerd" also interrupts the host's etcd member. An etcd with one or two members needs all of them for its quorum.
  const isNeededForQuorum = hasEtcdMember(patient) && patient.members.length <= 2;
  if (plan.actions.includes("containerd") && isNeededForQuorum)
    say("The API is unavailable meanwhile, because etcd has no member to spare.");
  const lost = await lostEmptyDirs(context, diagnosis);
  report.lostEmptyDirs = [...new Set([...report.lostEmptyDirs, ...lost])];
  if (lost.length > 0) {
    say(
      "The API has evicted these pods, or does not answer. The kubelet deletes an evicted pod's emptyDir,",
    );
    say("so first copy what you need from /var/lib/kubelet/pods:");
    for (const pod of lost) say(`  ${pod}`);
  }
  say("");
}

async function carryOut(context: RepairContext, action: Action): Promise<void> {
  const { patient, report, say } = context;
  await withProgress(`${patient.name}: ${shortText(action)}`, performAction(context, action));
  const entry = report.actions.find(({ name }) => name === action);
  if (entry !== undefined) entry.done = true;
  say(`done: ${shortText(action)}`);
}
