import type { HostSpec, Spec } from "../schema/spec";
import { hostEntriesOf, type HostEntry } from "./topology";

/** Separates the hosts with `gone: true` from the others. */
export function separateLostHosts<S extends Spec>(
  spec: S,
): { readonly spec: S; readonly lostHosts: readonly HostEntry[] } {
  const { loadBalancer, etcd, controlPlanes, workers } = spec;
  return {
    spec: {
      ...spec,
      loadBalancer:
        loadBalancer.kind === "existing"
          ? loadBalancer
          : { ...loadBalancer, hosts: loadBalancer.hosts.filter(isKept) },
      etcd: etcd.topology === "external" ? { ...etcd, hosts: etcd.hosts.filter(isKept) } : etcd,
      controlPlanes: controlPlanes.filter(isKept),
      workers: workers.filter(isKept),
    },
    lostHosts: hostEntriesOf(spec).filter(({ host }) => host.gone),
  };
}

function isKept({ gone }: HostSpec): boolean {
  return !gone;
}
