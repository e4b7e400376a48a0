import { Netmask } from "netmask";

import type { Objection } from "../../../config/common/failure";
import { hostsOf, managedLoadBalancerOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";

/**
 * Lets `kubeadm-ha validate` warn of a virtual IP that is in the /24 network of no host. A stack file has no netmask, so this is a guess.
 * `pulumi up` asks the hosts instead.
 */
export function virtualIpWarnings(spec: Spec): Objection[] {
  const virtualIp = managedLoadBalancerOf(spec)?.virtualIp;
  if (virtualIp === undefined) return [];
  const network = new Netmask(`${virtualIp}/24`);
  if (hostsOf(spec).some(({ address }) => network.contains(address))) return [];
  return [
    {
      problem: `loadBalancer.virtualIp ${virtualIp} may be in another network than the hosts: none of them is in ${network.toString()}.`,
      fix: "choose a free address in the load balancers' network. If that network is larger than /24 and includes this address, ignore this warning",
    },
  ];
}
