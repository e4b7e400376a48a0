// Says which components a cluster must have according to its stack file, so that `kubeadm-ha status` and the alerts expect the same.
import { argumentsOf, argumentValues } from "../../../config/common/extraArgs";
import { specWithOverrides, staticPods } from "../../../config/facts/ownSettings";
import type { Spec } from "../../../config/schema/spec";

/** A component that elects a leader, and the name of its lease. */
export type Leader = "kube-controller-manager" | "kube-scheduler";

/** The components that run on every control plane node, and elect one leader. */
export const controllers: readonly Leader[] = ["kube-controller-manager", "kube-scheduler"];

/** The Deployment in kube-system that creates the volumes of `localStorage`. */
export const volumeProvisioner = "local-path-provisioner";

/** Whether kubeadm installs CoreDNS or kube-proxy. */
export function isKubeadmAddonEnabled({ kubernetes }: Spec, addon: "dns" | "proxy"): boolean {
  const settings = kubernetes.cluster[addon] as { readonly disabled?: unknown } | null | undefined;
  return settings?.disabled !== true;
}

/** Whether a component uses its default lease on any control plane node. Its arguments can turn the election off, or name another lease. */
export function usesLease(spec: Spec, leader: Leader): boolean {
  return spec.controlPlanes.some((node) => {
    const component = specWithOverrides(spec, node).kubernetes.cluster[staticPods[leader]];
    return (
      !argumentValues(component, "leader-elect").some((value) => String(value) === "false") &&
      !argumentsOf(component).some(([name]) =>
        String(name).startsWith("leader-elect-resource-name"),
      )
    );
  });
}
