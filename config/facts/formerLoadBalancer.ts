// To move a running cluster to another API endpoint, the user describes the old load balancer in `formerLoadBalancer`. The old endpoint
// keeps working while that section is there. It is either "shared" (on the hosts of the present load balancer) or "separate".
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

/** The former load balancer, if it shares the hosts of the present one. Those hosts then also serve its port and its virtual IP. */
export function sharedFormerBalancerOf(spec: LoadBalancers): ManagedLoadBalancerSpec | undefined {
  const former = managedFormerBalancerOf(spec);
  // A former load balancer that lists hosts is separate.
  if (former === undefined || former.hosts.length > 0) return undefined;
  const present = spec.loadBalancer;
  const isPresentManaged = "hosts" in present;
  const sharesHosts = isPresentManaged && present.onControlPlanes === former.onControlPlanes;
  return sharesHosts ? former : undefined;
}

/** The settings as they were before the move, if the former load balancer has separate hosts; otherwise `undefined`. */
export function specOfSeparateFormer<S extends LoadBalancers>(
  spec: S,
): (S & Pick<Spec, "endpoint">) | undefined {
  const loadBalancer = managedFormerBalancerOf(spec);
  if (loadBalancer === undefined || sharedFormerBalancerOf(spec) !== undefined) return undefined;
  const endpoint = spec.formerLoadBalancer?.endpoint;
  return { ...spec, loadBalancer, endpoint, formerLoadBalancer: undefined };
}

/** Whether the host at this path of the stack file only serves the former endpoint. */
export function isOfFormerLoadBalancer({ path }: { readonly path: string }): boolean {
  return path.startsWith("formerLoadBalancer.");
}

/** The configuration that a host gets. The hosts of a former load balancer keep the old settings, so a move does not even contact them. */
export function configOfHost<C extends { readonly spec: Spec }>(
  config: C,
  entry: { readonly path: string },
): C {
  if (!isOfFormerLoadBalancer(entry)) return config;
  return { ...config, spec: specOfSeparateFormer(config.spec) ?? config.spec };
}
