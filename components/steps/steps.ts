// Collects the definitions of all steps, and derives types from them. With these types, the compiler checks that a caller passes a step
// exactly its parameters.
import { backupSteps } from "./backup";
import { clusterSteps } from "./cluster";
import { controlPlaneSteps } from "./controlPlane";
import { conversionSteps } from "./conversion";
import { harmless, required, type ParameterTable, type StepDefinition } from "./definition";
import { endpointSteps } from "./endpoint";
import { etcdSteps } from "./etcd";
import { hostSteps } from "./host";
import { inspectionSteps } from "./inspection";
import { loadBalancerSteps } from "./loadBalancer";
import { nodeSteps } from "./node";
import { operationSteps } from "./operation";
import { repairSteps } from "./repair";
import { rosterSteps } from "./roster";
import { turnSteps } from "./turn";
import { volumeSteps } from "./volume";

const definitions = {
  ...hostSteps,
  ...loadBalancerSteps,
  ...endpointSteps,
  ...etcdSteps,
  ...nodeSteps,
  ...controlPlaneSteps,
  ...clusterSteps,
  ...rosterSteps,
  ...turnSteps,
  ...backupSteps,
  ...operationSteps,
  ...volumeSteps,
  ...repairSteps,
  ...conversionSteps,
  ...inspectionSteps,
};
/** The exact type of each definition, from which the types below are derived. The type of `steps` has lost these details. */
type Definitions = typeof definitions;

/** The name of a step, which is also the name of its script. */
export type Step = keyof Definitions;

/** The definition of each step. */
export const steps: Readonly<Record<Step, StepDefinition>> = definitions;

/** The names of all steps. */
export const stepNames = Object.keys(steps) as readonly Step[];

/**
 * The names of the steps whose definitions have these properties, such as `{ program: "inspection" }`. The mapped type has each step's name
 * or `never`, and `[Step]` unites these values.
 */
export type StepWith<Properties> = {
  [S in Step]: Definitions[S] extends Properties ? S : never;
}[Step];

/** Steps that prepare a host for its role. */
export type PrepareStep = StepWith<{ resources: readonly ["prepare"] }>;

/** Steps that install keys and certificates. */
export type CertificatesStep = StepWith<{ resources: readonly ["certificates"] }>;

/** Steps that only read. */
export type InspectionStep = StepWith<{ program: "inspection" }>;

/** Steps of `kubeadm-ha convert`. */
export type ConversionStep = StepWith<{ program: "conversion" }>;

/** The endings of the Commands that can restart a kubelet, such as `update` in `cp1-update`. A definition lists them in `turns`. */
export type DisturbingStep = Definitions[StepWith<{ turns: unknown }>]["turns"][number];

/**
 * Turns a table of parameters into the type of their values: `{ A: required(), B: optional<"yes">() }` gives `{ A: string; B?: "yes" }`.
 */
export type ValuesOf<Table extends ParameterTable> = {
  // The first half has the required parameters, and the second half the optional ones. A key that is mapped to `never` is left out.
  -readonly [K in keyof Table as Table[K]["isOptional"] extends true ? never : K]: NonNullable<
    Table[K]["value"]
  >;
} & {
  -readonly [
    K in keyof Table as Table[K]["isOptional"] extends true ? K : never
  ]?: Table[K]["value"];
};

/** The values that a step gets, besides the host's name. */
export type Values<S extends Step> = Omit<ValuesOf<Definitions[S]["parameters"]>, "HOST_NAME">;

/** The values that each step's script reads. */
export type StepParameters = { [S in Step]: Values<S> & { HOST_NAME: string } };

/**
 * The values of a step, for a function that builds them both for the run and for the plan. `Late` names the parameters that a run only
 * knows later, such as a certificate. They have the type `T`, which is a Pulumi Output in a run, and a string in the plan.
 */
export type BuiltParameters<S extends Step, T = string, Late extends string = never> = {
  readonly [K in keyof Values<S>]: K extends Late ? T : Values<S>[K];
};

/** The names in a step's `runsAgainFor`. */
export type TriggerName<S extends Step> = Definitions[S] extends { runsAgainFor: infer Table }
  ? keyof Table
  : never;

/**
 * The names of all values that a step's Command can have. No definition lists the last four. `GENERATION` and `MACHINE` identify the host's
 * machine, `BASELINE` makes the step record a baseline, and `REPEATED` makes it run again after an unfinished run (repeats.ts).
 *
 * `S extends Step` is always true. It makes TypeScript apply the type to each step of a union separately.
 */
export type ParameterName<S extends Step> = S extends Step
  ? keyof StepParameters[S] | TriggerName<S> | "GENERATION" | "MACHINE" | "BASELINE" | "REPEATED"
  : never;

/** The endings of a step's resource names: its `resources`, or else the step's name. */
type SuffixOf<S extends Step> = Definitions[S] extends { resources: readonly string[] }
  ? Definitions[S]["resources"][number]
  : S;

/**
 * The names that a step's Commands can have, such as `check-members` for the cluster, or `cp1-update` for a host. The steps `begin-turn`
 * and `end-turn` are an exception: their Commands have names such as `begin-update-cp1`.
 */
export type CommandName<S extends Step = Step> =
  S extends `${infer Point extends "begin" | "end"}-turn`
    ? `${Point}-${string}`
    : SuffixOf<S> | `${string}-${SuffixOf<S>}`;

/** The steps that a Command with this name can run. */
export type StepNamed<Name> = { [S in Step]: Name extends CommandName<S> ? S : never }[Step];

/** Returns a step's `parameters` and `runsAgainFor` as one table, in the order in which the script gets them on its standard input. */
export function parameterTableOf(step: Step): ParameterTable {
  const { parameters, runsAgainFor } = steps[step];
  // `HOST_NAME` comes first, unless the step's own table gives it another place.
  const hostName: ParameterTable =
    "HOST_NAME" in parameters ? {} : { HOST_NAME: harmless(required()) };
  return { ...hostName, ...parameters, ...runsAgainFor };
}

/** Returns the values as a step gets them, in the order of its definition. Undefined values, and empty `optional()` ones, are left out. */
export function writtenValues(step: Step, values: object): Record<string, string> {
  const given = values as Readonly<Record<string, string | undefined>>;
  const written: Record<string, string> = {};
  for (const [name, { omitsEmpty }] of Object.entries(parameterTableOf(step))) {
    const value = given[name];
    if (value === undefined || (value === "" && omitsEmpty)) continue;
    written[name] = value;
  }
  return written;
}
