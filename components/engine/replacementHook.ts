// Refuses `pulumi up --replace` for resources whose replacement would harm the cluster.
import * as pulumi from "@pulumi/pulumi";

import { failureText } from "../../config/common/failure";
import { nameIn } from "../state/urns";

/**
 * Why a resource must not be replaced.
 *
 * - `identity`: the resource is one of the cluster's keys or CAs, or its id. These are created once, and new ones would break the cluster.
 * - `record`: later runs read the resource's outputs (see `RecordKeeper`). A run that fails during the replacement would lose them.
 * - `maintenance`: the resource belongs to a host that nothing may contact. A replacement would delete the host's claim and could not
 *   create it again. Without that file, the teardown would erase the host.
 */
export type KeepReason = "identity" | "record" | "maintenance";

/**
 * Returns a hook that Pulumi calls before it creates a protected resource. If the state already has that resource, the creation is a
 * replacement, and the hook fails. `onDryRun` makes it fail in the preview, before a host is contacted.
 *
 * The option `ignoreChanges` is not enough: it keeps new inputs from replacing a resource, but not `--replace` or `pulumi state taint`.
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

/** Returns the error message that refuses the replacement of the resource with this URN. */
export function replacementRefusal(urn: string, reason: KeepReason, cluster: string): string {
  const name = nameIn(urn);
  const replaceCommands =
    "to run all steps again, only replace Commands: pulumi up --replace '**Command::*'";
  const { problem, fix } = {
    identity: {
      problem:
        "is part of the cluster's identity and cannot be replaced: no node would accept the new one",
      fix: `${replaceCommands}; to rotate keys, follow kubeadm-ha/docs/operate/replacing-keys.md`,
    },
    record: {
      problem: "keeps what later runs must know about the cluster, and cannot be replaced",
      fix: replaceCommands,
    },
    maintenance: {
      problem:
        "belongs to a host with `maintenance: true` or `gone: true`, whose steps cannot run again",
      fix: `if the host is back, remove \`maintenance: true\`; or replace Commands of other hosts only, each by its whole name: pulumi up --replace '**Command::${cluster}-HOST-STEP'`,
    },
  }[reason];
  const refusal = failureText(`${name} ${problem}; nothing was changed`, fix);
  return `${refusal}\n  (if it was marked by \`pulumi state taint\`: pulumi state untaint '${urn}')`;
}
