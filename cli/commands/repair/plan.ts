// Chooses the gentlest actions that help a damaged host, for `kubeadm-ha repair`. actions.ts describes each action. No host is contacted.
import { Failure } from "../../../config/common/failure";
import type { Difference, HostAnswer } from "../drift/hostAnswer";
import { isManualUpgrade, stepsThatUndo } from "../drift/repair";
import { isRepairable, type RepairableCode, type Diagnosis } from "../status/diagnosis";
import { actionNames, staticPodRestarts, stepOf, type Action } from "./actions";
import type { Patient } from "./patient";

/** The parts whose data a repair can put aside. */
export const partsWithData = ["etcd", "containerd", "kubelet"] as const;

/** The options with which the user asks for actions, whatever the repair finds. */
export interface ForcedActions {
  readonly allSteps?: true | undefined;
  readonly putAside?: (typeof partsWithData)[number] | undefined;
}

/** What a repair does next. */
export interface RepairPlan {
  readonly actions: readonly Action[];
  /** The steps that the host needs, and that only `pulumi up` may repeat now. */
  readonly leftToPulumi: readonly string[];
}

/** The actions for each part whose data are damaged. After containerd's data are gone, `step:prepare` pulls the images again. */
const actionsForDamage: Readonly<Record<string, readonly Action[]>> = {
  containerd: ["containerd", "step:prepare"],
  kubelet: ["checkpoints"],
  etcdctl: ["step:prepare"],
  etcd: ["etcd", "step:join"],
};

function restartOf(part: string): readonly string[] {
  const isLoadBalancer = ["haproxy", "nginx", "keepalived"].includes(part);
  return isLoadBalancer ? ["step:configure", `restart:${part}`] : [`restart:${part}`];
}

const actionsForCause: Readonly<Record<RepairableCode, (part: string) => readonly string[]>> = {
  down: restartOf,
  stopped: restartOf,
  // An external etcd comes from an archive, and not from a package.
  binary: (part) => [part === "etcd" ? "step:prepare" : "binaries", ...restartOf(part)],
  damaged: (part) => actionsForDamage[part] ?? [],
  credential: () => ["credential", "metadata"],
  certificate: () => ["certificates", "restart:etcd", ...staticPodRestarts],
  "lost-voter": () => ["etcd", "step:join"],
  // The other members can only show their quorum under a leader that they count as a voter. The next diagnosis then finds `lost-voter`.
  "lost-leader": () => ["leadership"],
  "node-missing": () => ["registration", "metadata"],
  "pod-network": () => ["pod-network"],
};

/** These steps apply a version and settings, which must agree with the host's other steps and with the other hosts. */
const versionedSteps = ["update", "static-pods", "join"];

/**
 * Plans the next actions from a host's diagnosis and from its differences to the stack.
 *
 * @param drift what differs on the host; `undefined` if the host's scripts do not work, in which case `prepare` installs them again.
 * @throws Failure if the user asks to put a part aside that the host does not have.
 */
export function planRepair(
  patient: Patient,
  { findings, unfinished }: Diagnosis,
  drift: HostAnswer | undefined,
  { allSteps, putAside }: ForcedActions,
): RepairPlan {
  const wanted = findings.flatMap(({ code, part }) =>
    isRepairable(code) ? actionsForCause[code](part) : [],
  );
  const differences = [...(drift?.baselines ?? [])].flatMap(([baseline, ofBaseline]) =>
    ofBaseline.map((difference) => ({ baseline, difference })),
  );
  for (const { baseline, difference } of differences) {
    if (isLeftToDiagnosis(difference)) continue;
    wanted.push(...stepsThatUndo(baseline, difference).map((step) => `step:${step}`));
  }
  // A kubelet that starts registers a Node that was deleted meanwhile.
  if (findings.some(({ part }) => part === "kubelet" || part === "containerd"))
    wanted.push("metadata");
  if (drift === undefined) wanted.push("step:prepare");
  if (allSteps) wanted.push(...actionNames.filter(stepOf), "metadata");
  if (putAside !== undefined) wanted.push(...forcedActionsFor(patient, putAside));
  if (unfinished !== undefined)
    wanted.push(...unfinished.flatMap((remedy) => actionsForDamage[remedy] ?? remedy), "metadata");

  const possible = actionNames.filter(
    (action) => wanted.includes(action) && appliesTo(patient, action),
  );
  const isHeldBack = (step: string): boolean =>
    // Only a run checks that the control plane does not go back to an older minor version.
    differences.some(({ difference }) => isManualUpgrade(difference)) ||
    // An unfinished run may have brought another version, other keys or other settings of containerd. The previous update would not fit
    // the packages and files that the host has by then.
    (patient.unfinished === "change" && versionedSteps.includes(step)) ||
    (patient.unfinished === "restore" && step !== "prepare");
  const leftToPulumi = possible.flatMap((action) => stepOf(action) ?? []).filter(isHeldBack);
  return {
    actions: possible.filter((action) => !leftToPulumi.includes(stepOf(action) ?? "")),
    leftToPulumi,
  };
}

/** The diagnosis finds these differences too, and has a gentler remedy than the step. */
function isLeftToDiagnosis({ kind, name, expected }: Difference): boolean {
  return kind === "credential" || (kind === "unit" && name === "kubelet" && expected === "active");
}

function forcedActionsFor(
  patient: Patient,
  part: NonNullable<ForcedActions["putAside"]>,
): readonly string[] {
  if (part === "etcd" ? patient.values.MEMBERS === "" : !patient.isNode) {
    const what = part === "etcd" ? "etcd member" : part;
    throw new Failure(`has no ${what}; nothing was changed`, { host: patient.name });
  }
  return [
    ...(actionsForDamage[part] ?? []),
    ...(part === "kubelet" ? actionsForCause.credential(part) : []),
  ];
}

/** Whether an action applies to this host. A node's `join` is never repeated, because it resets a node that is no member. */
function appliesTo(patient: Patient, action: Action): boolean {
  const step = stepOf(action);
  if (action === "step:join") return !patient.isNode && patient.callOf("join") !== undefined;
  if (step !== undefined) return patient.callOf(step) !== undefined;
  if (action === "restart:etcd") return patient.values.MEMBERS !== "";
  return (action !== "metadata" && action !== "registration") || patient.isNode;
}
