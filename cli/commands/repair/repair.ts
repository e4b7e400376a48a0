// The course of a repair: examine, show, ask, act, and examine again, because one damage can hide another.
import { setTimeout as pause } from "node:timers/promises";

import { smokeTestParameters } from "../../../components/render/kubernetes/smokeTest";
import type { Values } from "../../../components/steps/steps";
import { isKubernetesNode } from "../../../config/facts/topology";
import { asFailure, Failure, ignoreFailure } from "../../../config/failure";
import type { Spec } from "../../../config/schema/spec";
import type { StackOptions } from "../../shared/project/stack";
import { commandFor } from "../../shared/terminal/commandFor";
import { withProgress } from "../../shared/terminal/progress";
import { answerIn, type HostAnswer } from "../drift/hostAnswer";
import { repairCommand } from "../drift/repair";
import { differenceText } from "../drift/report";
import {
  diagnose,
  findingLines,
  isCurable,
  manualFixes,
  type Diagnosis,
  type Finding,
} from "../status/diagnosis";
import { requireProof } from "../status/probe";
import { actions, type Action } from "./actions";
import { lostEmptyDirs } from "./emptyDirs";
import { checkActions, perform, putAsideIn, type Site } from "./perform";
import { partsWithData, planRepair, type Demands, type Plan } from "./plan";
import type { RepairReport } from "./report";
import { inspectMembers, quorumFailure } from "./withoutQuorum";

/** The options of `kubeadm-ha repair` that decide what it does. */
export interface RepairOptions extends StackOptions, Demands {
  readonly dryRun?: true;
}

/** What a repair works with. */
export interface Repair extends Omit<Site, "controlPlanes"> {
  readonly spec: Spec;
  readonly options: RepairOptions & { readonly stack: string };
  /** Gets what the repair finds and does. */
  readonly report: RepairReport;
  readonly say: (line: string) => void;
  /** Asks the user. @throws Failure for no. */
  readonly confirm: () => Promise<void>;
}

type Context = Repair & Site;

/** How long the parts of a host may take to start after a repair, and how long another step may keep the host, in seconds. */
const limits = { start: 180, busy: 600 };

const manual = "kubeadm-ha/docs/repair/damaged-nodes.md";

/** Repairs a host, and ends with the smoke test. @throws Failure if the host or the cluster does not work in the end. */
export async function repair(given: Repair): Promise<void> {
  const { spec, patient, options, report, say } = given;
  const controlPlanes = spec.controlPlanes
    .filter(({ name, maintenance }) => !maintenance && patient.applied.applied(`${name}-join`))
    .toSorted(
      (one, other) => Number(one.name === patient.name) - Number(other.name === patient.name),
    );
  const context = { ...given, controlPlanes };
  const done: Action[] = [];
  let diagnosis = await examineWhenQuiet(context);
  const wasUnfinished = diagnosis.unfinished !== undefined;
  let plan = await nextPlan(context, diagnosis, options, done);
  if (options.dryRun) {
    report.state = plan.actions.length + plan.leftToPulumi.length > 0 ? "planned" : "healthy";
    say(report.state === "planned" ? "nothing was changed" : `${patient.name} needs no repair`);
    return;
  }
  try {
    while (plan.actions.length > 0) {
      await given.confirm();
      await carryOut(context, plan.actions);
      done.push(...plan.actions);
      if (plan.leftToPulumi.length > 0) break;
      diagnosis = await withProgress(`waiting for ${patient.name}`, examine(context, limits.start));
      plan = await nextPlan(context, { ...diagnosis, unfinished: undefined }, {}, done);
    }
    if (done.length > 0 || wasUnfinished) notePutAside(report, await perform(context, "end"));
  } finally {
    for (const directory of report.putAside) say(`put aside on ${patient.name}: ${directory}`);
    if (report.putAside.length > 0) say(`delete that when the node has proved itself (${manual})`);
  }
  if (plan.leftToPulumi.length > 0) throw leftToPulumi(context, plan);
  say(done.length > 0 ? `${patient.name} works again` : `${patient.name} needs no repair`);
  await requireProof(spec, context.hosts, say, smokeTestOf(context)).catch((error: unknown) => {
    const { problem, fix } = asFailure(error);
    const status = `another host may be down too, which \`${commandFor(options, "status")}\` shows`;
    throw new Failure(problem, fix === undefined ? status : `${status}; otherwise ${fix}`);
  });
  report.state = done.length > 0 ? "repaired" : "healthy";
}

