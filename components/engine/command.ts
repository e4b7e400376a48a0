import { remote, type types } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { Role } from "../../config/facts/topology";
import { programOf } from "../programs/bundle";
import { broughtStep, installedStep, stepInput } from "../programs/stepCommand";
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
import type { DialledHost } from "./connectionFailure";
import type { Dialling } from "./connectionHook";
import { hooked, ledgerOf } from "./hooks";

/** A step's parameters as Pulumi knows them: some only when other resources are there. */
export type StepInputs<S extends Step> = {
  readonly [K in keyof Values<S>]: pulumi.Input<Values<S>[K]>;
};

/** The Commands or other resources that something waits for. What is `undefined` is left out. */
export type After = readonly (pulumi.Resource | undefined)[];

/** Where and for whom a step runs. */
export interface StepTarget {
  /** The connection, with its private key secret. */
  readonly connection: pulumi.Input<types.input.remote.ConnectionArgs>;
  /** Its name and login, also for messages. */
  readonly host: DialledHost;
  /** A control plane may be a load balancer, too. */
  readonly roles: readonly Role[];
  /** Raised by the user when the machine was reinstalled and has its old machine-id: then all steps run again. */
  readonly generation: number;
  /** The machine's name at its provider: all steps run again when it changes. */
  readonly machineId?: string | undefined;
  /** The resources that the machine consists of, if the program creates it. Pulumi deletes them after the host's steps. */
  readonly createdBy?: pulumi.Input<pulumi.Resource[]> | undefined;
  /** See `RunRecord.repeats`. */
  readonly repeats?: Readonly<Record<string, number>> | undefined;
  /**
   * Nothing may contact the host now: what the state has of it stays as it is, and what is new is registered without being
   * run. It runs with the first `pulumi up` that may contact the host again.
   */
  readonly isOutOfReach: boolean;
}

/** Order, parent and lifetime of a step. */
export interface StepOptions {
  readonly parent: pulumi.Resource;
  /** Leaf resources only: a component here would serialise everything below it. */
  readonly dependsOn: After;
  /** The parameters hold keys: standard input is encrypted in the state as a whole. Default: false. */
  readonly secret?: boolean;
  /**
   * What the step prints is not secret and may be an input of other resources; warnings in it are shown. Default: false.
   */
  readonly publicOutput?: boolean;
  /** Pulumi shows what the step writes to standard error while it runs. Those lines must be short, and have no secrets. Default: false. */
  readonly showsProgress?: boolean;
  /** Further resource options. */
  readonly options?: pulumi.CustomResourceOptions;
}

/** The options of a step that only runs when it is due. Otherwise it stays as the state has it, so that the next run has no changes. */
export function onlyIfDue(isDue: boolean): pulumi.CustomResourceOptions | undefined {
  return isDue ? undefined : { ignoreChanges: ["*"] };
}

/** Where a step runs: a `Host`, or its `forCluster`. */
export interface StepSite {
  /** What the logical name of the step's Command begins with. */
  readonly resourceName: string;
  readonly target: StepTarget;
}

/** What one Command of a step gets. */
export interface StepArgs<S extends Step> extends StepOptions {
  /** What the Command's logical name ends with. Default: the first of `StepDefinition.resources`. */
  readonly resource?: CommandName<S>;
  readonly parameters: StepInputs<S>;
  /** See `StepDefinition.runsAgainFor`. */
  readonly runsAgainFor?: Partial<Record<TriggerName<S>, pulumi.Input<string | undefined>>>;
}

/** The logical name of a step's Command. */
export function nameOf({ resourceName }: StepSite, step: Step, resource?: string): string {
  return `${resourceName}-${resource ?? steps[step].resources?.[0] ?? step}`;
}

/** The steps that {@link runStep} can run. The others have their own functions in hostCommands.ts and preparation.ts. */
type OrdinaryStep = Exclude<
  StepWith<{ roles: unknown } | { program: "short" }>,
  StepWith<{ isStartedOnHost: true }>
>;

/** Runs a step whenever one of its parameters or the connection changes. */
export function runStep<S extends OrdinaryStep>(
  site: StepSite,
  step: S,
  { resource, parameters, runsAgainFor, ...options }: NoInfer<StepArgs<S>>,
): remote.Command {
  const { target } = site;
  const { roles } = steps[step];
  const { user } = target.host.login;
  const values = { ...parameters, ...runsAgainFor };
  return command(nameOf(site, step, resource), step, target, options, {
    create: roles ? installedStep(step, user) : broughtStep(step, user),
    stdin: standardInput(step, target, values, { after: roles ? "" : programOf(step) }),
  });
}

