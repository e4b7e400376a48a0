// A step is a script that Pulumi or the CLI runs on a host over SSH. This file says what the definition of a step consists of. The other
// files of this directory have the definitions, by subject. In a run, each use of a step on a host is a Command: a resource of Pulumi's
// Command plugin, which gets the parameters on its standard input, and runs again when that input changes.
import type { Role } from "../../config/facts/topology";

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

/**
 * What happens on a host of a running cluster when a parameter changes. tests/components/plan/changedSteps.test.ts checks that the plan
 * reports the same.
 *
 * - `harmless`: nothing restarts, or the value only changes together with something else that the plan reports, such as a new machine.
 * - `read`: the effect depends on the value. The code in components/plan/ reads the value, and reports what its change does.
 * - a service: any change restarts or reloads that service. The plan prints `why` as the reason.
 */
export type Effect<S extends Service = Service> =
  "harmless" | "read" | { readonly service: S; readonly why: string };

/** A variable of a step's script. */
export interface Parameter<Value extends string = string, IsOptional extends boolean = boolean> {
  readonly isOptional: IsOptional;
  /** Whether an empty value is left out of the step's input. An `undefined` value is always left out. */
  readonly omitsEmpty?: true;
  readonly effect?: Effect;
  /** This field is never set. It only tells the compiler which values the parameter takes. */
  readonly value?: Value;
}

/** A parameter that a step always gets, also if it is empty. Adding such a parameter runs the step again on existing clusters. */
export function required<Value extends string = string>(): Parameter<NoInfer<Value>, false> {
  return { isOptional: false };
}

/** A parameter that is left out if it is `undefined` or empty. Adding such a parameter runs nothing until it gets a value. */
export function optional<Value extends string = string>(): Parameter<NoInfer<Value>, true> {
  return { isOptional: true, omitsEmpty: true };
}

/**
 * A parameter that is only left out if it is `undefined`. Use it only where a released version has written empty values: leaving those out
 * would change the step's input, and run the step again.
 */
export function ifGiven(): Parameter<string, true> {
  return { isOptional: true };
}

/** Says that the change of this parameter is `harmless`: see {@link Effect}. */
export const harmless = <P extends Parameter>(parameter: P): P & { effect: "harmless" } => ({
  ...parameter,
  effect: "harmless",
});

/** The same parameters for a step in which all of them are `harmless`. */
export function allHarmless<Table extends ParameterTable>(
  table: Table,
): { [Name in keyof Table]: Omit<Table[Name], "effect"> & { effect: "harmless" } } {
  const entries = Object.entries(table).map(([name, parameter]) => [name, harmless(parameter)]);
  return Object.fromEntries(entries) as ReturnType<typeof allHarmless<Table>>;
}

/** Says that the code in components/plan/ reads this parameter, and reports what its change does. */
export const readByPlan = <P extends Parameter>(parameter: P): P & { effect: "read" } => ({
  ...parameter,
  effect: "read",
});

/** Says that any change of this parameter restarts or reloads a service. The plan prints `why`. */
export const restarts = <S extends Service, P extends Parameter>(
  service: S,
  why: string,
  parameter: P,
): P & { effect: Effect<S> } => ({ ...parameter, effect: { service, why } });

/** Parameters by name, in the order of the step's standard input. Pulumi's state keeps that input, so another order runs the step again. */
export type ParameterTable = Readonly<Record<string, Parameter>>;

/** The parameters of a step that can restart these services. A new parameter does not compile until it states its effect. */
export type WithEffects<S extends Service = never> = Readonly<
  Record<string, Parameter & { readonly effect: Effect<S> }>
>;

/** The definition of a step. Its script is `components/scripts/steps/<subject>/<step>.sh`, and decides itself which lock it takes. */
export interface StepDefinition {
  /** The roles of the hosts on which `prepare` installs the script. Default: none, for a step that is sent with its {@link program}. */
  readonly roles?: readonly Role[];
  /**
   * Lets the step's script be sent on standard input, with the scripts that it uses. That "program" does not depend on what the host has
   * installed. If the step also has {@link roles}, a run prefers the installed script. The value is the kind of the program:
   *
   * - `command`: the usual kind, which a command sends.
   * - `inspection`: it only reads, goes on after an error, and also works on a host that is not ours.
   * - `conversion`: it changes a node of another installer.
   * - `short`: it has no comments and no unused code, because Pulumi's state keeps it.
   * - `lock`: it runs every few seconds, so it writes nothing to the journal.
   * - `stream`: data may follow it on standard input, so its time limit is a week.
   */
  readonly program?: "command" | "inspection" | "conversion" | "short" | "lock" | "stream";
  /** systemd or another program on the host starts the installed script. So the sudo rule for the SSH user need not allow this step. */
  readonly isStartedOnHost?: true;
  /** The step may take an hour instead of 15 minutes: it downloads, drains, handles a database, or waits for the user's objects. */
  readonly isLong?: true;
  /** The step begins to disturb a host. Before a CLI command runs the step, it confirms that it still holds the cluster's lock. */
  readonly disturbs?: true;
  /**
   * The endings of the names of the step's Commands, such as `update` in `cluster-cp1-update`, with the usual ending first. Default: the
   * step's name.
   */
  readonly resources?: readonly string[];
  /** The endings in {@link resources} whose Commands can restart a kubelet, and so run in a turn: between `begin-turn` and `end-turn`. */
  readonly turns?: readonly string[];
  /**
   * The step puts files on its host, and records them in a baseline (`scripts/lib/baseline.sh`). If they change, `kubeadm-ha drift` advises
   * repeating the step, under the first name in {@link resources}. This flag implies `isRepeatedWith: "its host"`.
   */
  readonly hasBaseline?: true;
  /**
   * A failed run may leave a host, the cluster or the add-ons half changed, and a later run then repeats the steps of that part
   * (components/plan/unfinished.ts). This field says to which part the step belongs.
   */
  readonly isRepeatedWith?: "its host" | "the cluster" | "the add-ons";
  /** The variables that the script reads. Every step also gets `HOST_NAME`, which comes first unless this table lists it elsewhere. */
  readonly parameters: ParameterTable;
  /**
   * Values that no script reads. When one of them changes, the step runs again, and `pulumi preview --diff` shows why. A Command need not
   * give all of them.
   */
  readonly runsAgainFor?: ParameterTable;
}

/** Returns the definitions unchanged. The call lets the compiler check them, and keep their exact types. */
export function defineSteps<const Steps extends Readonly<Record<string, StepDefinition>>>(
  steps: Steps,
): Steps {
  return steps;
}

/** The value of an optional parameter that is either `yes` or left out. */
export function yesIf(condition: boolean): "yes" | undefined {
  return condition ? "yes" : undefined;
}
