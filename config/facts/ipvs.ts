import { valueAt, type Tree } from "../common/tree";

/**
 * The end of kube-proxy's mode `ipvs`, as minor versions of Kubernetes (KEP 5495). From `disabled` on, kube-proxy only starts in that mode
 * with the feature gate KubeProxyIPVS, and from `removed` on not at all.
 */
export const ipvsEnd = { disabled: 40, removed: 43 } as const;

/** Whether the cluster runs kube-proxy in the mode `ipvs`. */
export function usesIpvs({ kubeProxy, cluster }: Record<"kubeProxy" | "cluster", Tree>): boolean {
  return kubeProxy["mode"] === "ipvs" && valueAt(cluster, "proxy.disabled") !== true;
}
