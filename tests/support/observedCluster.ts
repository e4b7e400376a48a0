import { picture } from "../../cli/commands/status/picture";
import type { HostFacts, NodeFacts, PodFacts } from "../../cli/shared/health/facts";
import { statusOf, type StatusInput, type Status } from "../../cli/shared/health/status";
import { Failure } from "../../config/common/failure";
import { forwardedPortsOf } from "../../config/facts/forwardedPorts";
import {
  etcdMembersOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
  nodesOf,
  volumesDirectoryOf,
} from "../../config/facts/topology";
import type { Spec, SpecInput } from "../../config/schema/spec";
import { specOf } from "./spec";

const now = new Date("2027-03-01T12:00:00Z");

/** A time for {@link HostFacts}: so many hours after now. */
export const inHours = (hours: number): number => now.getTime() / 1000 + hours * 3600;

/** A pod that has been working for an hour. */
export function podOf(app: string, node: string | null, more: Partial<PodFacts> = {}): PodFacts {
  const state = { ready: true, waitsFor: null, restarts: 0, runsFor: 3600, ranFor: null };
  return { name: `kube-system/${app}-${node ?? "x"}`, app, node, ...state, ...more };
}

/** A cluster whose hosts answer `kubeadm-ha status`. Everything works until a test changes what they answer. */
export class ObservedCluster {
  private readonly spec: Spec & { readonly name: string };
  private readonly answers = new Map<string, HostFacts | Failure>();
  private known: Partial<StatusInput> = {};

  /** @param file a stack file, or the settings that remain of one without its lost hosts. */
  constructor(file: SpecInput | { readonly spec: Spec }) {
    this.spec = { ...("spec" in file ? file.spec : specOf(file)), name: "prod" };
    const { spec } = this;
    const hasVirtualIp = managedLoadBalancerOf(spec)?.virtualIp !== undefined;
    const answer = (
      hosts: readonly { readonly name: string; readonly maintenance: boolean }[],
      facts: (isFirst: boolean) => HostFacts,
    ): void =>
      hosts
        .filter(({ maintenance }) => !maintenance)
        .forEach(({ name }, i) => this.change(name, facts(i === 0)));
    answer(loadBalancerHostsOf(spec), (isFirst) => ({
      loadBalancer: {
        ...{ answers: true, keepalived: hasVirtualIp, down: [] },
        virtualIp: hasVirtualIp && isFirst,
      },
      forwardedPorts: forwardedPortsOf(spec).flatMap(({ name, nodes }) =>
        nodes.map((node) => ({ name, node: node.name, up: !node.maintenance })),
      ),
    }));
    const names = nodesOf(spec).map(({ name }) => name);
    const leaders = ["kube-controller-manager", "kube-scheduler"];
    answer(spec.controlPlanes, () => ({
      apiServerReady: true,
      leases: leaders.map((name) => ({ name, age: 1, seconds: 15 })),
      pods: [
        ...names.flatMap((name) => [podOf("kube-proxy", name), podOf("kube-flannel-ds", name)]),
        ...[...new Set([names[0], names.at(-1)])].map((name) => podOf("kube-dns", name ?? null)),
        ...spec.controlPlanes.flatMap(({ name }) =>
          ["kube-apiserver", ...leaders].map((app) => podOf(app, name)),
        ),
        ...(volumesDirectoryOf(spec)
          ? [podOf("local-path-provisioner", "cp1", { app: null })]
          : []),
      ],
      waitingPods: [],
      unplacedPods: [],
      podsReached: {},
      kubeletStarts: {},
      kubelets: Object.fromEntries(names.map((name) => [name, 200])),
      nodes: nodesOf(spec).map(({ name }) => ({ name, version: "v1.37.2", ready: true })),
      certificatesExpire: inHours(301 * 24),
    }));
    answer(etcdMembersOf(spec), (isFirst) => ({
      etcd: {
        ...{ version: "3.7.3", role: isFirst ? "leader" : "follower", errors: [] },
        ...{ bytes: 84 * 2 ** 20, quotaBytes: 2 ** 31 },
      },
      newestBackup: inHours(-6),
      certificatesExpire: inHours(301 * 24),
    }));
  }

