// To move a running cluster to another API endpoint, the user describes the old load balancer in `formerLoadBalancer`. The old endpoint
// keeps working while that section is there. The former load balancer is "shared" if it runs on the hosts of the present one, and
// "separate" otherwise.
import type { ManagedLoadBalancerSpec, Spec } from "../schema/spec";

type LoadBalancers = Pick<Spec, "loadBalancer" | "formerLoadBalancer">;

/** The former endpoint as `host:port`; `undefined` without the setting. */
export function formerEndpointText({
  formerLoadBalancer: former,
}: LoadBalancers): string | undefined {
  return former && `${former.endpoint}:${former.port}`;
}

/** The former load balancer, if kubeadm-ha has installed it. */
export function managedFormerBalancerOf({
  formerLoadBalancer: former,
}: Pick<Spec, "formerLoadBalancer">): ManagedLoadBalancerSpec | undefined {
  return former?.kind === "existing" ? undefined : former;
}

/** The former load balancer, if it is shared. The present load balancer's hosts then also serve the former port and virtual IP. */
export function sharedFormerBalancerOf(spec: LoadBalancers): ManagedLoadBalancerSpec | undefined {
  const former = managedFormerBalancerOf(spec);
  // A former load balancer that lists hosts is separate.
  if (former === undefined || former.hosts.length > 0) return undefined;
  const present = spec.loadBalancer;
  const isPresentManaged = "hosts" in present;
  // Both must be in the same place: on the control plane nodes, or on the present load balancer's own hosts.
  const sharesHosts = isPresentManaged && present.onControlPlanes === former.onControlPlanes;
  return sharesHosts ? former : undefined;
}

/** A copy of the settings with a separate former load balancer as the only one, as before the move; `undefined` if there is none. */
export function specOfSeparateFormer<S extends LoadBalancers>(
  spec: S,
): (S & Pick<Spec, "endpoint">) | undefined {
  const loadBalancer = managedFormerBalancerOf(spec);
  if (loadBalancer === undefined || sharedFormerBalancerOf(spec) !== undefined) return undefined;
  const endpoint = spec.formerLoadBalancer?.endpoint;
  return { ...spec, loadBalancer, endpoint, formerLoadBalancer: undefined };
}

/** Whether a host only serves the former endpoint. `path` is the place of its entry, such as `formerLoadBalancer.hosts[0]`. */
export function isOfFormerLoadBalancer({ path }: { readonly path: string }): boolean {
  return path.startsWith("formerLoadBalancer.");
}

/**
 * Returns the configuration for the host with this entry. A host of a separate former load balancer gets the settings from before the move.
 * Its steps then have no change, so the move does not even contact that host.
 */
export function configOfHost<C extends { readonly spec: Spec }>(
  config: C,
  entry: { readonly path: string },
): C {
  if (!isOfFormerLoadBalancer(entry)) return config;
  return { ...config, spec: specOfSeparateFormer(config.spec) ?? config.spec };
}
