// Describes the resources of a stack that are not part of the cluster, as far as the plan needs them for its warnings and refusals.
import { nameIn, typeIn } from "./urns";

/** A provider of `@pulumi/kubernetes`. */
export interface KubernetesProvider {
  readonly name: string;
  /** The provider's kubeconfig, which is secret. It is empty if the provider finds a kubeconfig by itself. */
  readonly kubeconfig: string;
  /** Whether the provider has a `clusterIdentifier`, without which a new kubeconfig can replace all its resources. */
  readonly hasIdentifier: boolean;
}

/** The rest of a stack. */
export interface Surroundings {
  readonly kubernetesProviders: readonly KubernetesProvider[];
  /**
   * The cluster's previous URN. It is only set if the user has moved the cluster's component to another parent without a Pulumi alias.
   * Pulumi would then erase the cluster and create a new one, so the plan refuses the run.
   */
  readonly unaliasedUrn?: string | undefined;
}

/** Finds the providers among a stack's resources, which are given by their URNs. */
export function kubernetesProvidersIn(
  resources: Readonly<Record<string, { readonly outputs?: Readonly<Record<string, unknown>> }>>,
): KubernetesProvider[] {
  return Object.entries(resources)
    .filter(([urn]) => typeIn(urn) === "pulumi:providers:kubernetes")
    .map(([urn, { outputs: { kubeconfig, clusterIdentifier } = {} }]) => ({
      name: nameIn(urn),
      kubeconfig: typeof kubeconfig === "string" ? kubeconfig : "",
      hasIdentifier: clusterIdentifier !== undefined,
    }));
}