function examine({ hosts, patient }: Context, seconds = 0): Promise<Diagnosis> {
  const WAIT_SECONDS = seconds === 0 ? "" : String(seconds);
  const values = { ...patient.values, CLUSTER_ID: patient.clusterId, WAIT_SECONDS };
  return diagnose(hosts, patient.name, values);
}

/** The step of a repair that was killed goes on by itself. */
async function examineWhenQuiet(context: Context): Promise<Diagnosis> {
  const deadline = Date.now() + limits.busy * 1000;
  const look = async (): Promise<Diagnosis> => {
    for (;;) {
      const diagnosis = await examine(context);
      if (diagnosis.findings[0]?.code !== "busy" || Date.now() > deadline) return diagnosis;
      await pause(3000);
    }
  };
  return withProgress(`examining ${context.patient.name}`, look());
}

/**
 * Shows what is wrong, and what is left to do about it.
 *
 * @throws Failure if something is wrong that no further action cures, or if an action is not safe now.
 */
async function nextPlan(
  context: Context,
  diagnosis: Diagnosis,
  demands: Demands,
  done: readonly Action[],
): Promise<Plan> {
  const { patient, report, say } = context;
  const { findings } = diagnosis;
  report.findings.push(...findings);
  findings.flatMap((finding) => findingLines(patient.name, finding)).forEach((line) => say(line));
  if (diagnosis.unfinished !== undefined) say(`${patient.name}: an earlier repair has not ended`);
  const obstacle = findings.find(({ code }) =>
    /^(disk-|other-machine|maintenance|busy|clock|second-manifest)/.test(code),
  );
  if (obstacle !== undefined) throw await incurable(context, obstacle, done);
  // A repair that has cured the host ends, also if something else has changed there meanwhile.
  const drift = done.length > 0 && findings.length === 0 ? noDrift : await showDrift(context);
  const whole = planRepair(patient, diagnosis, drift, demands);
  const plan = { ...whole, actions: whole.actions.filter((action) => !done.includes(action)) };
  const noQuorum = findings.find(({ code }) => code === "no-quorum");
  if (
    patient.unfinished === "restore" &&
    plan.actions.some((action) => /etcd|apiserver/.test(action))
  )
    throw new Failure("a restore has not ended, and may have stopped this member", {
      host: patient.name,
      fix: "finish the restore with `pulumi up`",
    });
  if (noQuorum !== undefined && plan.actions.includes("etcd"))
    throw await incurable(context, noQuorum, done);
  const [deepest] = findings;
  if (deepest !== undefined && plan.actions.length + plan.leftToPulumi.length === 0)
    throw await incurable(context, noQuorum ?? deepest, done);
  await checkActions(context, plan.actions);
  await showPlan(context, plan, diagnosis);
  return plan;
}

const noDrift: HostAnswer = { inMaintenance: false, baselines: new Map(), hasAddedSettings: false };

