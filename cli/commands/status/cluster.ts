// Turns the hosts' answers into the state of each part of the cluster: load balancers, API servers, etcd members and nodes. The rest of
// `kubeadm-ha status` finds its problems in these states. A part is "unread" if it was only too slow, which does not prove that it is down.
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

/** Whether a part works. The state is `unknown` if the part is unread, or if its host (for a Node: the API) does not answer. */
export type PartState = "up" | "down" | "unknown" | "maintenance";

/** A part of the cluster. */
export interface Part {
  readonly name: string;
  readonly state: PartState;
  /** Only there if the part, or its host, has accepted the connection and has not answered in time. */
  readonly unread?: true;
}

/** A load balancer that kubeadm-ha has installed. */
export interface LoadBalancerPart extends Part {
  readonly hasVirtualIp: boolean;
}

/** Whether a part works. */
export const isUp = ({ state }: Part): boolean => state === "up";

/** An etcd member. */
export interface EtcdPart extends Part {
  readonly leader: boolean;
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

/** The cluster, in the order in which a request passes it. */
export interface Cluster {
  readonly loadBalancers: readonly LoadBalancerPart[];
  /** Whether the API answers at its endpoint. */
  readonly apiAnswers: boolean;
  /** Only there if the API has not answered in time, although nothing shows that it is down. */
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

/** Whether the API is known not to answer. */
export function isApiDown({ apiAnswers, apiUnread }: Cluster): boolean {
  return !apiAnswers && apiUnread === undefined;
}

/** Combines the stack file with what the hosts have answered. */
export function clusterOf(spec: Spec, answers: Answers): Cluster {
  const needsKeepalived = managedLoadBalancerOf(spec)?.virtualIp !== undefined;
  const nodes = [...answers.keys()].map((name) => factsOf(answers, name).nodes).find(Boolean);
  const isSlow = (name: string, reading: keyof HostFacts): boolean =>
    factsOf(answers, name).slow?.includes(reading) === true;
  const partOf = (
    { name, maintenance }: { readonly name: string; readonly maintenance: boolean },
    works: boolean | undefined,
    isUnread: boolean,
  ): Part => {
    const answer = answers.get(name);
    if (maintenance) return { name, state: "maintenance" };
    if (isUnread || isSlowHost(answer)) return { name, state: "unknown", unread: true };
    if (answer instanceof Failure) return { name, state: "unknown" };
    return { name, state: works ? "up" : "down" };
  };
  const members = etcdMembersOf(spec);
  const hasLeader = ({ name }: { readonly name: string }): boolean =>
    ["leader", "follower"].includes(factsOf(answers, name).etcd?.role ?? "");
  // A member that starts without quorum accepts connections and never answers, and so do the API servers. They count as down, not as slow.
  const unreadMembers = members.filter(
    (host) => partOf(host, false, isSlow(host.name, "etcd")).unread,
  );
  const isEtcdLost =
    members.length > 0 &&
    nodes === undefined &&
    !members.some(hasLeader) &&
    unreadMembers.length < quorumOf(members.length);
  const etcd = members.map((host) => {
    const { etcd: member } = factsOf(answers, host.name);
    return {
      ...partOf(host, hasLeader(host), !isEtcdLost && isSlow(host.name, "etcd")),
      leader: member?.role === "leader",
      version: member?.version,
      bytes: member?.bytes,
      quotaBytes: member?.quotaBytes ?? undefined,
    };
  });
  const apiServers = spec.controlPlanes.map((host) => {
    const lacksEtcd =
      isEtcdLost || etcd.some(({ name, state }) => name === host.name && state === "down");
    const isUnread = !lacksEtcd && isSlow(host.name, "apiServerReady");
    return partOf(host, factsOf(answers, host.name).apiServerReady, isUnread);
  });
  const onAnsweringHosts = apiServers.filter(
    ({ name }) => Object.keys(factsOf(answers, name)).length > 0,
  );
  const apiUnread =
    nodes === undefined &&
    !isEtcdLost &&
    apiServers.some((server) => isUp(server) || server.unread) &&
    (onAnsweringHosts.length === 0 || onAnsweringHosts.some(({ name }) => isSlow(name, "nodes")));
  return {
    loadBalancers: loadBalancerHostsOf(spec).map((host) => {
      const { loadBalancer: balancer } = factsOf(answers, host.name);
      const works =
        balancer?.answers && ((balancer.keepalived && !balancer.fault) || !needsKeepalived);
      const hasVirtualIp = balancer?.virtualIp === true;
      return { ...partOf(host, works, isSlow(host.name, "loadBalancer")), hasVirtualIp };
    }),
    apiAnswers: nodes !== undefined,
    ...(apiUnread && { apiUnread }),
    apiServers,
    etcd,
    nodes: nodesOf(spec).map(({ name, maintenance }) => {
      const node = nodes?.find((reported) => reported.name === name);
      const readiness = node?.ready === true ? "up" : "down";
      return {
        name,
        state: maintenance ? "maintenance" : nodes === undefined ? "unknown" : readiness,
        version: node?.version.replace(/^v/, ""),
      };
    }),
  };
}