/** The only place that makes a remote Command: what holds for all of them stands here (docs/develop/design.md#steps-and-their-input). */
export function command(
  name: string,
  step: Step | "host-key",
  target: StepTarget,
  { secret, publicOutput, showsProgress, options, ...order }: StepOptions,
  { create, ...args }: { create?: string; delete?: string; stdin: pulumi.Output<string> },
): remote.Command {
  const dials = create !== undefined && !target.isOutOfReach;
  const hasDelete = args.delete !== undefined;
  const runValues =
    step === "host-key" ? {} : runParameters(step, target.host.name, target.repeats);
  const stdin = pulumi.concat(assignments(runValues), args.stdin);
  const warns = dials && publicOutput === true;
  const outputOptions: pulumi.CustomResourceOptions = {
    ...(warns && hooked(order.parent, (hooks) => hooks.warn())),
    // Error output is never needed, and output only of the steps that say so. Pulumi keeps no output of a deletion.
    ...(!hasDelete && {
      additionalSecretOutputs: publicOutput === true ? ["stderr"] : ["stdout", "stderr"],
    }),
  };
  const merged = [
    // The ledger's hook is first, so that it also knows of a step whose host does not answer.
    dials ? hooked(order.parent, ({ ledger }) => ledger.inOrder()) : {},
    optionsOnHost(target, order, { name, step, dials, hasDelete }),
    outputOptions,
    options,
  ].reduce<pulumi.CustomResourceOptions>((all, next) => pulumi.mergeOptions(all, next), {});
  const registered = new remote.Command(
    name,
    {
      ...args,
      ...(dials && { create }),
      connection: target.connection,
      stdin: secret === true ? pulumi.secret(stdin) : stdin,
      // Live status lines would show what a script prints, and a long line makes the plugin hang.
      logging: showsProgress === true ? remote.Logging.Stderr : remote.Logging.None,
      // The plugin would send it as environment variables, which sshd refuses with a warning at every update.
      addPreviousOutputInEnv: false,
    },
    merged,
  );
  const ignoresChanges = merged.ignoreChanges?.some((input) => ["*", "stdin"].includes(input));
  ledgerOf(order.parent).watch(name, registered, ignoresChanges ? undefined : { create, stdin });
  return registered;
}

/** What a resource does on its host. */
interface ActionOnHost extends Pick<Dialling, "step"> {
  /** The resource's logical name. */
  readonly name: string;
  readonly dials: boolean;
  readonly hasDelete: boolean;
}

/** The options of every resource that acts on a host: its order, and how it treats a host that does not answer or must not be asked. */
export function optionsOnHost(
  { host, isOutOfReach, createdBy }: StepTarget,
  { parent, dependsOn }: Pick<StepOptions, "parent" | "dependsOn">,
  { name, step, dials, hasDelete }: ActionOnHost,
): pulumi.CustomResourceOptions {
  const options = {
    parent,
    dependsOn: dependsOn.filter((resource) => resource !== undefined),
    ...(isOutOfReach && {
      ignoreChanges: ["*"],
      ...hooked(parent, (hooks) => hooks.keep("maintenance")),
    }),
    ...(dials && hooked(parent, (hooks) => hooks.connection.of(name, { host, step }, hasDelete))),
  };
  // Each resource needs its own edge: Pulumi orders deletions only by those between the resources that it deletes.
  return createdBy === undefined ? options : pulumi.mergeOptions(options, { dependsOn: createdBy });
}

/** The assignments that make all steps of a host run again for another machine. No script reads them. */
export function machineInput({ generation, machineId }: StepTarget): string {
  return assignments({ GENERATION: String(generation), MACHINE: machineId });
}

/** A step's values as shell assignments, with the text before and after them. */
export function standardInput(
  step: Step,
  target: StepTarget,
  values: object,
  { before = "", after = "" }: { before?: string; after?: pulumi.Input<string> } = {},
): pulumi.Output<string> {
  const allValues = step === "claim" ? values : { ...values, HOST_NAME: target.host.name };
  return pulumi
    .all([pulumi.output(allValues), after])
    .apply(([known, end]) => before + machineInput(target) + stepInput(step, known) + end);
}
