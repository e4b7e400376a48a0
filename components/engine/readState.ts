// Reads Pulumi's state at the start of a run, so that the program knows what earlier runs have done. Pulumi has no public API for that, so
// this file calls a private function of the engine, and reads two private fields of the SDK.
import { setTimeout } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { failureText } from "../../config/common/failure";
import { newerStateRefusal } from "../state/format";
import { isRemembered, stackState, type Outputs, type StackState } from "../state/state";
import { kubernetesProvidersIn } from "../state/surroundings";
import { clusterType, isInCluster, isOfFirstFormat, nameIn, typeIn } from "../state/urns";
import { ClusterHooks, provideHooks } from "./hooks";
import { isMocked } from "./isMocked";
import { settle } from "./settle";

/** The engine's answer: the outputs of each resource of the stack. */
type ResourcesByUrn = Readonly<Record<string, { readonly outputs?: Outputs }>>;

const firstFormatRefusal = failureText(
  "The stack's state is that of kubeadm-ha 0.1.0; nothing was changed",
  'follow "From version 0.1.0" in kubeadm-ha/docs/operate/updating.md. Do not run `pulumi destroy`, which would erase the cluster',
);

/**
 * Reads a cluster's resources from the state. It also gives the cluster's component its resource hooks (hooks.ts), which need the state.
 *
 * Call this before any resource of the cluster is registered. The hooks of such a resource would wait for the state, and each waiting hook
 * occupies one of the engine's parallel operations. With all of them occupied, the engine would never answer the request for the state.
 *
 * @param name the name of the cluster's component.
 * @throws RunError if a later release of kubeadm-ha has written the state, or if kubeadm-ha 0.1.0 has ("the first format"). With a state
 *   of 0.1.0, this run would delete the old teardowns, and so erase the hosts. The error prevents that, because Pulumi deletes nothing
 *   after a program has failed.
 */
export async function readState(name: string, component: pulumi.Resource): Promise<StackState> {
  const state = isMocked() ? {} : await askEngine(stackName());
  if (Object.keys(state).some(isOfFirstFormat)) throw new pulumi.RunError(firstFormatRefusal);
  const allResources = Object.entries(state).map(([urn, { outputs = {} }]) => ({
    urn,
    type: typeIn(urn),
    name: nameIn(urn),
    outputs,
  }));
  const refusal = newerStateRefusal(allResources);
  if (refusal !== undefined) throw new pulumi.RunError(refusal);
  provideHooks(component, new ClusterHooks(name, new Set(Object.keys(state))));
  // The map below is keyed by name, and resources of different types can share a name. `isRemembered` keeps only those that a run reads.
  const clusterResources = allResources.filter(
    (resource) => isInCluster(resource.urn) && isRemembered(resource),
  );
  const resources = new Map(clusterResources.map((resource) => [resource.name, resource.outputs]));
  // The plan needs these facts about the rest of the stack for its warnings and refusals.
  const surroundings = {
    kubernetesProviders: kubernetesProvidersIn(state),
    unaliasedUrn: await unaliasedUrn(name, component, Object.keys(state)),
  };
  return { ...stackState(name, resources), surroundings };
}

/** Returns the name by which the engine finds the current stack. */
function stackName(): string {
  const organization = pulumi.getOrganization();
  const stack = pulumi.getStack();
  // With a backend in a directory or a bucket, the organization is always literally "organization". Old backends of that kind do not
  // accept ORGANIZATION/PROJECT/STACK, so they get the stack's name alone.
  return organization === "organization"
    ? stack
    : `${organization}/${pulumi.getProject()}/${stack}`;
}

/** Builds the message for a failed request. Its fix names a Pulumi version, because a later Pulumi may drop the private function. */
function unreadableStateText(error: unknown): string {
  const cause = error instanceof Error ? error.message : String(error);
  return failureText(
    `Pulumi does not say which resources the stack has; nothing was changed: ${cause}`,
    "check that `pulumi stack export` works, and try again; if this began with an update of Pulumi, use version 3.259.0",
  );
}

/**
 * Asks the engine for the stack's resources. At the start of a run the engine rewrites the state's file, and cannot load it while it is
 * half written. The request is retried for two seconds on that error.
 */
async function askEngine(stackName: string, tries = 20): Promise<ResourcesByUrn> {
  try {
    const answer: unknown = await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", {
      stackName,
    });
    return (answer as { readonly outputs: ResourcesByUrn }).outputs;
  } catch (error) {
    if (tries === 1 || !String(error).includes("failed to load checkpoint")) {
      throw new pulumi.RunError(unreadableStateText(error));
    }
    await setTimeout(100);
    return askEngine(stackName, tries - 1);
  }
}

/** Private fields of a resource in Pulumi's SDK. When kubeadm-ha runs as a Pulumi plugin, the component's parent has neither field. */
interface PrivateResourceFields {
  readonly __aliases?: readonly pulumi.Input<string>[];
  readonly __parentResource?: PrivateResourceFields;
}

/**
 * Detects a cluster that got another parent without an alias, so that Pulumi would take it for a new cluster.
 *
 * @param name the name of the cluster's component.
 * @param urns all URNs of the state.
 * @returns the cluster's URN in the state; `undefined` if Pulumi will recognize the cluster, or if the program cannot tell.
 */
async function unaliasedUrn(
  name: string,
  component: pulumi.Resource,
  urns: readonly string[],
): Promise<string | undefined> {
  // The component's own URN in the state proves nothing, because even a refused run stores the component under its new parent. So the
  // previous URN is derived from that of a descendant, the resource with the cluster id:
  //   the id       urn:pulumi:STACK::PROJECT::CLUSTER_TYPE$PKI_TYPE$RANDOM_ID_TYPE::NAME-id
  //   the cluster  urn:pulumi:STACK::PROJECT::CLUSTER_TYPE::NAME
  const idSuffix = `$kubeadm-ha:index:ClusterPki$random:index/randomId:RandomId::${name}-id`;
  const previousUrns = urns
    .filter((urn) => urn.endsWith(clusterType + idSuffix))
    .map((urn) => `${urn.slice(0, -idSuffix.length)}::${name}`);
  const internals = component as PrivateResourceFields;
  if (previousUrns.length === 0 || mayPassAliasesOn(internals.__parentResource)) return undefined;
  // Pulumi recognizes the cluster if its present URN, or one of its aliases, is in the state.
  const { known } = await settle(pulumi.all([component.urn, ...(internals.__aliases ?? [])]));
  if (known === undefined) return undefined;
  const previous = previousUrns.map(typesAndNameOf);
  const isRecognized = known.value.some((urn) => previous.includes(typesAndNameOf(urn)));
  return isRecognized ? undefined : previousUrns[0];
}

/**
 * Whether an ancestor has aliases, or does not show whether it has. The program then cannot tell if the cluster is recognized, because
 * only the engine works out what an ancestor's alias means for its descendants.
 */
function mayPassAliasesOn(ancestor: PrivateResourceFields | undefined): boolean {
  if (ancestor === undefined) return false;
  const aliases = ancestor.__aliases;
  const mayHaveAliases = aliases === undefined || aliases.length > 0;
  return mayHaveAliases || mayPassAliasesOn(ancestor.__parentResource);
}

/** Removes the stack and the project from a URN. */
function typesAndNameOf(urn: string): string {
  return urn.split("::").slice(2).join("::");
}
