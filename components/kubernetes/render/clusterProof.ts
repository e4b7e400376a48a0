import { addressIn } from "../../../config/schema/values";
import type { Spec } from "../../../config/schema/spec";
import { endpointText, nodesOf } from "../../../config/facts/topology";
import { podNetworkOf } from "../../network/podNetwork";

/** kubeadm's CoreDNS Service has the tenth address of the service subnet. */
const dnsAddressIndex = 10;

/** What the proof that a cluster works needs to know of it: `components/scripts/kubernetes/cluster-proof.sh`. */
export interface ClusterProofParameters {
  /** `host:port`. */
  readonly ENDPOINT: string;
  /** Where kubeadm puts the DNS. If the cluster has its DNS elsewhere, the proof finds that Service. */
  readonly DNS_ADDRESS: string;
  readonly DNS_DOMAIN: string;
  /** `none` if the stack file has no pod network: then pods are not started. `enforcing` if it enforces NetworkPolicy. */
  readonly POD_NETWORK: "verify" | "enforcing" | "none";
  /** What to check if pods do not reach each other. */
  readonly POD_NETWORK_HELP: string;
  /** Given if pods and Services have IPv6, too. */
  readonly DUAL_STACK?: "yes";
  /** A line for each node that is not in maintenance. */
  readonly NODE_NAMES: string;
}

/** What makes a step prove the cluster in both families. A cluster without dual stack has no such parameter. */
export function dualStackParameter({ network }: Spec): Pick<ClusterProofParameters, "DUAL_STACK"> {
  return network.ipv6 === undefined ? {} : { DUAL_STACK: "yes" };
}

/** The parameters of the step `probe`, without the host's name. `verify` and `addons` take a part of them. */
export function clusterProofParameters(spec: Spec): ClusterProofParameters {
  const { network } = spec;
  const { isVerified, enforcesPolicies, help } = podNetworkOf(spec);
  return {
    ENDPOINT: endpointText(spec),
    DNS_ADDRESS: addressIn(network.serviceSubnet, dnsAddressIndex),
    DNS_DOMAIN: network.dnsDomain,
    POD_NETWORK: enforcesPolicies ? "enforcing" : isVerified ? "verify" : "none",
    POD_NETWORK_HELP: help,
    ...dualStackParameter(spec),
    NODE_NAMES: nodesOf(spec)
      .filter((node) => !node.maintenance)
      .map(({ name }) => `${name}\n`)
      .join(""),
  };
}
