import type { Sandbox } from "./sandbox";

/**
 * `starting` has only just become unready, and `broken` long ago. `stuck` has been Terminating for years. Three states have only just become
 * Ready: `new` without a restart, `crashed` after its first crash, and `flapping` after its third.
 */
export type PodState =
  | ("ready" | "new" | "crashed" | "flapping")
  | ("starting" | "broken" | "ending" | "stuck" | "unschedulable" | "gone");

/** The API versions of the kinds that own pods. A `Pod` has no owner, and a `Node` owns static pods. */
const versions = {
  ...{ Deployment: "apps/v1", StatefulSet: "apps/v1", DaemonSet: "apps/v1", Job: "batch/v1" },
  ...{ Cluster: "postgresql.cnpg.io/v1", Node: "v1", Pod: "v1" },
};

/** What all pods of an application have in common. */
export interface Template {
  /** Default: `Deployment`. */
  readonly kind?: keyof typeof versions;
  /** Further fields of the owner's spec. */
  readonly owner?: object;
  /** Further fields of the pods' spec. */
  readonly spec?: object;
  /** Further fields of their container. */
  readonly container?: object;
  /** Each pod has the claim `data-POD`, whose volume only the pod's node has. */
  readonly localVolumes?: boolean;
}

/** The template of pods with a readiness probe. */
export const probed: Template = { container: { readinessProbe: { tcpSocket: { port: 80 } } } };

/** What kubectl says if a budget allows no eviction. */
export const budgetRefusal =
  "Error from server (TooManyRequests): Cannot evict pod as it would violate the pod's disruption budget.";

/** When the pods were created and started, unless they replace an evicted one. */
export const longAgo = "2020-01-01T00:00:00Z";

/** The time so many seconds ago, as the API writes it. */
export const ago = (seconds: number): string =>
  new Date(Date.now() - seconds * 1000).toISOString().replace(/\.\d+/, "");

function containerStatus(state: PodState, created: string): object {
  const restartCount = { crashed: 1, flapping: 3 }[state as string];
  if (restartCount === undefined)
    return { state: { running: { startedAt: created === longAgo ? longAgo : ago(60) } } };
  const terminated = { reason: "Error", startedAt: ago(50), finishedAt: ago(10) };
  return { restartCount, state: { running: { startedAt: ago(0) } }, lastState: { terminated } };
}

/** A term of a node affinity, or a label selector, with one expression. */
export const term = (key: string, operator: string, ...values: string[]): object => ({
  matchExpressions: [{ key, operator, ...(values.length > 0 && { values }) }],
});

/**
 * The applications of a {@link FakeCluster}, all in the namespace `shop` (stubs/kubectlTurns.sh). The pods of `web` are `web-0`, `web-1`
 * and so on. There is no controller and no scheduler: a test says what follows an eviction.
 */
export class Applications {
  private readonly templates = new Map<string, Template>();

  constructor(private readonly machine: Sandbox) {}

  /** Adds an application with a Ready pod on each of these nodes. */
  add(name: string, nodes: readonly string[], template: Template = {}): void {
    this.templates.set(name, template);
    this.scale(name, nodes.length);
    nodes.forEach((node, i) => {
      this.setPod(`${name}-${i}`, node, "ready");
      if (template.localVolumes) this.addVolume(`data-${name}-${i}`, node);
    });
  }

  /** Sets how many pods the owner wants. */
  scale(name: string, count: number): void {
    const spec = this.templates.get(name)?.kind === "Cluster" ? "instances" : "replicas";
    const more = this.templates.get(name)?.owner;
    const owner = { metadata: { namespace: "shop", name }, spec: { [spec]: count, ...more } };
    this.machine.write(this.ownerFile(name), JSON.stringify(owner));
  }

  /** Deletes only the owner. */
  deleteOwner(name: string): void {
    this.machine.delete(this.ownerFile(name));
  }

  /** Gives a pod these states, one for each time that the pods are listed. The last one stays. */
  setPod(name: string, node: string, ...states: readonly PodState[]): void {
    this.machine.write(`/cluster/pods/${name}`, this.lines(name, node, states, longAgo));
  }

  /** Lets a new pod with these states follow the eviction of another one, whose name it may have. */
  afterEviction(evicted: string, name: string, node: string, ...states: readonly PodState[]): void {
    const lines = this.lines(name, node, states, ago(0));
    this.machine.write(`/cluster/successors/${evicted}`, `${name}\n${lines}`);
  }

  /** Lets the API refuse the eviction of a pod so many times, or always. */
  refuseEviction(pod: string, error = budgetRefusal, times?: number): void {
    this.machine.write(`/cluster/refused/${pod}`, error);
    if (times !== undefined) this.machine.write(`/cluster/refused/${pod}.times`, String(times));
  }

