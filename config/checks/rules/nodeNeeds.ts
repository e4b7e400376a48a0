// Refuses the user's packages and sysctls, in `nodes` and in pools, that would work against the cluster's own.
import type { Problem } from "../../common/problem";
import { poolEntriesOf } from "../../facts/pools";
import { conntrackSysctlsOf, lowestSysctls, requiredSysctlsOf } from "../../facts/sysctls";
import type { NodeNeeds } from "../../schema/nodeNeeds";
import type { Settings } from "./rule";

/** The packages whose versions or services our steps control, by the setting that decides on them. Tools such as jq do no harm. */
const managedPackages = {
  "kubernetes.version": ["kubeadm", "kubectl", "kubelet", "kubernetes-cni"],
  "containerd.package": ["containerd", "containerd.io", "runc"],
  loadBalancer: ["haproxy", "keepalived", "libnginx-mod-stream", "nginx"],
  monitoring: ["prometheus-node-exporter"],
};

/** Refuses a package that kubeadm-ha manages itself. */
export function managedPackageProblems(settings: Settings<"nodes" | "pools">): Problem[] {
  return sectionsOf(settings).flatMap(({ path, needs: { packages = [] } }) =>
    packages.flatMap((name, index) =>
      Object.entries(managedPackages)
        // To apt, `kubelet+` means "install kubelet", so a plus at the end is ignored.
        .filter(([, names]) => names.includes(name.replace(/\++$/, "")))
        .map(([setting]) => ({
          path: `${path}.packages[${index}]`,
          message: `kubeadm-ha manages ${name} itself, according to \`${setting}\`; remove it here`,
        })),
    ),
  );
}

/** Refuses a sysctl whose value would break the node, or that another program would overwrite. */
export function sysctlProblems(
  settings: Settings<"nodes" | "pools" | "kubernetes" | "network">,
): Problem[] {
  return sectionsOf(settings).flatMap(({ path, needs: { sysctls = {} } }) =>
    Object.entries(sysctls).flatMap(([name, value]) => {
      const message = conflictOf(name, String(value), settings);
      return message === undefined ? [] : [{ path: `${path}.sysctls.${name}`, message }];
    }),
  );
}

function conflictOf(
  name: string,
  value: string,
  settings: Settings<"kubernetes" | "network">,
): string | undefined {
  for (const [component, values] of requiredSysctlsOf(settings)) {
    const required = values[name];
    if (required !== undefined && String(required) !== value)
      return `${component} needs the value ${required}; remove this entry`;
  }
  const lowest = lowestSysctls[name];
  // The comparison is negated so that a value that is not a number is refused too.
  if (lowest !== undefined && !(Number(value) >= lowest))
    return `kubeadm-ha raises this limit to ${lowest} for the pods; set at least that, or remove this entry`;
  const key = conntrackSysctlsOf(settings)[name];
  return key && `kube-proxy overwrites this value; set kubernetes.kubeProxy.${key} instead`;
}

function sectionsOf(settings: Settings<"nodes" | "pools">): { path: string; needs: NodeNeeds }[] {
  const ofPools = poolEntriesOf(settings).map(({ path, pool }) => ({ path, needs: pool }));
  return [{ path: "nodes", needs: settings.nodes ?? {} }, ...ofPools];
}
