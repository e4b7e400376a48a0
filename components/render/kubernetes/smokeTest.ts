import { endpointText, nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { addressIn } from "../../../config/schema/values";
import { podNetworkOf } from "../../network/podNetwork";
import { yesIf } from "../../steps/definition";
import type { Values } from "../../steps/steps";

/** kubeadm's CoreDNS Service has the tenth address of the service subnet. */
const dnsAddressIndex = 10;

/**
 * Builds the parameters of the smoke test of pods, Services and DNS. The step `probe` takes them all, and `verify` and `addons` take some.
 */
export function smokeTestParameters(spec: Spec): Values<"probe"> {
  const { network } = spec;
  const { testsPodTraffic, enforcesPolicies, help } = podNetworkOf(spec);
  // With the POD_NETWORK `none`, the test only checks that pods are scheduled and that kubelets answer. `verify` starts the pods and tests
  // their traffic, and `enforcing` also tests that a NetworkPolicy is enforced.
  const testWithoutPolicies = testsPodTraffic ? "verify" : "none";
  return {
    ENDPOINT: endpointText(spec),
    DNS_ADDRESS: addressIn(network.serviceSubnet, dnsAddressIndex),
    DNS_DOMAIN: network.dnsDomain,
    POD_NETWORK: enforcesPolicies ? "enforcing" : testWithoutPolicies,
    POD_NETWORK_HELP: help,
    DUAL_STACK: yesIf(network.ipv6 !== undefined),
    NODE_NAMES: nodesOf(spec)
      .filter((node) => !node.maintenance)
      .map(({ name }) => `${name}\n`)
      .join(""),
  };
}
