import * as pulumi from "@pulumi/pulumi";

import type { EtcdTopology } from "../../config/schema/spec";
import { problemsText } from "../../config/sources/stackSettings";
import type { StackState } from "../plan/state";

/**
 * Refuses a change to or from an existing etcd. `check-members` would be too late: by then the API servers have the other etcd's files.
 * The cluster's id keeps whose etcd it is.
 *
 * @throws RunError
 */
export function refuseOtherEtcdOwner({ identity }: StackState, topology: EtcdTopology): void {
  if (identity === undefined) return;
  const wasExisting = identity["etcd"] === "existing";
  if (wasExisting === (topology === "existing")) return;
  const message = `cannot change ${wasExisting ? "from" : "to"} existing; set it back, or run \`kubeadm-ha release\` and adopt the cluster in a new stack`;
  throw new pulumi.RunError(problemsText("The cluster", [{ path: "etcd.topology", message }]));
}
