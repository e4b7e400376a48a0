// The provider of @pulumi/kubernetes takes a kubeconfig with another server or other CAs for that of another cluster, unless its
// `clusterIdentifier` is the same before and after that change. Pulumi then replaces all resources of that provider.
import type { Objection } from "../../config/failure";
import { establishedEndpoint } from "../state/endpointMove";
import { certificateSuffix, keysInUse, type KeyState } from "../state/keyState";
import type { Situation } from "./situation";
import { formatList } from "./words";

/** Warns if the run changes that part of the kubeconfig, and the stack has such a provider for this cluster. */
export function providerWarnings({ state, wanted }: Situation): Objection[] {
  const [was, is] = [establishedEndpoint(state), wanted.kubeadm.endpoint];
  const authorities = (keys: KeyState): string =>
    keysInUse(keys, "ca").trusted.map(certificateSuffix).join(" ");
  const changes = [
    ...(was !== is && !wanted.isUnknown(is) ? ["endpoint"] : []),
    ...(authorities(wanted.keys.former) === authorities(wanted.keys.next) ? [] : ["CAs"]),
  ];
  const names = state.surroundings.kubernetesProviders
    .filter(
      ({ hasIdentifier, kubeconfig }) => !hasIdentifier && kubeconfig.includes(`https://${was}`),
    )
    .map(({ name }) => name);
  if (changes.length === 0 || names.length === 0) return [];
  return [
    {
      problem: `this run changes the kubeconfig's ${formatList(changes)}, so Pulumi will DELETE AND CREATE AGAIN all resources of the @pulumi/kubernetes provider${names.length > 1 ? "s" : ""} ${formatList(names)}`,
      fix: "first give the provider a constant `clusterIdentifier`, and run `pulumi up` with only that change (kubeadm-ha/docs/start/component.md#with-pulumikubernetes)",
    },
  ];
}
