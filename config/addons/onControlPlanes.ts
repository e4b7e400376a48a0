// Some add-ons' pods have a service account with as much power as an administrator. These pods only run on control plane nodes, so that
// nobody can steal their token from a worker (SECURITY.md#tokens-on-a-worker).
import type { Spec } from "../schema/spec";

/** The `affinity` of such a pod. No kubelet can give its Node this label. Any value counts, because adopted clusters use other values. */
export const controlPlaneAffinity = {
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [
        {
          matchExpressions: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
        },
      ],
    },
  },
} as const;

/** The tolerations for the taints that the stack file gives to control plane nodes. */
export function ownTaintTolerations({ controlPlanes }: Spec): { key: string; operator: string }[] {
  const keys = new Set(controlPlanes.flatMap(({ taints }) => taints.map(({ key }) => key)));
  return [...keys].sort().map((key) => ({ key, operator: "Exists" }));
}
