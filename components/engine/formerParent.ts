// Finds out whether a cluster's component has got another parent without an alias.
import * as pulumi from "@pulumi/pulumi";

import { clusterType } from "../state/urns";
import { settle } from "./settle";

/** Pulumi's SDK has no public way to read these. The parent of a component in the plugin has neither. */
interface Internals {
  readonly __aliases?: readonly pulumi.Input<string>[];
  readonly __parentResource?: Internals;
}

/**
 * The URN under which the state has a cluster, if Pulumi will not take this component for that one.
 *
 * @param name that of the cluster's component.
 * @param urns all that the state has.
 */
export async function unaliasedUrn(
  name: string,
  component: pulumi.Resource,
  urns: readonly string[],
): Promise<string | undefined> {
  // A refused run leaves the new component in the state, so only a component with the cluster's id counts.
  const id = `$kubeadm-ha:index:ClusterPki$random:index/randomId:RandomId::${name}-id`;
  const former = urns
    .filter((urn) => urn.endsWith(clusterType + id))
    .map((urn) => `${urn.slice(0, -id.length)}::${name}`);
  const own = component as Internals;
  if (former.length === 0 || mayPassAliasesOn(own.__parentResource)) return undefined;
  const { known } = await settle(pulumi.all([component.urn, ...(own.__aliases ?? [])]));
  const isFound = known?.value.some((urn) => former.map(pathOf).includes(pathOf(urn)));
  return isFound === false ? former[0] : undefined;
}

/** Only the engine works out what the alias of an ancestor means for its descendants. */
function mayPassAliasesOn(ancestor: Internals | undefined): boolean {
  if (ancestor === undefined) return false;
  return ancestor.__aliases?.length !== 0 || mayPassAliasesOn(ancestor.__parentResource);
}

/** The types and the name in a URN. */
function pathOf(urn: string): string {
  return urn.split("::").slice(2).join("::");
}
