// Turns a step into a `remote.Command` of Pulumi's command plugin. The step's parameters are shell assignments on the Command's standard
// input, so Pulumi runs the step again whenever a parameter changes.
import { remote, type types } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { Role } from "../../config/facts/topology";
import { programOf } from "../programs/bundle";
import { standardInputStep, installedStep, stepInput } from "../programs/stepCommand";
import { runParameters } from "../steps/repeats";
import {
  steps,
  type CommandName,
  type Step,
  type StepWith,
  type TriggerName,
  type Values,
} from "../steps/steps";
import { assignments } from "../text/assignments";
import type { SshHost } from "./connectionFailure";
import type { StepOnHost } from "./connectionHook";
import { hooksOption, ledgerOf } from "./hooks";

/** A step's parameters as Pulumi Inputs, because some values come from other resources. */
export type StepInputs<S extends Step> = {
  readonly [K in keyof Values<S>]: pulumi.Input<Values<S>[K]>;
};

/** The resources that a step waits for. Entries that are `undefined` are left out, so an optional step needs no condition. */
export type Dependencies = readonly (pulumi.Resource | undefined)[];

/** The host on which a step runs, and how to reach it. */
export interface StepTarget {
  /** The SSH connection. Its private key is a secret. */
  readonly connection: pulumi.Input<types.input.remote.ConnectionArgs>;
  /** The host's name and login, which error messages also use. */
  readonly host: SshHost;
  /** The host's roles. There are two if a control plane node is also a load balancer. */
  readonly roles: readonly Role[];
  /** The user raises this number if a reinstalled machine has kept its machine-id. All steps then run again. */
  readonly generation: number;
  /** The machine's id at its provider. All steps run again when this id changes. */
  readonly machineId?: string | undefined;
  /** The resources that the machine consists of, if the program creates it. Pulumi deletes them after the host's steps. */
  readonly createdBy?: pulumi.Input<pulumi.Resource[]> | undefined;
  /**
   * Makes steps run again to undo what an unfinished run has left. Each affected host has a number here, such as `{ cp1: 2 }`. The number
   * is a parameter of the host's steps, so Pulumi repeats them when it changes (steps/repeats.ts).
   */
  readonly repeats?: Readonly<Record<string, number>> | undefined;
  /**
   * True for a host that is in maintenance or gone, and must not be contacted. Its existing Commands stay as the state has them. New
   * Commands are registered without running, and run in the first `pulumi up` that may contact the host again.
   */
  readonly isOutOfReach: boolean;
}

/** The Pulumi options of a step, and how its input and output are treated. */
export interface StepOptions {
  readonly parent: pulumi.Resource;
  /** The resources to wait for. Do not list a component, because Pulumi would wait for all its children. */
  readonly dependsOn: Dependencies;
  /** Whether the parameters have secrets. The state then encrypts the whole standard input. Default: false. */
  readonly secret?: boolean;
  /** Whether the step's standard output has no secrets. Other resources may then use it, and its warnings are shown. Default: false. */
  readonly publicOutput?: boolean;
  /** Pulumi shows what the step writes to standard error while it runs. Those lines must be short, and have no secrets. Default: false. */
  readonly showsProgress?: boolean;
  /** Further resource options. */
  readonly options?: pulumi.CustomResourceOptions;
}

/** Returns resource options that freeze a step while it is not due. Pulumi then ignores the step's new parameters, and does not run it. */
export function onlyIfDue(isDue: boolean): pulumi.CustomResourceOptions | undefined {
  return isDue ? undefined : { ignoreChanges: ["*"] };
}

/** Where a step runs: a `Host`, or `host.forCluster` for a step that concerns the whole cluster. */
export interface StepSite {
  /** The prefix of the Command's logical name, such as `cluster-w1`. */
  readonly resourceName: string;
  readonly target: StepTarget;
}

/** The arguments of one Command of a step. */
export interface StepArgs<S extends Step> extends StepOptions {
  /** The suffix of the Command's logical name, for a step with several Commands. Default: the first in `resources` of its definition. */
  readonly resource?: CommandName<S>;
  readonly parameters: StepInputs<S>;
  /** Values that no script reads. The step runs again when one of them changes. */
  readonly runsAgainFor?: Partial<Record<TriggerName<S>, pulumi.Input<string | undefined>>>;
}

/** Returns the logical name of a step's Command, such as `cluster-w1-join`. */
export function commandNameOf({ resourceName }: StepSite, step: Step, resource?: string): string {
  return `${resourceName}-${resource ?? steps[step].resources?.[0] ?? step}`;
}

/**
 * The steps that {@link runStep} can run, selected by their definitions in steps/steps.ts. Such a step's script is either installed on the
 * hosts of some `roles`, or is "short" and travels on standard input. Steps that a host starts by itself are excluded.
 * The remaining steps have their own functions in hostCommands.ts and preparation.ts.
 */
type OrdinaryStep = Exclude<
  StepWith<{ roles: unknown } | { program: "short" }>,
  StepWith<{ isStartedOnHost: true }>
>;

/** Registers a step's Command. Pulumi runs it once, and again whenever a parameter or the connection changes. */
export function runStep<S extends OrdinaryStep>(
  site: StepSite,
  step: S,
  { resource, parameters, runsAgainFor, ...options }: NoInfer<StepArgs<S>>,
): remote.Command {
  const { target } = site;
  const { roles } = steps[step];
  const { user } = target.host.login;
  const values = { ...parameters, ...runsAgainFor };
  // The script of a step with `roles` is installed on the hosts of these roles. Any other step sends its script after its parameters.
  const isInstalled = roles !== undefined;
  return command(commandNameOf(site, step, resource), step, target, options, {
    create: isInstalled ? installedStep(step, user) : standardInputStep(step, user),
    stdin: standardInput(step, target, values, { after: isInstalled ? "" : programOf(step) }),
  });
}