/** @returns `undefined` if the host's scripts do not work. */
async function showDrift({
  hosts,
  patient,
  report,
  say,
}: Context): Promise<HostAnswer | undefined> {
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

async function showPlan(context: Context, plan: Plan, diagnosis: Diagnosis): Promise<void> {
  const { patient, report, say } = context;
  if (plan.actions.length > 0) say(`\nThe repair of ${patient.name} will:`);
  plan.actions.forEach((name, i) => {
    report.actions.push({ name, text: actions[name], done: false });
    say(`  ${i + 1}. ${actions[name]}`);
  });
  if (plan.leftToPulumi.length > 0)
    say(`These steps are left to \`pulumi up\`: ${plan.leftToPulumi.join(", ")}.`);
  if (plan.actions.length === 0) return;
  if (
    plan.actions.includes("containerd") &&
    patient.values.MEMBERS !== "" &&
    patient.members.length <= 2
  )
    say(
      "The API is unavailable while the etcd member restarts, because etcd has no member to spare.",
    );
  report.lostEmptyDirs = await lostEmptyDirs(context, diagnosis);
  if (report.lostEmptyDirs.length > 0) {
    say(
      "These pods are evicted or unknown to the API, so the kubelet may delete their emptyDir volumes. Copy what you need from /var/lib/kubelet/pods first:",
    );
    report.lostEmptyDirs.forEach((pod) => say(`  ${pod}`));
  }
  say("");
}

async function carryOut(context: Context, planned: readonly Action[]): Promise<void> {
  const { patient, report, say } = context;
  await perform(context, "begin");
  for (const action of planned) {
    const printed = await withProgress(
      `${patient.name}: ${actions[action].replace(/[:;,].*/, "")}`,
      perform(context, action).catch(asFailure),
    );
    notePutAside(report, printed instanceof Failure ? printed.printed : printed);
    if (printed instanceof Failure) throw printed;
    const entry = report.actions.find(({ name }) => name === action);
    if (entry !== undefined) entry.done = true;
    say(`done: ${actions[action].replace(/[:;].*/, "")}`);
  }
}

function notePutAside({ putAside }: RepairReport, printed: string): void {
  for (const directory of putAsideIn(printed)) {
    if (!putAside.includes(directory)) putAside.push(directory);
  }
}

/** The end of a repair that cannot go on. */
async function incurable(
  context: Context,
  { part, code }: Finding,
  done: readonly Action[],
): Promise<Failure> {
  const { patient, options, report } = context;
  // All that was planned has ended, so the next repair has nothing to finish.
  if (done.length > 0) await perform(context, "end").catch(ignoreFailure);
  if (code === "no-quorum") {
    const inspecting = inspectMembers(context, new Date());
    report.withoutQuorum = await withProgress("checking the members' data", inspecting);
    return quorumFailure(report.withoutQuorum, patient.members.length);
  }
  const host = patient.name;
  if (!isCurable(code)) {
    const problem = `a repair cannot cure that${done.length === 0 ? "; nothing was changed" : ""}`;
    return new Failure(problem, { host, fix: `${manualFixes[code]}; then run this command again` });
  }
  const advice = [`read the error above, and \`${commandFor(options, "logs", host)}\``];
  if (partsWithData.some((name) => name === part) && code === "down") {
    const again = commandFor(options, "repair", host, "--put-aside", part);
    advice.push(`if its data may be the cause, run \`${again}\``);
  }
  return new Failure(`${part} still does not work`, { host, fix: advice.join("; ") });
}

function leftToPulumi({ patient, options }: Context, plan: Plan): Failure {
  const { stack, configFile } = options;
  const resources = plan.leftToPulumi.map((step) => `${patient.name}-${step}`);
  if (patient.unfinished === undefined) {
    return new Failure("has another version of kubeadm than the stack, so no step was repeated", {
      host: patient.name,
      fix: `after a manual upgrade, set kubernetes.version, and run \`pulumi up\`; else see \`${commandFor(options, "drift", patient.name)}\``,
    });
  }
  const command = repairCommand(
    { stack, configFile, component: patient.applied.cluster },
    resources,
  );
  return new Failure(
    `the last \`pulumi up\` has not finished its ${patient.unfinished}, so only a run may repeat these steps: ${plan.leftToPulumi.join(", ")}`,
    { host: patient.name, fix: `run \`${command}\`` },
  );
}

/** The smoke test of the last run, for the nodes that have joined. */
function smokeTestOf({ spec, patient, controlPlanes }: Context): {
  readonly names: readonly string[];
  readonly values: Values<"probe">;
} {
  const { applied } = patient;
  const planned = smokeTestParameters(spec);
  const inService = planned.NODE_NAMES.split("\n");
  const nodes = applied.hosts.filter(
    ({ name, role, isMember }) => isMember && isKubernetesNode(role) && inService.includes(name),
  );
  const last = (applied.applied("verify") ?? planned) as Values<"probe">;
  return {
    names: controlPlanes.map(({ name }) => name),
    values: { ...last, NODE_NAMES: nodes.map(({ name }) => `${name}\n`).join("") },
  };
}
