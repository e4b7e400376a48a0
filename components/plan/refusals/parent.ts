import type { Objection } from "../../../config/failure";
import { clusterType } from "../../state/urns";
import type { Situation } from "../situation";

/** Refuses a component with another parent and no alias. To Pulumi it is a new cluster, and the former one is to be erased. */
export function parentRefusals({ state }: Situation): Objection[] {
  const { unaliasedUrn: urn } = state.surroundings;
  if (urn === undefined) return [];
  const hadParent = !urn.includes(`::${clusterType}::`);
  const alias = hadParent ? `"${urn}"` : "{ parent: pulumi.rootStackResource }";
  return [
    {
      problem: `the component ${state.cluster} has another parent than in the state, so Pulumi would erase its hosts and delete its CAs`,
      fix: `give the component the option \`aliases: [${alias}]\`, or its former parent`,
    },
  ];
}
