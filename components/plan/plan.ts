// A plan says in words what `pulumi up` will do to a cluster, and what will restart. This file has its types, and builds its lines.
// `kubeadm-ha plan --json` prints these types, so their fields must keep their meaning.
//
// Each action also says whether a person should approve it. A CI pipeline (examples/pipelines/cluster.sh) then waits until somebody has
// approved this very plan of this commit. A CI system's own approval would not do, because it confirms whatever a job finds to do hours
// later. Also, GitHub only offers it for private repositories with Enterprise.
import type { Objection } from "../../config/common/failure";
import type { HeldPool } from "../../config/facts/pools";
import type { Service } from "../steps/definition";
import { parameterTableOf, writtenValues, type Step } from "../steps/steps";

/** The static pods of a control plane node, without etcd. */
export const controlPlaneServices: readonly Service[] = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
];

/** A service on one host, which an action restarts or may restart. */
export interface Restart {
  readonly host: string;
  readonly service: Service;
}

/** The kinds of actions, the most serious first. `forget` gives a dead host up, and `repeat` undoes what an unfinished run has left. */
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

/** The reasons for which a person should approve a run before a pipeline starts it (docs/reference/json.md#what-needs-an-approval). */
export const approvalReasons = ["erases", "restores", "interrupts"] as const;

/** One of {@link approvalReasons}. */
export type ApprovalReason = (typeof approvalReasons)[number];

/** One line of a plan. */
export interface Action {
  readonly kind: (typeof actionKinds)[number];
  /** The text continues the sentence "This run will". */
  readonly text: string;
  readonly hosts: readonly string[];
  readonly restarts: readonly Restart[];
  /** The services that restart only if the host finds that they must. */
  readonly mayRestart: readonly Restart[];
  /** Whether the Kubernetes API is unavailable for a while. */
  readonly apiAway: boolean;
  readonly needsApproval: readonly ApprovalReason[];
}

/** What `pulumi up` will do to one cluster. */
export interface Plan {
  /** The cluster's name. */
  readonly cluster: string;
  /** The lines of the plan, the most serious first. */
  readonly actions: readonly Action[];
  /** The reasons for an approval, from all actions. */
  readonly needsApproval: readonly ApprovalReason[];
  /** The pools of workers whose kubelets stay older than the control plane after this run. The field is missing if there are none. */
  readonly behind?: readonly HeldPool[];
  /** The data that the run loses, as far as the state knows. The field is missing if it knows of none. */
  readonly losses?: readonly string[];
  /** Each warning or refusal has a problem and its fix. */
  readonly warnings: readonly Objection[];
  /** If there is any refusal, no step runs. */
  readonly refusals: readonly Objection[];
}

/** If this environment variable names a file, the Pulumi program appends each cluster's plan to it as a line of JSON, for the commands. */
export const planFileVariable = "KUBEADM_HA_PLAN_FILE";

/** What an action does beyond what its kind says. */
export interface Effects extends Partial<Pick<Action, "restarts" | "mayRestart" | "apiAway">> {
  /** Whether the action deletes the user's objects. */
  readonly erases?: boolean;
  /** Whether the action ends pods or locks clients out, even if no service restarts. */
  readonly interrupts?: boolean;
}

/** Builds a line of a plan. Without `effects`, the action restarts nothing. */
export function action(
  kind: Action["kind"],
  text: string,
  hosts: readonly string[],
  effects: Effects = {},
): Action {
  const { restarts = [], mayRestart = [], apiAway = false, erases, interrupts } = effects;
  const fullText = apiAway ? `${text}; the API is away meanwhile` : text;
  const applies: Readonly<Record<ApprovalReason, boolean>> = {
    erases: erases === true || kind === "erase" || kind === "forget",
    restores: kind === "restore",
    interrupts: interrupts === true || apiAway || restarts.length + mayRestart.length > 0,
  };
  const needsApproval = approvalReasons.filter((reason) => applies[reason]);
  return { kind, text: fullText, hosts, restarts, mayRestart, apiAway, needsApproval };
}

/** Builds two fields of a plan: the actions with the most serious first, and all their reasons for an approval. */
export function withActions(actions: readonly Action[]): Pick<Plan, "actions" | "needsApproval"> {
  const rank = ({ kind }: Action): number => actionKinds.indexOf(kind);
  return {
    actions: actions.toSorted((a, b) => rank(a) - rank(b)),
    needsApproval: approvalReasons.filter((reason) =>
      actions.some(({ needsApproval }) => needsApproval.includes(reason)),
    ),
  };
}

/** Pairs each of these hosts with each of these services. */
export function onHosts(hosts: readonly string[], services: readonly Service[]): Restart[] {
  return hosts.flatMap((host) => services.map((service) => ({ host, service })));
}

/**
 * Returns why a step restarts or reloads a service: one reason for each changed parameter whose definition names that service.
 *
 * @param before the step's parameters in the last run. `after` has those of this run.
 */
export function reasonsFor(service: Service, step: Step, before: object, after: object): string[] {
  // Compared as the script gets them, an empty optional parameter equals a missing one.
  const was = writtenValues(step, before);
  const is = writtenValues(step, after);
  const reasons: string[] = [];
  for (const [name, { effect }] of Object.entries(parameterTableOf(step))) {
    // Only the effect of a parameter that restarts a service is an object.
    const concernsService = typeof effect === "object" && effect.service === service;
    if (concernsService && was[name] !== is[name]) reasons.push(effect.why);
  }
  return reasons;
}
