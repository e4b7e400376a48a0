import type { remote } from "@pulumi/command";

import { runStep } from "../../engine/command";
import { etcdGuard } from "../../render/etcd/guard";
import type { Cluster } from "./cluster";

/**
 * Gives each API server of an external etcd its guard (docs/develop/design.md#the-guards).
 *
 * @param verified the smoke test. It keeps the first control plane node busy, and follows every change of etcd's members.
 */
export function guardApiServers(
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
