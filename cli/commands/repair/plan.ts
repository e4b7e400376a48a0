// Chooses the gentlest actions that help a damaged host (the "patient"), for `kubeadm-ha repair`. No host is contacted. actions.ts
// describes each action: `step:NAME` repeats a step of `pulumi up`, and `metadata` restores the Node's labels and taints.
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

/** The actions for each cause that the diagnosis can name, given the part that fails. */
const actionsForCause: Readonly<Record<RepairableCode, (part: string) => readonly string[]>> = {
  down: restartOf,
  stopped: restartOf,
  // An external etcd comes from an archive, and not from a package.
  binary: (part) => [part === "etcd" ? "step:prepare" : "binaries", ...restartOf(part)],
  damaged: (part) => actionsForDamage[part] ?? [],
  credential: () => ["credential", "metadata"],
  certificate: () => ["certificates", "restart:etcd", ...staticPodRestarts],
  "lost-voter": () => ["etcd", "step:join"],
  // A lost voter is an etcd member that other members no longer count. If it is the leader, another member must lead first, because the
  // others can only show their quorum under a leader that they count. The next diagnosis then finds `lost-voter`.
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
  // A kubelet that starts registers its Node again if it was deleted meanwhile. That new Node lacks the stack's labels and taints.
  if (findings.some(({ part }) => part === "kubelet" || part === "containerd"))
    wanted.push("metadata");
  if (drift === undefined) wanted.push("step:prepare");
  if (allSteps) wanted.push(...actionNames.filter(stepOf), "metadata");
  if (putAside !== undefined) wanted.push(...forcedActionsFor(patient, putAside));
  // `unfinished` lists the actions at which an earlier repair was interrupted. They are done again, with the steps that must follow them.
  if (unfinished !== undefined)
    wanted.push(...unfinished.flatMap((remedy) => actionsForDamage[remedy] ?? remedy), "metadata");

  // Filtering the list of all actions also removes duplicates, and puts the actions in their proper order.
  const possible = actionNames.filter(
    (action) => wanted.includes(action) && appliesTo(patient, action),
  );
  const isHeldBack = (step: string): boolean =>
    // After a manual upgrade, a repeated step could take the control plane back to an older minor version. Only a run checks for that.
    differences.some(({ difference }) => isManualUpgrade(difference)) ||
    // An unfinished run may have installed another version, other keys or other settings of containerd. The step as it was last applied
    // would not fit the packages and files that the host has now.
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

/** The actions for `--put-aside PART`. @throws Failure if the host lacks that part. `MEMBERS` is empty on a host without an etcd member. */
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

/** Whether an action applies to this host. A node's `join` is never repeated, because it would reset a node that has left the cluster. */
function appliesTo(patient: Patient, action: Action): boolean {
  const step = stepOf(action);
  if (action === "step:join") return !patient.isNode && patient.callOf("join") !== undefined;
  if (step !== undefined) return patient.callOf(step) !== undefined;
  if (action === "restart:etcd") return patient.values.MEMBERS !== "";
  return (action !== "metadata" && action !== "registration") || patient.isNode;
}
