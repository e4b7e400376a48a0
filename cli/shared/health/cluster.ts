// Turns the hosts' answers into the state of each part of the cluster: load balancers, API servers, etcd members and nodes. The rest of
// `kubeadm-ha status` finds its problems in these states. A part that is too slow to answer may still work, so it is not called down.
// A host's answer is a Failure or its facts. The facts consist of "readings", such as `etcd` or `nodes`, each with its own time limit.
import { Failure } from "../../../config/common/failure";
import {
  etcdMembersOf,
  loadBalancerHostsOf,
  quorumOf,
  managedLoadBalancerOf,
  nodesOf,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { Answers, HostFacts } from "./facts";

/** Whether a part works. The state is `unknown` if the part is too slow, or if its host (for a Node: the API) does not answer. */
export type PartState = "up" | "down" | "unknown" | "maintenance";

/** A part of the cluster. */
export interface Part {
  readonly name: string;
  readonly state: PartState;
  /** Set if the state could not be read in time: the part or its host has accepted the connection, but has been too slow to answer. */
  readonly unread?: true;
}

/** A load balancer that kubeadm-ha has installed. */
export interface LoadBalancerPart extends Part {
  /** Whether this host holds the virtual IP right now. */
  readonly hasVirtualIp: boolean;
}

/** Whether a part works. */
export const isUp = ({ state }: Part): boolean => state === "up";

/** Whether a part is known not to work. */
export const isDown = ({ state }: Part): boolean => state === "down";

/** Whether a part has not answered in time, so that it may work or not. */
export const isTooSlow = ({ unread }: Part): boolean => unread === true;

/** Whether a part works, or is only too slow to say so. */
export const mayWork = (part: Part): boolean => isUp(part) || isTooSlow(part);

/** An etcd member. */
export interface EtcdPart extends Part {
  readonly leader: boolean;
  /** Set if the member runs, but knows no leader. It is `down` then, because it serves nobody. */
  readonly leaderless?: true;
  readonly version?: string | undefined;
  /** The size of the member's database. At its quota, etcd refuses writes. */
  readonly bytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
}

/** A Node. */
export interface NodePart extends Part {
  /** The kubelet's version. */
  readonly version?: string | undefined;
}

/** The state of all parts, in the order in which a request passes through them. */
export interface Cluster {
  readonly loadBalancers: readonly LoadBalancerPart[];
  /** Whether the API answers at its endpoint. */
  readonly apiAnswers: boolean;
  /** Set if the API has been too slow to answer, and nothing shows that it is down. */
  readonly apiUnread?: true;
  /** `up` means that the API server is ready. */
  readonly apiServers: readonly Part[];
  /** This list is empty if the user manages etcd (`etcd.topology: existing`). */
  readonly etcd: readonly EtcdPart[];
  /** Control plane nodes and workers. `up` means Ready. */
  readonly nodes: readonly NodePart[];
}

/** Lists names for a message: at most ten, and then how many more there are. */
export function namesOf(parts: readonly { readonly name: string }[]): string {
  const names = parts.map(({ name }) => name);
  const more = names.length > 10 ? ` and ${names.length - 10} more` : "";
  return `${names.slice(0, 10).join(", ")}${more}`;
}

/** Returns what a host has answered; an empty object if it has not answered. */
export function factsOf(answers: Answers, name: string): HostFacts {
  const answer = answers.get(name);
  return answer === undefined || answer instanceof Failure ? {} : answer;
}

/** Whether a host has accepted the login, and then has not answered in time. */
export function isSlowHost(answer: HostFacts | Failure | undefined): boolean {
  return answer instanceof Failure && answer.code === "slow";
}

/** Whether asking a host has failed for another reason than a slow answer. */
export function isFailedHost(answer: HostFacts | Failure | undefined): answer is Failure {
  return answer instanceof Failure && !isSlowHost(answer);
}

/** Whether the API is known not to answer. */
export function isApiDown({ apiAnswers, apiUnread }: Cluster): boolean {
  return !apiAnswers && apiUnread === undefined;
}

/** Whether etcd has lost quorum: the API does not answer, no member is up, and too few members are merely slow to form a quorum. */
export function lacksQuorum({ apiAnswers, etcd }: Cluster): boolean {
  return !apiAnswers && !etcd.some(isUp) && etcd.filter(mayWork).length < quorumOf(etcd.length);
}

/** Combines the stack file with what the hosts have answered. */
export function clusterOf(spec: Spec, answers: Answers): Cluster {
  // A host that has reached the API reports the Nodes. So the API answers if any host has this list.
  const nodes = [...answers.keys()].map((name) => factsOf(answers, name).nodes).find(Boolean);
  const apiAnswers = nodes !== undefined;
  // An API that answers proves that etcd has quorum.
  const isEtcdLost = !apiAnswers && hasEtcdNoQuorum(spec, answers);
  const etcd = etcdMembersOf(spec).map((host) => etcdPartOf(answers, host, { isEtcdLost }));
  const apiServers = spec.controlPlanes.map((host) => {
    // A slow API server whose etcd is down cannot work, so it counts as down.
    const lacksEtcd =
      isEtcdLost || etcd.some((member) => member.name === host.name && isDown(member));
    const works = factsOf(answers, host.name).apiServerReady;
    const isOnlySlow = !lacksEtcd && isSlowReading(answers, host.name, "apiServerReady");
    return partOf(answers, host, { works, isOnlySlow });
  });
  const apiUnread = !apiAnswers && !isEtcdLost && isApiOnlySlow(answers, apiServers);
  return {
    loadBalancers: loadBalancerHostsOf(spec).map((host) => loadBalancerPartOf(spec, answers, host)),
    apiAnswers,
    ...(apiUnread && { apiUnread }),
    apiServers,
    etcd,
    nodes: nodesOf(spec).map((host) => nodePartOf(host, nodes)),
  };
}

/** A host's entry in the stack file. */
interface Entry {
  readonly name: string;
  readonly maintenance: boolean;
}

/** Whether a host has answered, but one of its readings has timed out. */
function isSlowReading(answers: Answers, name: string, reading: keyof HostFacts): boolean {
  return factsOf(answers, name).slow?.includes(reading) === true;
}

/**
 * Returns the state of a part on a host. The part is only up or down if both the host and the part have answered in time.
 *
 * @param isOnlySlow whether the part's reading has timed out, and nothing else shows that the part is down.
 */
function partOf(
  answers: Answers,
  { name, maintenance }: Entry,
  { works, isOnlySlow }: { readonly works: boolean | undefined; readonly isOnlySlow: boolean },
): Part {
  const answer = answers.get(name);
  if (maintenance) return { name, state: "maintenance" };
  if (isOnlySlow || isSlowHost(answer)) return { name, state: "unknown", unread: true };
  if (answer instanceof Failure) return { name, state: "unknown" };
  return { name, state: works ? "up" : "down" };
}

function knowsLeader(answers: Answers, { name }: Entry): boolean {
  return ["leader", "follower"].includes(factsOf(answers, name).etcd?.role ?? "");
}

/**
 * Whether etcd has lost its quorum. That is so if no member knows a leader. The members that were too slow to answer might still have
 * one, so they must also be too few to form a quorum.
 */
function hasEtcdNoQuorum(spec: Spec, answers: Answers): boolean {
  const members = etcdMembersOf(spec);
  if (members.length === 0 || members.some((host) => knowsLeader(answers, host))) return false;
  // The loss is not established yet, so `isEtcdLost: false` keeps the slow members apart from those that are down.
  const slowMembers = members
    .map((host) => etcdPartOf(answers, host, { isEtcdLost: false }))
    .filter(isTooSlow);
  return slowMembers.length < quorumOf(members.length);
}

/**
 * Returns the state of a host's etcd member. If etcd has lost its quorum (`isEtcdLost`), a slow member counts as down, because a member
 * that starts without quorum accepts connections and never answers.
 */
function etcdPartOf(
  answers: Answers,
  host: Entry,
  { isEtcdLost }: { readonly isEtcdLost: boolean },
): EtcdPart {
  const { etcd: member } = factsOf(answers, host.name);
  const isOnlySlow = !isEtcdLost && isSlowReading(answers, host.name, "etcd");
  return {
    ...partOf(answers, host, { works: knowsLeader(answers, host), isOnlySlow }),
    leader: member?.role === "leader",
    ...(member?.role === "leaderless" && { leaderless: true }),
    version: member?.version,
    bytes: member?.bytes,
    quotaBytes: member?.quotaBytes ?? undefined,
  };
}

/** Whether the API may work, although no host has listed the Nodes: the request for them has timed out, or its result is unknown. */
function isApiOnlySlow(answers: Answers, apiServers: readonly Part[]): boolean {
  const anyServerMayWork = apiServers.some(mayWork);
  // The control plane nodes ask the API for the Nodes. If none of them has reported anything, nothing is known of that request.
  const hasReported = ({ name }: Part): boolean => Object.keys(factsOf(answers, name)).length > 0;
  const nobodyHasTriedApi = !apiServers.some(hasReported);
  const listHasTimedOut = apiServers.some(({ name }) => isSlowReading(answers, name, "nodes"));
  return anyServerMayWork && (nobodyHasTriedApi || listHasTimedOut);
}

function loadBalancerPartOf(spec: Spec, answers: Answers, host: Entry): LoadBalancerPart {
  const { loadBalancer: balancer } = factsOf(answers, host.name);
  const needsKeepalived = managedLoadBalancerOf(spec)?.virtualIp !== undefined;
  // keepalived moves the virtual IP between the hosts. `fault` means that it runs, but is in its state FAULT.
  const keepalivedWorks = balancer?.keepalived && !balancer.fault && !balancer.noSocket;
  const works = balancer?.answers && (keepalivedWorks || !needsKeepalived);
  const isOnlySlow = isSlowReading(answers, host.name, "loadBalancer");
  return {
    ...partOf(answers, host, { works, isOnlySlow }),
    hasVirtualIp: balancer?.virtualIp === true,
  };
}

/** @param nodes the Nodes that the API has listed; `undefined` if it has not answered. */
function nodePartOf({ name, maintenance }: Entry, nodes: HostFacts["nodes"]): NodePart {
  const node = nodes?.find((reported) => reported.name === name);
  const version = node?.version.replace(/^v/, "");
  if (maintenance) return { name, state: "maintenance", version };
  if (nodes === undefined) return { name, state: "unknown", version };
  return { name, state: node?.ready === true ? "up" : "down", version };
}
