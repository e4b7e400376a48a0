import * as pulumi from "@pulumi/pulumi";

import type { EtcdTopology } from "../../config/schema/spec";
import { problemsText } from "../../config/sources/stackSettings";
import { isInState, outputsInState } from "../engine/existingResources";
import { generatedNames } from "./identity";

/**
 * Refuses a change to or from an existing etcd. `check-members` would be too late: by then the API servers have the other etcd's files.
 * The state shows whose etcd it is, because only a cluster with an existing one has no key of etcd's CA.
 *
 * @param cluster the name of the cluster's component.
 * @throws RunError
 */
export function refuseOtherEtcdOwner(cluster: string, topology: EtcdTopology): void {
  const id = outputsInState(`${cluster}-id`);
  if (id === undefined) return;
  const hasKey =
    "etcd/ca.key" in ((id["keepers"] ?? {}) as object) ||
    isInState(`${cluster}-${generatedNames["etcd/ca"]}`);
  if (hasKey === (topology !== "existing")) return;
  const message = `cannot change ${hasKey ? "to" : "from"} existing; set it back, or create a new cluster: in another stack, or after \`pulumi destroy\``;
  throw new pulumi.RunError(problemsText("The cluster", [{ path: "etcd.topology", message }]));
}
