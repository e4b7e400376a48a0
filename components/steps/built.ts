import type { Step, StepParameters } from "./steps";

/** The parameters of a step without the host's name, which every step gets. Those in `Late` have the type `T`. */
export type BuiltParameters<S extends Step, T = string, Late extends string = never> = {
  readonly [K in keyof StepParameters[S] as Exclude<K, "HOST_NAME">]: K extends Late
    ? T
    : StepParameters[S][K];
};
