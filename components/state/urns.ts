// Takes Pulumi's URNs apart: `urn:pulumi:STACK::PROJECT::PARENT_TYPE$TYPE::NAME`. The CLI reads URNs too, so this file must not load
// Pulumi's library, which takes a second.

/** The type of a cluster's component. It is in the URN of each of its resources. */
export const clusterType = "kubeadm-ha:index:HighlyAvailableCluster";

/** The logical name of the resource with this URN. */
export function nameIn(urn: string): string {
  return urn.split("::").at(-1) ?? urn;
}

/** The type of the resource with this URN. */
export function typeIn(urn: string): string {
  return typesIn(urn).at(-1) ?? "";
}

/** Whether the resource with this URN is a descendant of a cluster's component. */
export function isInCluster(urn: string): boolean {
  return typesIn(urn).slice(0, -1).includes(clusterType);
}

/** The types of a resource's ancestors, and then its own. */
function typesIn(urn: string): string[] {
  return (urn.split("::")[2] ?? "").split("$");
}

/** Whether version 0.1.0 has written this URN: its components for keys and hosts were at the top, and not below a cluster's component. */
export function isOfFirstFormat(urn: string): boolean {
  return /^kubeadm-ha:index:(ClusterPki|Host)(\$|$)/.test(urn.split("::")[2] ?? "");
}
