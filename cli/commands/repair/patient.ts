// Describes the patient of `kubeadm-ha repair`. The description comes from Pulumi's state and not from the stack file, so that a repair
// never applies an edit that is still waiting for `pulumi up`.
import { unfinishedOf } from "../../../components/plan/unfinished";
import { lastSnapshotParameters } from "../../../components/state/restoreProgress";
import type { StackHost, StackState } from "../../../components/state/state";
import type { Values } from "../../../components/steps/steps";
import { hostLines } from "../../../components/text/records";
import { Failure } from "../../../config/common/failure";
import { isKubernetesNode } from "../../../config/facts/topology";
import type { HostAddress, HostSpec } from "../../../config/schema/spec";
import type { RecordedCall } from "../../shared/hosts/stackHosts";
import { appliedIn, type ClusterState } from "../../shared/project/state";

/** A host that has joined the cluster. */
export interface Patient {
  readonly name: string;
  /** Whether the host is a control plane node or a worker. */
  readonly isNode: boolean;
  readonly clusterId: string;
  /** The parameters of the steps `diagnose` and `repair`. `MEMBERS` lists all of etcd's members, but is empty if this host is not one. */
  readonly values: Pick<Values<"repair">, "ROLE" | "ADDRESS" | "MEMBERS">;
  /** The hosts with an etcd member. */
  readonly members: readonly HostAddress[];
  /** What the runs so far have done, from Pulumi's state. */
  readonly applied: StackState;
  /** Returns the command line and the input with which a step, such as `prepare`, last succeeded on this host; `undefined` if none. */
  callOf(step: string): RecordedCall | undefined;
  /** What `pulumi up` has left unfinished: a restore of etcd, or a change that this host has only received in part. */
  readonly unfinished: "change" | "restore" | undefined;
}

/** Whether the host runs an etcd member. */
export function hasEtcdMember({ values }: Patient): boolean {
  return values.MEMBERS !== "";
}

/** Looks a host up in Pulumi's state. @throws Failure if the host is in maintenance, or has never joined. */
export function patientOf({ name, maintenance }: HostSpec, cluster: ClusterState): Patient {
  if (maintenance) {
    const fix = "remove `maintenance: true` from its entry, and then repair it before `pulumi up`";
    throw new Failure("is in maintenance by the stack file, so nothing may contact it", {
      host: name,
      fix,
    });
  }
  const state = appliedIn(cluster);
  const host = state.hosts.find((known) => known.name === name);
  const clusterId = state.applied(`${name}-prepare`)?.CLUSTER_ID;
  const address = host?.machine?.address;
  if (host === undefined || clusterId === undefined || address === undefined) {
    throw new Failure("has not joined the cluster yet, so there is nothing to repair", {
      host: name,
      fix: "run `pulumi up`",
    });
  }
  const members = state.hosts.flatMap((known) => etcdMemberIn(state, known) ?? []);
  const hasMember = members.some((member) => member.name === name);
  return {
    name,
    isNode: isKubernetesNode(host.role),
    clusterId,
    values: { ROLE: host.role, ADDRESS: address, MEMBERS: hasMember ? hostLines(members) : "" },
    members,
    applied: state,
    callOf: (step) => callIn(cluster, name, step),
    unfinished: unfinishedWorkOf(state, name),
  };
}

/** Returns the host's name and address if it runs an etcd member, and otherwise `undefined`. */
function etcdMemberIn(
  state: StackState,
  { name, role, machine }: StackHost,
): HostAddress | undefined {
  const hasStackedMember =
    role === "control-plane" && state.applied(`${name}-join`)?.ETCD_TOPOLOGY === "stacked";
  const hasMember = role === "etcd" || hasStackedMember;
  const address = machine?.address;
  return hasMember && address !== undefined ? { name, address } : undefined;
}

/** Reads a step's command line (`create`) and input from the outputs of its Pulumi resource. The outputs are those of its last success. */
function callIn(
  { component, resources }: ClusterState,
  host: string,
  step: string,
): RecordedCall | undefined {
  const resource = `${component}-${host}-${step}`;
  const command = resources.find(
    ({ type, name }) => type === "command:remote:Command" && name === resource,
  );
  const { create, stdin } = command?.outputs ?? {};
  if (typeof create !== "string" || typeof stdin !== "string") return undefined;
  return { step, command: create, input: stdin };
}

function unfinishedWorkOf(state: StackState, name: string): Patient["unfinished"] {
  // `unfinishedOf` needs digests of the wanted settings. A repair wants no new settings, so it passes those of the latest run.
  const digestsOfLastRun = state.runs.begun?.asked ?? {};
  // `unfinishedParts` names what a failed run was to change, such as "cp1", "w1", "the cluster" and "the add-ons".
  const { parts: unfinishedParts } = unfinishedOf(state.runs, digestsOfLastRun);
  if (unfinishedParts.size > 0 && hasUnverifiedRestore(state)) return "restore";
  // The run may have failed on another host after it had finished this one. So the host itself must also lag behind.
  const lagsBehind = (): boolean => hasOldKeys(state, name) || hasOldSoftware(state, name);
  return unfinishedParts.has(name) && lagsBehind() ? "change" : undefined;
}

/** Whether a run has accepted a snapshot for a restore, and the step `verify` has not succeeded since. Both store the restore's id. */
function hasUnverifiedRestore(state: StackState): boolean {
  const restoreId = lastSnapshotParameters(state).RESTORE;
  return restoreId !== undefined && restoreId !== state.applied("verify")?.RESTORED;
}

/** Whether the cluster's keys have changed since the host's last step. The "stage" is a counter that each change of the keys raises. */
function hasOldKeys(state: StackState, name: string): boolean {
  // A node's last step is `update`. An etcd host has none, and ends with `join`.
  const lastStep = state.applied(`${name}-update`) ?? state.applied(`${name}-join`);
  const { stage = 0 } = JSON.parse(state.keyRecord ?? "{}") as { stage?: number };
  return lastStep !== undefined && Number(lastStep.KEYS_STAGE ?? 0) !== stage;
}

/** Whether a run has begun to change versions or containerd's settings, and has not reached the host's last step. */
function hasOldSoftware(state: StackState, name: string): boolean {
  const prepare = state.applied(`${name}-prepare`);
  const update = state.applied(`${name}-update`);
  // A host without the step `update` is compared by etcd's version: `prepare` downloads etcd, and `join` runs it.
  if (update === undefined)
    return prepare?.ETCD_VERSION !== state.applied(`${name}-join`)?.ETCD_VERSION;
  // KUBERNETES_VERSION is the kubelet's version. If a worker's kubelet is held at an older version, CLUSTER_VERSION has the cluster's.
  const versionOnHost = update.CLUSTER_VERSION ?? update.KUBERNETES_VERSION;
  // The step `check-members` runs early in each run, so it has the version that the latest run wanted.
  const versionOfRun = state.applied("check-members")?.KUBERNETES_VERSION;
  if (versionOfRun !== undefined && versionOfRun !== versionOnHost) return true;
  // `prepare` puts software on the host, and `update` makes the node use it. If their parameters differ, only `prepare` has run.
  const inBothSteps = ["KUBERNETES_VERSION", "CONTAINERD_PACKAGE", "CONTAINERD_CONFIG"] as const;
  return inBothSteps.some((parameter) => prepare?.[parameter] !== update[parameter]);
}