  /** Adds a PodDisruptionBudget. */
  addBudget(name: string, selector: object, disruptionsAllowed = 0): void {
    const metadata = { namespace: "shop", name };
    const budget = { metadata, spec: { selector }, status: { disruptionsAllowed } };
    this.machine.write(`/cluster/budgets/${name}`, JSON.stringify(budget));
  }

  /** Adds a budget for all pods of an application, with the status that its controller would write. */
  addMinAvailable(
    app: string,
    desiredHealthy: number,
    [currentHealthy, expectedPods]: readonly [ready: number, all: number],
    more: { readonly metadata?: object; readonly spec?: object } = {},
  ): void {
    const disruptionsAllowed = Math.max(currentHealthy - desiredHealthy, 0);
    const budget = {
      metadata: { namespace: "shop", name: app, ...more.metadata },
      spec: { selector: { matchLabels: { app } }, ...more.spec },
      status: { disruptionsAllowed, desiredHealthy, currentHealthy, expectedPods },
    };
    this.machine.write(`/cluster/budgets/${app}`, JSON.stringify(budget));
  }

  /** Binds the volume `pv-CLAIM`, which only this node has, or the nodes that match a term. */
  addVolume(claim: string, on: string | object, phase = "Bound"): void {
    const only = typeof on === "string" ? term("kubernetes.io/hostname", "In", on) : on;
    const spec = {
      claimRef: { namespace: "shop", name: claim },
      nodeAffinity: { required: { nodeSelectorTerms: [only] } },
    };
    const volume = { metadata: { name: `pv-${claim}` }, spec, status: { phase } };
    this.machine.write(`/cluster/volumes/${claim}`, JSON.stringify(volume));
  }

  /** The pods that were evicted, in this order. */
  evicted(): string[] {
    return this.evictions().map(([pod = ""]) => pod);
  }

  /** For each eviction its pod, and then the pods that were still Ready. */
  evictions(): string[][] {
    const lines = (this.machine.read("/cluster/evictions") ?? "").split("\n");
    return lines.filter(Boolean).map((line) => line.split(" "));
  }

  private ownerFile(name: string): string {
    const { kind = "Deployment" } = this.templates.get(name) ?? {};
    const type = [kind, ...versions[kind].split("/").slice(0, -1)].join(".");
    return `/cluster/owners/${type}/${name}`;
  }

  /** The first state is there twice, because the stub goes on before it answers. */
  private lines(name: string, node: string, states: readonly PodState[], created: string): string {
    return [...states.slice(0, 1), ...states]
      .map((state) => (state === "gone" ? state : this.pod(name, node, state, created)))
      .map((line) => `${line}\n`)
      .join("");
  }

  private pod(name: string, node: string, state: PodState, created: string): string {
    const app = name.replace(/-\d+$/, "");
    const { kind = "Deployment", spec, container, localVolumes } = this.templates.get(app) ?? {};
    const owner =
      kind === "Deployment" ? { kind: "ReplicaSet", name: `${app}-5d8f` } : { kind, name: app };
    const isJustReady = ["new", "crashed", "flapping"].includes(state);
    const ready = {
      type: "Ready",
      status: isJustReady || state === "ready" || state === "ending" ? "True" : "False",
      lastTransitionTime: isJustReady || state === "starting" ? ago(0) : longAgo,
    };
    const unscheduled = { type: "PodScheduled", status: "False", reason: "Unschedulable" };
    return JSON.stringify({
      metadata: {
        ...{ namespace: "shop", name, creationTimestamp: created },
        uid: `${created === longAgo ? "old" : "new"}-${name}`,
        labels: { app, ...(kind === "Deployment" && { "pod-template-hash": "5d8f" }) },
        ownerReferences:
          kind === "Pod" ? [] : [{ ...owner, apiVersion: versions[kind], controller: true }],
        ...(state === "ending" && { deletionTimestamp: ago(0) }),
        ...(state === "stuck" && { deletionTimestamp: longAgo }),
      },
      spec: {
        ...(state !== "unschedulable" && { nodeName: node }),
        restartPolicy: kind === "Job" ? "Never" : "Always",
        terminationGracePeriodSeconds: 30,
        containers: [{ name: "main", ...container }],
        volumes: [
          { projected: { sources: [{ serviceAccountToken: {} }] } },
          ...(localVolumes ? [{ persistentVolumeClaim: { claimName: `data-${name}` } }] : []),
        ],
        ...spec,
      },
      status:
        state === "unschedulable"
          ? { phase: "Pending", conditions: [unscheduled] }
          : {
              phase: "Running",
              conditions: [ready],
              containerStatuses: [containerStatus(state, created)],
            },
    });
  }
}
