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
  /** What the steps `diagnose` and `repair` need to know about the host. */
  readonly values: Pick<Values<"repair">, "ROLE" | "ADDRESS" | "MEMBERS">;
  /** The hosts with an etcd member. */
  readonly members: readonly HostAddress[];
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

/** Reads the call from the Command's outputs, which repeat the inputs of its last success. */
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
  const { parts } = unfinishedOf(applied.runs, applied.runs.begun?.asked ?? {});
  const restore = acceptedSource(applied).RESTORE;
  if (parts.size > 0 && restore !== undefined && restore !== applied.applied("verify")?.RESTORED)
    return "restore";
  return parts.has(name) && lagsBehind(applied, name) ? "change" : undefined;
}

/** Whether the last update of a node, or the last join of an etcd host, has other versions, settings or keys than the steps before it. */
function lagsBehind(applied: StackState, name: string): boolean {
  const prepare = applied.applied(`${name}-prepare`);
  const update = applied.applied(`${name}-update`);
  const last = update ?? applied.applied(`${name}-join`);
  const { stage = 0 } = JSON.parse(applied.keyRecord ?? "{}") as { stage?: number };
  if (last !== undefined && Number(last.KEYS_STAGE ?? 0) !== stage) return true;
  if (update === undefined)
    return prepare?.ETCD_VERSION !== applied.applied(`${name}-join`)?.ETCD_VERSION;
  const version = update.CLUSTER_VERSION ?? update.KUBERNETES_VERSION;
  const shared = ["KUBERNETES_VERSION", "CONTAINERD_PACKAGE", "CONTAINERD_CONFIG"] as const;
  return (
    version !== (applied.applied("check-members")?.KUBERNETES_VERSION ?? version) ||
    shared.some((parameter) => prepare?.[parameter] !== update[parameter])
  );
}
