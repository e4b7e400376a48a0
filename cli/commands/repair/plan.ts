// Chooses the gentlest actions that help the patient, for `kubeadm-ha repair`. No host is contacted. actions.ts describes each action.
import { Failure } from "../../../config/common/failure";
import type { Difference, HostAnswer } from "../../shared/drift/hostAnswer";
import { isManualUpgrade, stepsThatUndo } from "../../shared/drift/repair";
import { isRepairable, type RepairableCode, type Diagnosis } from "../../shared/health/diagnosis";
import { actionNames, staticPodRestarts, stepOf, type Action } from "./actions";
import { hasEtcdMember, type Patient } from "./patient";

/** The parts of a host whose data a repair can put aside. */
export const partsWithData = ["etcd", "containerd", "kubelet"] as const;

/** The options with which the user asks for actions, even if the diagnosis finds no need for them. */
export interface ForcedActions {
  /** `--all-steps`: repeat all of the host's steps. */
  readonly allSteps?: true | undefined;
  /** `--put-aside PART`: put this part's data aside, as if they were damaged. */
  readonly putAside?: (typeof partsWithData)[number] | undefined;
}

/** What a repair does next. */
export interface RepairPlan {
  readonly actions: readonly Action[];
  /** The steps that the host needs, and that only `pulumi up` may repeat now. */
  readonly leftToPulumi: readonly string[];
}

/** The actions for each part whose data are damaged. `step:prepare` pulls the images again. */
const actionsForDamage: Readonly<Record<string, readonly Action[]>> = {
  containerd: ["containerd", "step:prepare"],
  kubelet: ["checkpoints"],
  etcdctl: ["step:prepare"],
  etcd: ["etcd", "step:join"],
};

/** The actions that restart a part. A load balancer is first configured again. */
function restartOf(part: string): readonly string[] {
  const isLoadBalancer = ["haproxy", "nginx", "keepalived"].includes(part);
  return isLoadBalancer ? ["step:configure", `restart:${part}`] : [`restart:${part}`];
}

/** The actions for each cause that the diagnosis can name, given the part that fails. */
const actionsForCause: Readonly<Record<RepairableCode, (part: string) => readonly string[]>> = {
  down: restartOf,
  stopped: restartOf,
  // `binaries` restores corrupt binaries from their packages. An external etcd has no package, so `prepare` installs it from its archive.
  binary: (part) => [part === "etcd" ? "step:prepare" : "binaries", ...restartOf(part)],
  damaged: (part) => actionsForDamage[part] ?? [],
  credential: () => ["credential", "metadata"],
  certificate: () => ["certificates", "restart:etcd", ...staticPodRestarts],
  "lost-voter": () => ["etcd", "step:join"],
  // If the lost voter is the leader, another member must lead first, so that the others can show that they have quorum without it. The
  // next diagnosis then finds `lost-voter`.
  "lost-leader": () => ["leadership"],
  "node-missing": () => ["registration", "metadata"],
  "pod-network": () => ["pod-network"],
};

/** These steps apply a version and settings, which must agree with the host's other steps and with the other hosts. */
const versionedSteps = ["update", "static-pods", "join"];

/**
 * Plans the next actions from a host's diagnosis and from its differences to the stack.
 *
 * @param drift what differs on the host; `undefined` if kubeadm-ha's scripts do not work there. The step `prepare` then reinstalls them.
 * @throws Failure if the user asks to put a part aside that the host does not have.
 */
export function planRepair(
  patient: Patient,
  diagnosis: Diagnosis,
  drift: HostAnswer | undefined,
  { allSteps, putAside }: ForcedActions,
): RepairPlan {
  const wanted = [...actionsForDiagnosis(diagnosis), ...actionsForDrift(drift)];
  const stepActions = actionNames.filter((action) => stepOf(action) !== undefined);
  if (allSteps) wanted.push(...stepActions, "metadata");
  if (putAside !== undefined) wanted.push(...forcedActionsFor(patient, putAside));
  return planOf(patient, wanted, drift);
}

