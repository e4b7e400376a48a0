import type { Spec } from "../../config/schema/spec";
import {
  etcdMembersOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
  nodesOf,
} from "../../config/facts/topology";
import { Failure } from "../failure";
import type { Answers, HostFacts } from "./facts";

/** Whether a part of the cluster works. `unknown`: its host (a worker: the API) does not answer. */
export type State = "up" | "down" | "unknown" | "maintenance";

/** A part of the cluster. */
export interface Part {
  readonly name: string;
  readonly state: State;
}

/** A load balancer that the product has installed. */
export interface LoadBalancerPart extends Part {
  readonly hasVirtualIp: boolean;
}

/** Whether a part works. */
export const isUp = ({ state }: Part): boolean => state === "up";

/** An etcd member. */
export interface EtcdPart extends Part {
  readonly leader: boolean;
  readonly version?: string | undefined;
  /** The size of its database; it refuses writes at its quota. */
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
  /** `up`: its API server is ready. */
  readonly apiServers: readonly Part[];
  /** None with an existing etcd. */
  readonly etcd: readonly EtcdPart[];
  /** Control planes and workers. `up`: Ready. */
  readonly nodes: readonly NodePart[];
}

/** Names in a text: at most ten, and how many more there are. */
export function namesOf(parts: readonly { readonly name: string }[]): string {
  const names = parts.map(({ name }) => name);
  const more = names.length > 10 ? ` and ${names.length - 10} more` : "";
  return `${names.slice(0, 10).join(", ")}${more}`;
}

/** What a host has answered; nothing if it has not. */
export function factsOf(answers: Answers, name: string): HostFacts {
  const answer = answers.get(name);
  return answer === undefined || answer instanceof Failure ? {} : answer;
}

/** Combines the stack file with what the hosts have answered. */
export function clusterOf(spec: Spec, answers: Answers): Cluster {
  const needsKeepalived = managedLoadBalancerOf(spec)?.virtualIp !== undefined;
  const nodes = [...answers.keys()].map((name) => factsOf(answers, name).nodes).find(Boolean);
  const state = (
    { name, maintenance }: { readonly name: string; readonly maintenance: boolean },
    isUp: boolean | undefined,
    isKnown = !(answers.get(name) instanceof Failure),
  ): State => {
    if (maintenance) return "maintenance";
    if (!isKnown) return "unknown";
    return isUp ? "up" : "down";
  };
  return {
    loadBalancers: loadBalancerHostsOf(spec).map((host) => {
      const { loadBalancer: seen } = factsOf(answers, host.name);
      const isUp = seen?.answers && (seen.keepalived || !needsKeepalived);
      return { name: host.name, state: state(host, isUp), hasVirtualIp: seen?.virtualIp === true };
    }),
    apiAnswers: nodes !== undefined,
    apiServers: spec.controlPlanes.map((host) => ({
      name: host.name,
      state: state(host, factsOf(answers, host.name).apiServerReady),
    })),
    etcd: etcdMembersOf(spec).map((host) => {
      const { etcd: seen } = factsOf(answers, host.name);
      return {
        name: host.name,
        state: state(host, seen?.role === "leader" || seen?.role === "follower"),
        leader: seen?.role === "leader",
        version: seen?.version,
        bytes: seen?.bytes,
        quotaBytes: seen?.quotaBytes ?? undefined,
      };
    }),
    nodes: nodesOf(spec).map((host) => {
      const node = nodes?.find(({ name }) => name === host.name);
      return {
        name: host.name,
        state: state(host, node?.ready, nodes !== undefined),
        version: node?.version.replace(/^v/, ""),
      };
    }),
  };
}
