// Picks the resources of one cluster out of the JSON that `pulumi stack export` prints, for the commands that read Pulumi's state.
import { newerStateRefusal, type StoredResource } from "../../../components/state/format";
import { isRemembered, stackState, type StackState } from "../../../components/state/state";
import { clusterType, nameIn } from "../../../components/state/urns";
import { Failure } from "../../../config/common/failure";

/** A resource in Pulumi's state, with its secrets as plain values. */
export interface StateResource {
  readonly urn: string;
  /** Such as `command:remote:Command`. */
  readonly type: string;
  /** The logical name, such as `cluster-cp1-prepare`. */
  readonly name: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly outputs: Readonly<Record<string, unknown>>;
}

/** What Pulumi's state has of one cluster. */
export interface ClusterState {
  /** The name of the cluster's Pulumi component, such as `cluster`. The names of all its resources begin with this name. */
  readonly component: string;
  readonly resources: readonly StateResource[];
}

/** A resource as `pulumi stack export` prints it. */
interface ExportedResource extends Partial<Pick<StateResource, "inputs" | "outputs">> {
  readonly urn: string;
  readonly type: string;
  readonly parent?: string;
  /** Whether the resource has been replaced, and waits for its deletion. */
  readonly delete?: boolean;
}

/**
 * Finds a cluster in what `pulumi stack export --show-secrets` prints.
 *
 * @param wanted the component's name. Default: the only cluster.
 * @returns `undefined` if the state has no cluster.
 * @throws Failure if the state lacks the wanted cluster, has several clusters to choose from, or has a newer format.
 */
export function clusterIn(exported: string, wanted?: string): ClusterState | undefined {
  const { deployment } = JSON.parse(exported) as {
    deployment?: { resources?: ExportedResource[] };
  };
  const all = (deployment?.resources ?? []).filter((resource) => resource.delete !== true);
  refuseNewerState(all);
  const clusters = all.filter(({ type }) => type === clusterType);
  if (clusters.length === 0) return undefined;
  const [root, ...otherMatches] =
    wanted === undefined ? clusters : clusters.filter(({ urn }) => nameIn(urn) === wanted);
  if (root === undefined || otherMatches.length > 0) {
    const problem = root === undefined ? `no cluster ${wanted ?? ""}` : "several clusters";
    const names = clusters.map(({ urn }) => nameIn(urn)).join(", ");
    throw new Failure(`the stack has ${problem}`, `choose one of ${names} with --cluster`);
  }
  // The state has each parent before its children, so one pass finds all descendants.
  const descendants = new Map<string, ExportedResource>([[root.urn, root]]);
  for (const resource of all)
    if (descendants.has(resource.parent ?? "")) descendants.set(resource.urn, resource);
  const resources = [...descendants.values()].map(({ urn, type, inputs = {}, outputs = {} }) => ({
    urn,
    type,
    name: nameIn(urn),
    inputs: revealSecrets(inputs) as StateResource["inputs"],
    outputs: revealSecrets(outputs) as StateResource["outputs"],
  }));
  return { component: nameIn(root.urn), resources };
}

/** @throws Failure if a later release of kubeadm-ha has written these resources, in a format that this release cannot read. */
export function refuseNewerState(resources: readonly StoredResource[]): void {
  const refusal = newerStateRefusal(resources);
  if (refusal !== undefined) throw new Failure(refusal);
}

/** Returns what earlier runs have applied to the cluster, as the `StackState` that our Pulumi component reads during a run. */
export function appliedIn({ component, resources }: ClusterState): StackState {
  // `StackState` finds resources by name alone, but a key may have the same name as a step. `isRemembered` keeps only the resources
  // that later runs read.
  const remembered = resources.filter(isRemembered);
  return stackState(component, new Map(remembered.map(({ name, outputs }) => [name, outputs])));
}

/** A run that changes hosts stores the same record in the resources `run-begun` and `run-ended`. They differ if it has not ended. */
export function hasLastRunEnded({ component, resources }: ClusterState): boolean {
  const recordOf = (point: string): unknown =>
    resources.find(({ name }) => name === `${component}-run-${point}`)?.outputs["record"];
  return recordOf("begun") === recordOf("ended");
}

/** Pulumi exports a secret as `{ [signatureKey]: secretSignature, plaintext: "JSON of the value" }`. Both constants are Pulumi's. */
const signatureKey = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

/** Replaces each secret in a value of an exported state by its plain value. */
export function revealSecrets(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(revealSecrets);
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Record<string, unknown>;
  if (fields[signatureKey] === secretSignature)
    return revealSecrets(JSON.parse(String(fields["plaintext"])));
  return Object.fromEntries(
    Object.entries(fields).map(([key, inner]) => [key, revealSecrets(inner)]),
  );
}
