// Collects the definitions of all steps (scripts that run on hosts), and derives types from them. With these types, the compiler checks
// that a caller passes a step exactly its parameters. A Command is the Pulumi resource that runs one step on one host.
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
  ...turnSteps,
  ...backupSteps,
  ...operationSteps,
  ...volumeSteps,
  ...repairSteps,
  ...conversionSteps,
  ...inspectionSteps,
};
type Definitions = typeof definitions;

/** The name of a step, which is also the name of its script. */
export type Step = keyof Definitions;

/** The definition of each step. */
export const steps: Readonly<Record<Step, StepDefinition>> = definitions;

/** The names of all steps. */
export const stepNames = Object.keys(steps) as readonly Step[];

/** The steps whose definitions have these properties, such as `{ program: "inspection" }`. */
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

/** The suffixes of the Commands that can restart a member's kubelet, such as `update` in `cp1-update`. */
export type DisturbingStep = Definitions[StepWith<{ turns: unknown }>]["turns"][number];

/**
 * Turns a table of parameters into the type of their values: `{ A: required(), B: optional<"yes">() }` gives `{ A: string; B?: "yes" }`.
 */
export type ValuesOf<Table extends ParameterTable> = {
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
 * The values of a step, for a function that builds them both for the run and for the plan. The values named in `Late` have the type `T`:
 * the run only has them as Pulumi Outputs, while the plan has strings.
 */
export type BuiltParameters<S extends Step, T = string, Late extends string = never> = {
  readonly [K in keyof Values<S>]: K extends Late ? T : Values<S>[K];
};

/** The names of the values that only make a step run again. */
export type TriggerName<S extends Step> = Definitions[S] extends { runsAgainFor: infer Table }
  ? keyof Table
  : never;

/**
 * The names of all values that a step's Command can have. The last four are added outside of the definitions: `GENERATION` and `MACHINE`
 * identify the host's machine, and repeats.ts explains the other two. `S extends Step` makes the type apply to each step of a union.
 */
export type ParameterName<S extends Step> = S extends Step
  ? keyof StepParameters[S] | TriggerName<S> | "GENERATION" | "MACHINE" | "BASELINE" | "REPEATED"
  : never;

/** The endings of a step's resource names: its `resources`, or else the step's name. */
type SuffixOf<S extends Step> = Definitions[S] extends { resources: readonly string[] }
  ? Definitions[S]["resources"][number]
  : S;

/** The names that a step's Commands can have: `check-members` or `cp1-update`, and for the two steps of a turn `begin-update-cp1`. */
export type CommandName<S extends Step = Step> =
  S extends `${infer Point extends "begin" | "end"}-turn`
    ? `${Point}-${string}`
    : SuffixOf<S> | `${string}-${SuffixOf<S>}`;

/** The steps that a Command with this name can run. */
export type StepNamed<Name> = { [S in Step]: Name extends CommandName<S> ? S : never }[Step];

/** Returns a step's parameters and the values that make it run again, in the order of its standard input. */
export function parameterTableOf(step: Step): ParameterTable {
  const { parameters, runsAgainFor } = steps[step];
  // `HOST_NAME` comes first, unless the step's own table gives it another place.
  const hostName: ParameterTable =
    "HOST_NAME" in parameters ? {} : { HOST_NAME: harmless(required()) };
  return { ...hostName, ...parameters, ...runsAgainFor };
}

/** Returns the values as a step gets them: in the order of its definition, and without missing values and empty optional ones. */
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
