import type { HostSpec, Spec } from "../schema/spec";
import { hostEntriesOf, type HostEntry } from "./topology";

/** Takes the hosts with `gone: true` out of the settings, and returns them as a list of their own. */
export function separateLostHosts<S extends Spec>(
  spec: S,
): { readonly spec: S; readonly lostHosts: readonly HostEntry[] } {
  const { loadBalancer, etcd, controlPlanes, workers } = spec;
  return {
    spec: {
      ...spec,
      loadBalancer:
        "hosts" in loadBalancer
          ? { ...loadBalancer, hosts: loadBalancer.hosts.filter(isKept) }
          : loadBalancer,
      ...(spec.formerLoadBalancer && {
        formerLoadBalancer: formerWithoutLostHosts(spec.formerLoadBalancer),
      }),
      etcd: etcd.topology === "external" ? { ...etcd, hosts: etcd.hosts.filter(isKept) } : etcd,
      controlPlanes: controlPlanes.filter(isKept),
      workers: workers.filter(isKept),
    },
    lostHosts: hostEntriesOf(spec).filter(({ host }) => host.gone),
  };
}

/**
 * If all hosts of the former load balancer are lost, it becomes `existing`, because nothing of the stack serves its endpoint. An empty
 * list of hosts would mean that the present load balancers serve it.
 */
function formerWithoutLostHosts(
  former: NonNullable<Spec["formerLoadBalancer"]>,
): Spec["formerLoadBalancer"] {
  if (former.kind === "existing" || former.hosts.length === 0) return former;
  const { endpoint, port } = former;
  const hosts = former.hosts.filter(isKept);
  return hosts.length === 0 ? { kind: "existing", endpoint, port } : { ...former, hosts };
}

function isKept({ gone }: HostSpec): boolean {
  return !gone;
}
