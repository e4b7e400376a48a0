import type { remote } from "@pulumi/command";

import { runStep } from "../engine/command";
import type { HostWithSecrets } from "../hosts/host";
import type { Cluster } from "./cluster";
import { fixedSettings } from "./render/fixedSettings";
import { joinRbac } from "./render/joinRbac";

/** With the setting `adopt`, takes a backup of the running cluster and records it as this stack's. */
export function takeClusterOver(
  { name, spec, kubeadm, pki, etcd, endpointReady, beforeJoins }: Cluster,
  { host, secretsInstalled }: HostWithSecrets,
): remote.Command | undefined {
  if (spec.adopt === undefined) return undefined;
  return runStep(
    `${name}-take-over`,
    "take-over",
    host.target,
    {
      ADDRESS: host.address,
      CLUSTER_ID: pki.clusterId,
      SETTINGS: fixedSettings(kubeadm, spec.etcd.topology),
      JOIN_RBAC: joinRbac(),
      ETCD_TOPOLOGY: spec.etcd.topology,
    },
    {
      parent: beforeJoins,
      dependsOn: [secretsInstalled, ...endpointReady, ...(etcd?.joined ?? [])],
      // A cluster is taken over once, whatever changes later.
      options: { ignoreChanges: ["*"] },
    },
  );
}