/**
 * Creates every `remote.Command` of the project, with the options that all share (docs/develop/design.md#steps-and-their-input).
 * `create` and `delete` are the command lines that run on the host when Pulumi creates or deletes the Command.
 */
export function command(
  name: string,
  step: Step | "host-key",
  target: StepTarget,
  { secret, publicOutput, showsProgress, options, ...placement }: StepOptions,
  { create, ...inputs }: { create?: string; delete?: string; stdin: pulumi.Output<string> },
): remote.Command {
  // A Command without `create` is registered, but runs nothing now. Examples are the teardown, and the steps of a host in maintenance.
  const connects = create !== undefined && !target.isOutOfReach;
  const hasDelete = inputs.delete !== undefined;
  // The Command `host-key` is not a step. It only reads the host's SSH key from a file.
  const runValues =
    step === "host-key" ? {} : runParameters(step, target.host.name, target.repeats);
  const stdin = pulumi.concat(assignments(runValues), inputs.stdin);
  const showsWarnings = connects && publicOutput === true;
  const outputOptions: pulumi.CustomResourceOptions = {
    ...(showsWarnings && hooksOption(placement.parent, (hooks) => hooks.warn())),
    // Standard error is always secret, and so is standard output without `publicOutput`. A Command with a `delete` needs no such option,
    // because Pulumi keeps no output of a deletion.
    ...(!hasDelete && {
      additionalSecretOutputs: publicOutput === true ? ["stderr"] : ["stdout", "stderr"],
    }),
  };
  const merged = [
    // `inOrder` precedes the hook that waits for SSH in `optionsOnHost`, so that a step whose host does not answer counts as begun and
    // failed.
    connects ? hooksOption(placement.parent, ({ ledger }) => ledger.inOrder()) : {},
    optionsOnHost(target, placement, { name, step, connects, hasDelete }),
    connects ? hooksOption(placement.parent, ({ status }) => status.of(name, step)) : {},
    outputOptions,
    options,
  ].reduce<pulumi.CustomResourceOptions>((all, next) => pulumi.mergeOptions(all, next), {});
  const registered = new remote.Command(
    name,
    {
      ...inputs,
      ...(connects && { create }),
      connection: target.connection,
      stdin: secret === true ? pulumi.secret(stdin) : stdin,
      // Logging is off by default, because Pulumi would show what a script prints, and a line of 64 KiB makes the plugin hang.
      logging: showsProgress === true ? remote.Logging.Stderr : remote.Logging.None,
      // The plugin would send the previous output as environment variables, which sshd refuses with a warning at every update.
      addPreviousOutputInEnv: false,
    },
    merged,
  );
  // Pulumi may leave a step out, as with `--target`. The ledger notices that by comparing `create` and `stdin` with the Command's outputs,
  // which repeat the inputs that it has last run with. That comparison is skipped for a Command that ignores new inputs.
  const ignoresChanges = merged.ignoreChanges?.some((input) => ["*", "stdin"].includes(input));
  ledgerOf(placement.parent).watch(
    name,
    registered,
    ignoresChanges ? undefined : { create, stdin },
  );
  return registered;
}

/** What a resource does on its host. */
interface ActionOnHost extends Pick<StepOnHost, "step"> {
  /** The resource's logical name. */
  readonly name: string;
  /** Whether the resource connects to its host when Pulumi creates or updates it. */
  readonly connects: boolean;
  /** Whether the resource runs something when Pulumi deletes it. */
  readonly hasDelete: boolean;
}

/** The options of every resource that acts on a host: its order, and how it treats a host that does not answer or must not be asked. */
export function optionsOnHost(
  { host, isOutOfReach, createdBy }: StepTarget,
  { parent, dependsOn }: Pick<StepOptions, "parent" | "dependsOn">,
  { name, step, connects, hasDelete }: ActionOnHost,
): pulumi.CustomResourceOptions {
  const options = {
    parent,
    dependsOn: dependsOn.filter((resource) => resource !== undefined),
    ...(isOutOfReach && {
      ignoreChanges: ["*"],
      ...hooksOption(parent, (hooks) => hooks.keep("maintenance")),
    }),
    ...(connects &&
      hooksOption(parent, (hooks) => hooks.connection.of(name, { host, step }, hasDelete))),
  };
  // Every resource must depend on the machine itself, because Pulumi orders deletions only by the dependencies among the deleted resources.
  return createdBy === undefined ? options : pulumi.mergeOptions(options, { dependsOn: createdBy });
}

/** Returns the assignments that identify the machine. No script reads them, but a new value makes all steps of the host run again. */
export function machineInput({ generation, machineId }: StepTarget): string {
  return assignments({ GENERATION: String(generation), MACHINE: machineId });
}

/** Builds a Command's standard input: `before`, then the machine's and the step's values as shell assignments, then `after`. */
export function standardInput(
  step: Step,
  target: StepTarget,
  values: object,
  { before = "", after = "" }: { before?: string; after?: pulumi.Input<string> } = {},
): pulumi.Output<string> {
  // Every step except `claim` has the parameter HOST_NAME, which is added here so that callers need not pass it.
  const allValues = step === "claim" ? values : { ...values, HOST_NAME: target.host.name };
  return pulumi
    .all([pulumi.output(allValues), after])
    .apply(([known, end]) => before + machineInput(target) + stepInput(step, known) + end);
}
