// Keeps a pod whose token amounts to an administrator's rights away from the workers (SECURITY.md#tokens-on-a-worker).
import type { Spec } from "../schema/spec";

/** The `affinity` of such a pod. No kubelet can give its Node this label. The label's value is ignored: it differs in adopted clusters. */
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
