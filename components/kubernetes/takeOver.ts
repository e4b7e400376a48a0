import type { remote } from "@pulumi/command";

import { runStep, type StepInputs } from "../engine/command";
import { existingEtcdParameters } from "../etcd/existingEtcd";
import { adoptParameter } from "../hosts/adoptParameter";
import type { HostWithSecrets } from "../hosts/host";
import type { Cluster } from "./cluster";
import { fixedSettings } from "./render/fixedSettings";
import { joinRbac } from "./render/accessRbac";

/** What a step needs to give a cluster the record and the roles that `init` would have. */
export function recordParameters({
  spec,
  kubeadm,
  pki,
}: Cluster): Pick<StepInputs<"take-over">, "CLUSTER_ID" | "SETTINGS" | "JOIN_RBAC"> {
  return {
    CLUSTER_ID: pki.clusterId,
    SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
    JOIN_RBAC: joinRbac(pki.keys.credentials),
  };
}

/** With the setting `adopt`, takes a backup of the running cluster and records it as this stack's. */
export function takeClusterOver(
  cluster: Cluster,
  { host, secretsInstalled }: HostWithSecrets,
): remote.Command | undefined {
  const { name, spec, state, etcd, endpointReady, beforeJoins } = cluster;
  // The step stays, so that the removal of the section is no change.
  if (spec.adopt === undefined && !state.has("take-over")) return undefined;
  const wasOurs = adoptParameter(spec, host.name).ADOPT === undefined;
  return runStep(
    `${name}-take-over`,
    "take-over",
    host.target,
    {
      ADDRESS: host.address,
      ...recordParameters(cluster),
      CREDENTIALS: String(cluster.pki.keys.credentials),
      ETCD_TOPOLOGY: spec.etcd.topology,
      ...(spec.backup.enabled && existingEtcdParameters(spec)),
      ...(wasOurs && spec.restore !== undefined && { RESTORE_FOLLOWS: "yes" as const }),
    },
    {
      parent: beforeJoins,
      dependsOn: [secretsInstalled, ...endpointReady, ...(etcd?.joined ?? [])],
      // It warns if such an etcd gives no snapshot.
      publicOutput: spec.etcd.topology === "existing",
      // A cluster is taken over once, whatever changes later.
      options: { ignoreChanges: ["*"] },
    },
  );
}
