import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { etcdGuard } from "../../render/etcd/guard";
import type { Cluster } from "./cluster";

/**
 * With an external etcd, installs a guard on each control plane node: a service that watches etcd's members, and resets the API server's
 * connections to a sick member, so that the API server uses the others (docs/develop/design.md#the-guards).
 *
 * @param verified the smoke test. The guards are installed after it, because all changes of etcd's members are done by then. The test also
 *   occupies the first control plane node, which runs only one step at a time.
 */
export function guardApiServersIfExternalEtcd(
  { spec, controlPlanes, afterJoins }: Cluster,
  verified: remote.Command,
): remote.Command[] {
  const { etcd } = spec;
  if (etcd.topology !== "external") return [];
  return controlPlanes.map(({ host }) =>
    runStep(host, "configure-etcd-guard", {
      parameters: { GUARD_PROGRAM: etcdGuard(spec, etcd, host) },
      parent: afterJoins,
      dependsOn: [verified],
    }),
  );
}