  /** Changes what a host answers. */
  change(name: string, facts: HostFacts): this {
    this.answers.set(name, { ...this.factsOf(name), ...facts });
    return this;
  }

  changeLoadBalancer(name: string, to: Partial<HostFacts["loadBalancer"]>): this {
    const { loadBalancer } = this.factsOf(name);
    return this.change(name, { loadBalancer: { ...loadBalancer, ...to } } as HostFacts);
  }

  changeEtcd(name: string, to: Partial<HostFacts["etcd"]>): this {
    return this.change(name, { etcd: { ...this.factsOf(name).etcd, ...to } } as HostFacts);
  }

  /** Changes what all control planes read from the API. */
  read(change: (facts: HostFacts) => HostFacts): this {
    for (const name of this.answers.keys()) {
      const facts = this.factsOf(name);
      if (facts.nodes !== undefined) this.change(name, change(facts));
    }
    return this;
  }

  /** Changes the pods of an application, or with `undefined` removes them. @param nodes default: all. */
  changePods(app: string, to: Partial<PodFacts> | undefined, ...nodes: readonly string[]): this {
    const isMeant = (pod: PodFacts): boolean =>
      pod.app === app && (nodes.length === 0 || nodes.includes(pod.node ?? ""));
    return this.read(({ pods = [] }) => ({
      pods: pods.flatMap((pod) =>
        !isMeant(pod) ? [pod] : to === undefined ? [] : [{ ...pod, ...to }],
      ),
    }));
  }

  /** Adds what is not known from the hosts. */
  knows(more: Partial<StatusInput>): this {
    this.known = { ...this.known, ...more };
    return this;
  }

  /** Lets hosts not answer by SSH. */
  silence(...names: readonly string[]): this {
    for (const name of names) {
      const problem = "cannot connect by SSH: no answer within 2 s";
      this.answers.set(name, new Failure(problem, { host: name, code: "silent" }));
    }
    return this;
  }

  /** Lets the login to a host fail. */
  fail(name: string, failure: Failure): this {
    this.answers.set(name, failure);
    return this;
  }

  /** Lets readings of a host reach their time limit. */
  slow(name: string, ...slow: readonly (keyof HostFacts)[]): this {
    return this.change(name, { ...Object.fromEntries(slow.map((key) => [key, undefined])), slow });
  }

  /** Changes what the API says of a Node. */
  changeNode(name: string, to: Partial<NodeFacts>): this {
    return this.read(({ nodes = [] }) => ({
      nodes: nodes.map((node) => (node.name === name ? { ...node, ...to } : node)),
    }));
  }

  /** Lets the API report that nodes are not Ready. */
  notReady(...names: readonly string[]): this {
    const changed = (node: NodeFacts): NodeFacts =>
      names.includes(node.name) ? { ...node, ready: false } : node;
    for (const name of this.answers.keys()) {
      const { nodes } = this.factsOf(name);
      if (nodes !== undefined) this.change(name, { nodes: nodes.map(changed) });
    }
    return this;
  }

  /** Lets the API not answer at its endpoint. */
  withoutApi(): this {
    for (const name of this.answers.keys()) {
      if (this.factsOf(name).nodes !== undefined) this.change(name, { nodes: undefined });
    }
    return this;
  }

  status(newerPatch?: string): Status {
    return statusOf({ spec: this.spec, answers: this.answers, newerPatch, now, ...this.known });
  }

  /** The picture without colors. */
  picture(newerPatch?: string): string {
    return picture(this.status(newerPatch), now, (_, text) => text);
  }

  /** `name: text` of each problem. */
  problems(): string[] {
    return this.status().problems.map(({ name, text }) => `${name}: ${text}`);
  }

  /** What a host answers. */
  factsOf(name: string): HostFacts {
    const answer = this.answers.get(name);
    return answer instanceof Failure ? {} : (answer ?? {});
  }
}