/** Orders the wanted actions, and drops those that do not apply to the host. */
export function planOf(
  patient: Patient,
  wanted: readonly string[],
  drift: HostAnswer | undefined,
): RepairPlan {
  // Filtering the list of all actions also removes duplicates, and puts the actions in their proper order.
  const possible = actionNames.filter(
    (action) => wanted.includes(action) && appliesTo(patient, action),
  );
  const actions: Action[] = [];
  const leftToPulumi: string[] = [];
  for (const action of possible) {
    const step = stepOf(action);
    if (step === undefined || mayRepeat(step, patient, drift)) actions.push(action);
    else leftToPulumi.push(step);
  }
  return { actions, leftToPulumi };
}

function actionsForDiagnosis({ findings, unfinished: interruptedActions }: Diagnosis): string[] {
  const actions = findings.flatMap(({ code, part }) =>
    isRepairable(code) ? actionsForCause[code](part) : [],
  );
  // A kubelet that starts registers its Node again if it was deleted meanwhile. That new Node lacks the stack's labels and taints.
  if (findings.some(({ part }) => part === "kubelet" || part === "containerd"))
    actions.push("metadata");
  if (interruptedActions !== undefined) {
    // The actions of an interrupted repair are done again. The actions `etcd` and `containerd` each need a step afterwards. They are named
    // after their parts, so `actionsForDamage` gives each of them together with its step.
    const resumed = interruptedActions.flatMap((action) => actionsForDamage[action] ?? action);
    actions.push(...resumed, "metadata");
  }
  return actions;
}

function actionsForDrift(drift: HostAnswer | undefined): string[] {
  if (drift === undefined) return ["step:prepare"];
  const steps = [...drift.baselines].flatMap(([baseline, differences]) =>
    differences
      .filter((difference) => !isLeftToDiagnosis(difference))
      .flatMap((difference) => stepsThatUndo(baseline, difference)),
  );
  return steps.map((step) => `step:${step}`);
}

/** Whether it is safe to repeat a step with the parameters of its last success. */
function mayRepeat(step: string, patient: Patient, drift: HostAnswer | undefined): boolean {
  const differences = [...(drift?.baselines.values() ?? [])].flat();
  // After a manual upgrade, a repeated step could take the control plane back to an older minor version. Only a run checks for that.
  if (differences.some(isManualUpgrade)) return false;
  // An unfinished run may have installed other packages or keys, which the step's old parameters would not fit.
  if (patient.unfinished === "change") return !versionedSteps.includes(step);
  if (patient.unfinished === "restore") return step === "prepare";
  return true;
}

/** Whether the difference is a missing credential or a stopped kubelet. The diagnosis finds these too, and has a gentler remedy. */
function isLeftToDiagnosis({ kind, name, expected }: Difference): boolean {
  return kind === "credential" || (kind === "unit" && name === "kubelet" && expected === "active");
}

/** The actions for `--put-aside PART`. @throws Failure if the host lacks that part. */
function forcedActionsFor(
  patient: Patient,
  part: NonNullable<ForcedActions["putAside"]>,
): readonly string[] {
  const hasPart = part === "etcd" ? hasEtcdMember(patient) : patient.isNode;
  if (!hasPart) {
    const what = part === "etcd" ? "etcd member" : part;
    throw new Failure(`has no ${what}; nothing was changed`, { host: patient.name });
  }
  return [
    ...(actionsForDamage[part] ?? []),
    ...(part === "kubelet" ? actionsForCause.credential(part) : []),
  ];
}

/** Whether an action applies to this host. A step applies if it has succeeded there before, so that `callOf` finds its command line. */
function appliesTo(patient: Patient, action: Action): boolean {
  const step = stepOf(action);
  // Only an etcd host repeats its `join`. A node's `join` would reset a node that has left the cluster.
  if (action === "step:join") return !patient.isNode && patient.callOf("join") !== undefined;
  if (step !== undefined) return patient.callOf(step) !== undefined;
  if (action === "restart:etcd") return hasEtcdMember(patient);
  if (action === "metadata" || action === "registration") return patient.isNode;
  return true;
}
