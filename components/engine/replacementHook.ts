// Refuses `pulumi up --replace` for resources whose replacement would harm the cluster.
import * as pulumi from "@pulumi/pulumi";

import { nameIn } from "../state/urns";

/**
 * Why a resource must not be replaced.
 *
 * - `identity`: the cluster's keys, CAs and id are created once. New ones would break a running cluster.
 * - `record`: the resource has outputs that later runs read, and that a failed replacement would lose (`RecordKeeper`).
 * - `maintenance`: nothing may contact the host. Its claim would be released and not renewed, so the old teardown would erase the host.
 */
export type KeepReason = "identity" | "record" | "maintenance";

/**
 * Returns a hook that fails when Pulumi creates a resource that the state already has. `ignoreChanges` protects such resources from new
 * inputs, but not from `--replace` and `pulumi state taint`. The hook already fails in the preview, before a host is contacted.
 *
 * @param cluster the name of the cluster's component.
 * @param existing the URNs that the state had when the run began.
 */
export function replacementHook(
  cluster: string,
  reason: KeepReason,
  existing: ReadonlySet<string>,
): pulumi.ResourceHook {
  return new pulumi.ResourceHook(
    `kubeadm-ha-keep-${reason}-${cluster}`,
    ({ urn }) => {
      if (existing.has(urn)) throw new Error(replacementRefusal(urn, reason, cluster));
    },
    { onDryRun: true },
  );
}

/** The message for a resource that is about to be replaced. */
export function replacementRefusal(urn: string, reason: KeepReason, cluster: string): string {
  const name = nameIn(urn);
  const explained = {
    identity:
      "is part of the cluster's identity and cannot be replaced: no node would accept the new one; nothing was changed\n" +
      "  fix: to run all steps again, only replace Commands: pulumi up --replace '**Command::*'; to rotate keys, follow kubeadm-ha/docs/operate/replacing-keys.md",
    record:
      "keeps what later runs must know about the cluster, and cannot be replaced; nothing was changed\n" +
      "  fix: to run all steps again, only replace Commands: pulumi up --replace '**Command::*'",
    maintenance:
      "belongs to a host with `maintenance: true` or `gone: true`, whose steps cannot run again; nothing was changed\n" +
      `  fix: if the host is back, remove \`maintenance: true\`; or replace Commands of other hosts only, each by its whole name: pulumi up --replace '**Command::${cluster}-HOST-STEP'`,
  };
  return `${name} ${explained[reason]}\n  (if it was marked by \`pulumi state taint\`: pulumi state untaint '${urn}')`;
}
