// The patient is the host that `kubeadm-ha repair` works on, as the last runs of `pulumi up` have left it. Everything here comes from
// Pulumi's state, so no pending edit of the stack file reaches the host.
import { unfinishedOf } from "../../../components/plan/unfinished";
import { acceptedSource } from "../../../components/state/restoreProgress";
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
  /** What the steps `diagnose` and `repair` need to know about the host. `MEMBERS` lists etcd's members, and is empty if it has none. */
  readonly values: Pick<Values<"repair">, "ROLE" | "ADDRESS" | "MEMBERS">;
  /** The hosts with an etcd member. */
  readonly members: readonly HostAddress[];
  /** Pulumi's state. Its method `applied("w1-prepare")` returns the parameters with which that step last succeeded. */
  readonly applied: StackState;
  /** Returns the last successful call of one of the host's steps, such as `prepare`; `undefined` if the host has no such step. */
  callOf(step: string): RecordedCall | undefined;
  /** What a run has left unfinished: a restore, or a change that has begun on the cluster or this host and has not reached its `update`. */
  readonly unfinished: "change" | "restore" | undefined;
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
  applied: StackState,
  { name, role, machine }: StackHost,
): HostAddress | undefined {
  const isStacked =
    role === "control-plane" && applied.applied(`${name}-join`)?.ETCD_TOPOLOGY === "stacked";
  if (machine?.address === undefined || (role !== "etcd" && !isStacked)) return undefined;
  return { name, address: machine.address };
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

function unfinishedWorkOf(applied: StackState, name: string): Patient["unfinished"] {
  // A run records what it asks of each host when it begins, and again when it ends. `parts` names those whose two records differ.
  const { parts } = unfinishedOf(applied.runs, applied.runs.begun?.asked ?? {});
  // A restore is unfinished if its snapshot was accepted (RESTORE is its id), and the final step `verify` has not seen that id yet.
  const restore = acceptedSource(applied).RESTORE;
  if (parts.size > 0 && restore !== undefined && restore !== applied.applied("verify")?.RESTORED)
    return "restore";
  return parts.has(name) && lagsBehind(applied, name) ? "change" : undefined;
}

/** Whether a run has begun to change this host's versions, settings or keys, and has not reached the host's last step. */
function lagsBehind(applied: StackState, name: string): boolean {
  const prepare = applied.applied(`${name}-prepare`);
  const update = applied.applied(`${name}-update`);
  // A node's last step is `update`. An etcd host has none, and ends with `join`.
  const last = update ?? applied.applied(`${name}-join`);
  // `stage` counts the changes of the cluster's keys, and KEYS_STAGE is the count that the host has got.
  const { stage = 0 } = JSON.parse(applied.keyRecord ?? "{}") as { stage?: number };
  if (last !== undefined && Number(last.KEYS_STAGE ?? 0) !== stage) return true;
  if (update === undefined)
    return prepare?.ETCD_VERSION !== applied.applied(`${name}-join`)?.ETCD_VERSION;
  // CLUSTER_VERSION is only given to a worker whose kubelet is held at an older version. The node lags if `check-members`, an earlier
  // step for the whole cluster, has another version, or if its own `prepare` has installed something that `update` has not applied.
  const version = update.CLUSTER_VERSION ?? update.KUBERNETES_VERSION;
  const shared = ["KUBERNETES_VERSION", "CONTAINERD_PACKAGE", "CONTAINERD_CONFIG"] as const;
  return (
    version !== (applied.applied("check-members")?.KUBERNETES_VERSION ?? version) ||
    shared.some((parameter) => prepare?.[parameter] !== update[parameter])
  );
}
