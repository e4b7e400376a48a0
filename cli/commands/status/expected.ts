import { argumentsOf, argumentValues } from "../../../config/common/extraArgs";
import { specOfHost, staticPods } from "../../../config/facts/ownSettings";
import type { Spec } from "../../../config/schema/spec";

// What a cluster must have by its stack file: `kubeadm-ha status` and the alerts expect the same.

/** A component that elects a leader, and the name of its lease. */
export type Leader = "kube-controller-manager" | "kube-scheduler";

/** Whether kubeadm installs CoreDNS or kube-proxy. */
export function isEnabled({ kubernetes }: Spec, addon: "dns" | "proxy"): boolean {
  const settings = kubernetes.cluster[addon] as { readonly disabled?: unknown } | null | undefined;
  return settings?.disabled !== true;
}

/** Whether a component elects its leader with the usual lease, on any control plane. Its arguments can switch that off, or name another lease. */
export function usesLease(spec: Spec, leader: Leader): boolean {
  return spec.controlPlanes.some((node) => {
    const component = specOfHost(spec, node).kubernetes.cluster[staticPods[leader]];
    return (
      !argumentValues(component, "leader-elect").some((value) => String(value) === "false") &&
      !argumentsOf(component).some(([name]) =>
        String(name).startsWith("leader-elect-resource-name"),
      )
    );
  });
}
