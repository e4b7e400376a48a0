// Checks the packages and sysctls that the user asks for on nodes (`NodeNeeds`), in the section `nodes` and in pools. It refuses those that
// conflict with what kubeadm-ha or Kubernetes sets up.
import type { Problem } from "../../common/problem";
import { poolEntriesOf } from "../../facts/pools";
import { conntrackSysctlsOf, lowestSysctls, requiredSysctlsOf } from "../../facts/sysctls";
import type { NodeNeeds } from "../../schema/nodeNeeds";
import type { Settings } from "./rule";

/**
 * The packages whose versions or services kubeadm-ha controls, under the name of the setting that decides on them. Plain tools that
 * kubeadm-ha also installs, such as jq, are not listed, because asking for them does no harm.
 */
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
        // apt reads `kubelet+` as "install kubelet". Plus signs at the end are removed, so that this spelling is refused too.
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

/** Says why a sysctl cannot have this value; `undefined` if it can. */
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

/** Returns the section `nodes` and each pool, with its path in the stack file for messages. */
function sectionsOf(settings: Settings<"nodes" | "pools">): { path: string; needs: NodeNeeds }[] {
  const ofPools = poolEntriesOf(settings).map(({ path, pool }) => ({ path, needs: pool }));
  return [{ path: "nodes", needs: settings.nodes ?? {} }, ...ofPools];
}
