// What a plan consists of. `kubeadm-ha plan --json` prints these types, so their fields must keep their meaning.
import type { HeldPool } from "../../config/facts/pools";

/** What can restart on a host. */
export type Service =
  | "kube-apiserver"
  | "kube-controller-manager"
  | "kube-scheduler"
  | "etcd"
  | "kubelet"
  | "containerd"
  | "load-balancer"
  | "kube-proxy"
  | "static-pod"
  | "pod-network";

/** A service on one host. */
export interface Restart {
  readonly host: string;
  readonly service: Service;
}

/** The kinds of actions, the most serious first. */
export const actionKinds = [
  "restore",
  "erase",
  "forget",
  "delete",
  "upgrade",
  "restart",
  "repeat",
  "create",
  "adopt",
  "change",
] as const;

/** One line of a plan. */
export interface Action {
  readonly kind: (typeof actionKinds)[number];
  /** Continues the sentence "This run will". */
  readonly text: string;
  readonly hosts: readonly string[];
  readonly restarts: readonly Restart[];
  /** What restarts only if the host finds that it must. */
  readonly mayRestart: readonly Restart[];
  /** Whether the Kubernetes API is unavailable for a while. */
  readonly apiAway: boolean;
}

/** A warning, or a reason why a run must not begin. */
export interface Objection {
  readonly problem: string;
  readonly fix: string;
}

/** What `pulumi up` will do to one cluster. */
export interface Plan {
  /** The cluster's name. */
  readonly cluster: string;
  /** The most serious first. */
  readonly actions: readonly Action[];
  /** The pools whose kubelets are older than the control planes after this run. Only there if there are any. */
  readonly behind?: readonly HeldPool[];
  readonly warnings: readonly Objection[];
  /** If there is any, no step runs. */
  readonly refusals: readonly Objection[];
}

/** If this environment variable names a file, the program appends each cluster's `WrittenPlan` to it, as a line of JSON. */
export const planFileVariable = "KUBEADM_HA_PLAN_FILE";

/** An action. Without `effects` it restarts nothing. */
export function action(
  kind: Action["kind"],
  text: string,
  hosts: readonly string[],
  effects: Partial<Pick<Action, "restarts" | "mayRestart" | "apiAway">> = {},
): Action {
  const { restarts = [], mayRestart = [], apiAway = false } = effects;
  const whole = apiAway ? `${text}; the API is away meanwhile` : text;
  return { kind, text: whole, hosts, restarts, mayRestart, apiAway };
}

/** Each of these services on each of these hosts. */
export function onHosts(hosts: readonly string[], services: readonly Service[]): Restart[] {
  return hosts.flatMap((host) => services.map((service) => ({ host, service })));
}
