// What a program gets from `kubeadm-ha`. No exported type may refer to zod's types, which Pulumi's own TypeScript 3.8 cannot read.
export * from "./args";
export * from "../components/state/outputs";
export { HighlyAvailableCluster } from "./cluster";
export { clusterFromStackFile } from "./fromStackFile";
export type { StackOutputs } from "./stackOutputs";
