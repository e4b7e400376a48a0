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

const firstFormatRefusal =
  "The stack's state is that of kubeadm-ha 0.1.0; nothing was changed\n" +
  '  fix: follow "From version 0.1.0" in kubeadm-ha/docs/operate/updating.md. Do not run `pulumi destroy`, which would erase the cluster';

/**
 * Reads a cluster's resources from the state, and gives the cluster's component its hooks.
 *
 * No resource of the cluster may be registered before. Its hooks would have to wait for the state, and each would occupy one of the
 * engine's parallel operations. Once hooks occupy all of them, the engine never answers the request for the state.
 *
 * @param name the name of the cluster's component.
 * @throws RunError for a state of a later release, and for a state of kubeadm-ha 0.1.0 (format 1). This run would delete the teardowns of
 *   such a state, and so erase the hosts. Pulumi deletes nothing after a program has failed.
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
  // Only the types of resources that later runs read are kept, because resources of other types can have the same names.
  const clusterResources = allResources.filter(
    (resource) => isInCluster(resource.urn) && isRemembered(resource),
  );
  const resources = new Map(clusterResources.map((resource) => [resource.name, resource.outputs]));
  const surroundings = {
    kubernetesProviders: kubernetesProvidersIn(state),
    unaliasedUrn: await unaliasedUrn(name, component, Object.keys(state)),
  };
  return { ...stackState(name, resources), surroundings };
}

function stackName(): string {
  const organization = pulumi.getOrganization();
  const stack = pulumi.getStack();
  // A backend in a directory or a bucket only has the organization "organization". An old backend of that kind only accepts the bare name.
  return organization === "organization"
    ? stack
    : `${organization}/${pulumi.getProject()}/${stack}`;
}

/** The engine's function that lists a stack's resources is not public, and there is no other. So a later Pulumi may not have it. */
function unreadableStateText(error: unknown): string {
  const cause = error instanceof Error ? error.message : String(error);
  return failureText(
    `Pulumi does not say which resources the stack has; nothing was changed: ${cause}`,
    "check that `pulumi stack export` works, and try again; if this began with an update of Pulumi, use version 3.259.0",
  );
}

/** At the start of a run the engine writes the state, and a file that is half written cannot be read: this is retried for two seconds. */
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

/** Pulumi's SDK has no public way to read these fields. In kubeadm-ha's plugin, the component's parent has neither. */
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
  // A refused run leaves the new component in the state, so the cluster's previous URN is derived from the URN of its child, the id:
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

/** Whether an ancestor has aliases, or may have. Only the engine works out what the alias of an ancestor means for its descendants. */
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
