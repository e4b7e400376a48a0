// Refuses changes of the kubeconfig after which Pulumi would delete the user's @pulumi/kubernetes resources.
import type { Objection } from "../../../config/common/failure";
import { establishedEndpoint } from "../../state/endpointMove";
import { certificateSuffix, keysInUse, type KeyState } from "../../state/keyState";
import type { Situation } from "../situation";
import { formatList } from "../words";

/**
 * When a provider's kubeconfig gets another server or other CAs, the provider assumes another cluster, and Pulumi replaces all its
 * resources. A `clusterIdentifier` only prevents that if it is the same before and after the run, so the state must have it already.
 */
export function providerRefusals({ state, wanted }: Situation): Objection[] {
  const presentEndpoint = establishedEndpoint(state);
  const wantedEndpoint = wanted.kubeadm.endpoint;
  // A suffix identifies one version of a CA's certificate. So this text changes when the CAs in the kubeconfig change.
  const trustedCasOf = (keys: KeyState): string =>
    keysInUse(keys, "ca").trusted.map(certificateSuffix).join(" ");
  const changes: string[] = [];
  if (presentEndpoint !== wantedEndpoint && !wanted.isUnknown(wantedEndpoint))
    changes.push("endpoint");
  if (trustedCasOf(wanted.keys.former) !== trustedCasOf(wanted.keys.next)) changes.push("CAs");
  const providerNames = state.surroundings.kubernetesProviders
    .filter(
      ({ hasIdentifier, kubeconfig }) =>
        !hasIdentifier && kubeconfig.includes(`https://${presentEndpoint}`),
    )
    .map(({ name }) => name);
  if (changes.length === 0 || providerNames.length === 0) return [];
  return [
    {
      problem: `this run changes the kubeconfig's ${formatList(changes)}, so Pulumi would delete and create again all resources, with their Namespaces and volumes, of the @pulumi/kubernetes provider${providerNames.length > 1 ? "s" : ""} ${formatList(providerNames)}`,
      fix: "revert this change, give the provider a constant `clusterIdentifier`, and run `pulumi up`; then make the change again (kubeadm-ha/docs/start/component.md#with-pulumikubernetes)",
    },
  ];
}
