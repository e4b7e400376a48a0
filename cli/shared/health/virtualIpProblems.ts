// The checks of `kubeadm-ha status` that exactly one machine has the virtual IP, and that this machine belongs to the cluster.
import { endpointOf, managedLoadBalancerOf } from "../../../config/facts/topology";
import { isApiDown, namesOf } from "./cluster";
import type { Observations, ProblemRules } from "./observations";

/** The rules about the virtual IP. */
export const virtualIpRules = {
  VirtualIpMissing(seen) {
    const { spec, cluster } = seen;
    const virtualIp = managedLoadBalancerOf(spec)?.virtualIp;
    if (virtualIp === undefined || holdersOf(seen).length > 0) return [];
    // A load balancer that could not be asked may have the address. One in maintenance is never asked, but has none if the API is down.
    const mayHaveAddress = cluster.loadBalancers.some(
      ({ state }) => state === "unknown" || (state === "maintenance" && !isApiDown(cluster)),
    );
    if (mayHaveAddress) return [];
    if (!cluster.apiAnswers || endpointOf(spec).host !== virtualIp)
      return [`no load balancer has the virtual IP ${virtualIp}`];
    return [
      {
        problem: `the API answers at the virtual IP ${virtualIp}, but no load balancer of the stack file has that address`,
        fix: `unless the address keeps moving, another machine has it: find that with \`arping ${virtualIp}\` on a host, and switch it off`,
      },
    ];
  },
  VirtualIpDuplicate(seen) {
    const holders = holdersOf(seen);
    if (holders.length < 2) return [];
    const gone = (seen.goneHosts ?? []).filter(({ hasVirtualIp }) => hasVirtualIp);
    const fix = gone.length === 0 ? undefined : `switch ${namesOf(gone)} off`;
    return [{ problem: `several load balancers have the virtual IP: ${namesOf(holders)}`, fix }];
  },
} satisfies ProblemRules;

function holdersOf({ cluster, goneHosts = [] }: Observations): readonly { name: string }[] {
  return [...cluster.loadBalancers, ...goneHosts].filter(({ hasVirtualIp }) => hasVirtualIp);
}
