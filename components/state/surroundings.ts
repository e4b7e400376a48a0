// What a stack's state has besides the cluster itself, as far as the cluster's plan needs it.
import { nameIn, typeIn } from "./urns";

/** A provider of `@pulumi/kubernetes`. */
export interface KubernetesProvider {
  readonly name: string;
  /** Secret. It is empty if the provider finds its kubeconfig by itself. */
  readonly kubeconfig: string;
  /** Whether it has a `clusterIdentifier`. */
  readonly hasIdentifier: boolean;
}

/** The rest of a stack. */
export interface Surroundings {
  readonly kubernetesProviders: readonly KubernetesProvider[];
  /** The URN that the state has of the cluster, if its component has another parent now, and no alias. */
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
