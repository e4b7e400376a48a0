import * as pulumi from "@pulumi/pulumi";

import type { EtcdTopology } from "../../config/schema/spec";
import { problemsText } from "../../config/sources/stackSettings";
import { outputsInState } from "../engine/existingResources";

/**
 * Refuses a change to or from an existing etcd. `check-members` would be too late: by then the API servers have the other etcd's files.
 * The cluster's id keeps whose etcd it is.
 *
 * @param cluster the name of the cluster's component.
 * @throws RunError
 */
export function refuseOtherEtcdOwner(cluster: string, topology: EtcdTopology): void {
  const id = outputsInState(`${cluster}-id`);
  if (id === undefined) return;
  const { etcd } = (id["keepers"] ?? {}) as { readonly etcd?: string };
  const wasExisting = etcd === "existing";
  if (wasExisting === (topology === "existing")) return;
  const message = `cannot change ${wasExisting ? "from" : "to"} existing; set it back, or run \`kubeadm-ha release\` and adopt the cluster in a new stack`;
  throw new pulumi.RunError(problemsText("The cluster", [{ path: "etcd.topology", message }]));
}
