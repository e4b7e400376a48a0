// All that the package exports. No type that is reached from here may need zod, which Pulumi's own TypeScript 3.8 cannot read.
export * from "./args";
export * from "../components/state/outputs";
export { HighlyAvailableCluster } from "./cluster";
export { clusterFromStackFile } from "./fromStackFile";
export type { StackOutputs } from "./stackOutputs";
