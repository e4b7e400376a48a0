// The patient is the host that `kubeadm-ha repair` works on, as the last runs of `pulumi up` have left it. Everything here comes from
// Pulumi's state, so no pending edit of the stack file reaches the host.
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
  readonly isNode: boolean;
  readonly clusterId: string;
  /** What the steps `diagnose` and `repair` need to know about the host. `MEMBERS` lists etcd's members if this host has a member. */
  readonly values: Pick<Values<"repair">, "ROLE" | "ADDRESS" | "MEMBERS">;
  /** The hosts with an etcd member. */
  readonly members: readonly HostAddress[];
  /** Pulumi's state. Its method `applied("w1-prepare")` returns the parameters with which that step last succeeded. */
  readonly applied: StackState;
  /** Returns the last successful call of one of the host's steps, such as `prepare`; `undefined` if the host has no such step. */
  callOf(step: string): RecordedCall | undefined;
  /** What `pulumi up` has left unfinished: a restore of etcd, or a change that this host has only received in part. */
  readonly unfinished: "change" | "restore" | undefined;
}

/** Whether the host runs an etcd member. */
export function hasEtcdMember({ values }: Patient): boolean {
  return values.MEMBERS !== "";
}

/** Looks a host up in Pulumi's state. @throws Failure if the host is in maintenance, or has never joined. */
export function patientOf({ name, maintenance }: HostSpec, state: ClusterState): Patient {
  if (maintenance) {
    const fix = "remove `maintenance: true` from its entry, and then repair it before `pulumi up`";
    throw new Failure("is in maintenance by the stack file, so nothing may contact it", {
      host: name,
      fix,
    });
  }
  const applied = appliedIn(state);
  const host = applied.hosts.find((known) => known.name === name);
  const clusterId = applied.applied(`${name}-prepare`)?.CLUSTER_ID;
  const address = host?.machine?.address;
  if (host === undefined || clusterId === undefined || address === undefined) {
    throw new Failure("has not joined the cluster yet, so there is nothing to repair", {
      host: name,
      fix: "run `pulumi up`",
    });
  }
  const members = applied.hosts.flatMap((known) => etcdMemberIn(applied, known) ?? []);
  const hasMember = members.some((member) => member.name === name);
  return {
    name,
    isNode: isKubernetesNode(host.role),
    clusterId,
    values: { ROLE: host.role, ADDRESS: address, MEMBERS: hasMember ? hostLines(members) : "" },
    members,
    applied,
    callOf: (step) => callIn(state, name, step),
    unfinished: unfinishedWorkOf(applied, name),
  };
}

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

/** Reads a step's command line and input from the outputs of its Pulumi resource, which repeat the inputs of its last success. */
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
  // A run records what it asks of each host when it begins, and again when it ends. A host whose two records differ is unfinished.
  const { parts: unfinishedParts } = unfinishedOf(state.runs, state.runs.begun?.asked ?? {});
  if (unfinishedParts.size > 0 && hasUnverifiedRestore(state)) return "restore";
  const lagsBehind = (): boolean => hasOldKeys(state, name) || hasOldSoftware(state, name);
  return unfinishedParts.has(name) && lagsBehind() ? "change" : undefined;
}

/** Whether a run has accepted a snapshot for a restore, and its final step `verify` has not seen that restore yet. */
function hasUnverifiedRestore(state: StackState): boolean {
  const restoreId = lastSnapshotParameters(state).RESTORE;
  return restoreId !== undefined && restoreId !== state.applied("verify")?.RESTORED;
}

/** Whether the cluster's keys have changed since the host's last step. Each change of the keys is one "stage". */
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
  if (update === undefined)
    return prepare?.ETCD_VERSION !== state.applied(`${name}-join`)?.ETCD_VERSION;
  // CLUSTER_VERSION is only given to a worker whose kubelet is held at an older version.
  const versionOnHost = update.CLUSTER_VERSION ?? update.KUBERNETES_VERSION;
  // `check-members` is an early step for the whole cluster.
  const versionOfRun = state.applied("check-members")?.KUBERNETES_VERSION;
  if (versionOfRun !== undefined && versionOfRun !== versionOnHost) return true;
  const inBothSteps = ["KUBERNETES_VERSION", "CONTAINERD_PACKAGE", "CONTAINERD_CONFIG"] as const;
  return inBothSteps.some((parameter) => prepare?.[parameter] !== update[parameter]);
}
