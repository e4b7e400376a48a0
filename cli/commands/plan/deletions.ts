// Adds to the plans of `kubeadm-ha plan` what Pulumi's engine would delete for good: a whole cluster, a host's data, or keys. The user's
// Pulumi program writes the plans, and cannot describe a cluster that it no longer creates. So these losses are read from the operations
// that `pulumi preview` lists, which Pulumi calls steps.
import { action, withActions, type Action, type Plan } from "../../../components/plan/plan";
import type { WrittenPlan } from "../../../components/plan/rollout";
import { wholeCluster } from "../../../components/plan/text";
import { formatList } from "../../../components/plan/words";
import { generatedNames } from "../../../components/state/keyState";
import { clusterType, nameIn } from "../../../components/state/urns";
import { readAssignments } from "../../../components/text/assignments";
import { keysInWords, replaceableKeys, type ReplaceableKey } from "../../../config/constants/keys";
import type { Preview, PreviewStep } from "./preview";

/**
 * A cluster's plan, with the deletions added. `run.component` is the name of the cluster's Pulumi component. `run` is missing if the
 * program no longer creates the cluster.
 */
export type CheckedPlan = Plan & Partial<Pick<WrittenPlan, "run">>;

/** One thing that a run would destroy: a whole cluster (`isWhole`), a host's data (`host`), or a key (`key`). */
interface Loss {
  /** The name of the cluster's Pulumi component. */
  readonly component: string;
  /** The component itself is deleted. */
  readonly isWhole?: true;
  /** The host whose teardown runs, which erases it. */
  readonly host?: string;
  /** The CA or key that is deleted from the state. */
  readonly key?: ReplaceableKey;
}

/** The name of the resource that generates each key, without the component's name in front. */
const keyResources: Readonly<Record<ReplaceableKey, string>> = {
  ...generatedNames,
  encryption: "encryption-key",
};

/** Returns the plans of the program's clusters, and then plans for the clusters that have left the program. */
export function checkedPlans({ plans, steps }: Preview): CheckedPlan[] {
  const losses = steps.flatMap((step) => lossIn(step) ?? []);
  const lossesOf = (name: string): Loss[] => losses.filter(({ component }) => component === name);
  const removedClusters = new Set(losses.map(({ component }) => component));
  for (const { run } of plans) removedClusters.delete(run.component);
  return [
    ...plans.map((plan) => withLosses(plan, lossesOf(plan.run.component))),
    ...[...removedClusters].map((cluster) =>
      // A removed cluster has written no plan, so its losses are added to an empty plan.
      withLosses({ cluster, ...withActions([]), warnings: [], refusals: [] }, lossesOf(cluster)),
    ),
  ];
}

/** Returns what one operation of the preview would lose; `undefined` for most operations. */
function lossIn({ op, urn, oldState }: PreviewStep): Loss | undefined {
  if (oldState === undefined || (op !== "delete" && op !== "replace")) return undefined;
  const { type, parent = "" } = oldState;
  const name = nameIn(urn);
  if (type === clusterType) return op === "delete" ? { component: name, isWhole: true } : undefined;
  // A URN lists the types of all the resource's parents, each followed by `$`. Resources outside our clusters do not matter here.
  if (!urn.includes(`${clusterType}$`)) return undefined;
  // Pulumi also deletes the old teardown when it replaces one. That erases nothing, because the host still has its claim file then.
  if (type === "command:remote:Command" && name.endsWith("-teardown"))
    return op === "delete" ? erasedHostOf(oldState) : undefined;
  // This matches a private key or a password whose direct parent is the component ClusterPki.
  const isKeyOfClusterPki = /:ClusterPki\$[^$]*:(PrivateKey|RandomPassword)::/.test(urn);
  return isKeyOfClusterPki ? deletedKeyOf(name, nameIn(parent)) : undefined;
}

/** Returns the host that the deletion of a teardown resource erases. */
function erasedHostOf(teardown: NonNullable<PreviewStep["oldState"]>): Loss | undefined {
  const { parent = "", inputs: { stdin } = {}, retainOnDelete } = teardown;
  // The teardown of a host with `gone: true` has `retainOnDelete`, so Pulumi drops the resource without running it.
  if (retainOnDelete === true) return undefined;
  // The parent is called COMPONENT-HOST. Both parts may have dashes, so the host's name is read from the step's parameters.
  const parentName = nameIn(parent);
  const { HOST_NAME: host } = readAssignments(typeof stdin === "string" ? stdin : "");
  // If the preview does not show the parameters, the loss is reported under the parent's whole name.
  if (host === undefined) return { component: parentName, host: parentName };
  return { component: parentName.slice(0, -`-${host}`.length), host };
}

/** Returns the key that a resource holds. The resource is called COMPONENT-KEY or COMPONENT-KEY-NUMBER, and its parent COMPONENT-pki. */
function deletedKeyOf(resourceName: string, parentName: string): Loss | undefined {
  const component = parentName.replace(/-pki$/, "");
  const keyResource = resourceName.slice(`${component}-`.length).replace(/-\d+$/, "");
  const key = replaceableKeys.find((candidate) => keyResources[candidate] === keyResource);
  return key && { component, key };
}

/** Puts an action for each loss at the beginning of a plan. Hosts that the plan erases anyway are not named again. */
function withLosses(plan: CheckedPlan, losses: readonly Loss[]): CheckedPlan {
  const plannedErasures = plan.actions.flatMap(({ kind, hosts }) =>
    kind === "erase" ? hosts : [],
  );
  const hosts = losses
    .flatMap(({ host }) => (host && !plannedErasures.includes(host) ? host : []))
    .sort();
  const keys = replaceableKeys.filter((candidate) => losses.some(({ key }) => key === candidate));
  const deletedCluster = losses.find(({ isWhole }) => isWhole)?.component;
  const added: Action[] = [];
  if (deletedCluster !== undefined) {
    const hostList = hosts.length > 0 ? `: ${formatList(hosts)}` : "";
    const text = `${wholeCluster} with all its data${hostList}`;
    added.push(action("erase", text, hosts, { interrupts: true }));
  } else if (hosts.length > 0) {
    // The plan does not know of these hosts, so no step drains them first.
    added.push(
      action("erase", `erase ${formatList(hosts)} WITHOUT A DRAIN`, hosts, { interrupts: true }),
    );
  }
  if (keys.length > 0)
    added.push(
      action("delete", `delete from the stack for good: ${keysInWords(keys)}`, [], {
        erases: true,
      }),
    );
  const removalWarning = {
    problem: `the program no longer has the component ${deletedCluster ?? ""} with its previous name and parent`,
    fix: "to keep the cluster, put the component back; to keep it running without this stack, first run `kubeadm-ha release` (kubeadm-ha/docs/operate/releasing.md)",
  };
  return {
    ...plan,
    ...withActions([...added, ...plan.actions]),
    warnings: [...plan.warnings, ...(deletedCluster === undefined ? [] : [removalWarning])],
  };
}
