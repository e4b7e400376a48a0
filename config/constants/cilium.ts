import { minor } from "semver";

/** The release of Cilium that `network.cni.plugin: cilium` installs. After a change, run `npm run cilium:update`. */
export const ciliumVersion = "1.20.6";

/** The minor versions of Kubernetes that this Cilium is tested with, from its Documentation/network/kubernetes/requirements.rst. */
export const ciliumMinors = { lowest: 33, highest: 36 } as const;

/** Whether a release of Kubernetes is within {@link ciliumMinors}. */
export function isTestedWithCilium(version: string): boolean {
  return minor(version) >= ciliumMinors.lowest && minor(version) <= ciliumMinors.highest;
}

/** The oldest Linux kernel on which this Cilium runs. */
export const ciliumKernel = "5.10";

/** The TCP ports of Cilium's agent and operator on a node. Other nodes need only `nodeHealth`, for their health checks. */
export const ciliumPorts = {
  nodeHealth: 4240,
  operatorHealth: 9234,
  agentHealth: 9879,
  agentDebugging: 9890,
  operatorDebugging: 9891,
} as const;
