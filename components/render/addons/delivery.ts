// The add-ons' manifests can be large and secret, so they are not parameters of the step `apply-manifests`, which Pulumi's state would
// keep. This file packs them into a separate delivery for that step.
import { gzipSync } from "node:zlib";

import { sha256Of } from "../../../config/common/sha256";
import type { Addon } from "../../../config/sources/addons";
import type { AddonSummary } from "../../state/addonSummaries";
import { removedReleases } from "./due";

/** What decides which add-ons the step applies. The step also applies those that a failed run has touched, which only the cluster knows. */
export interface DeliveryFacts {
  /** The summaries of the wanted add-ons, in the same order as the add-ons. */
  readonly wanted: readonly AddonSummary[];
  /** The add-ons of the last run. */
  readonly former: readonly AddonSummary[];
  /** The add-ons that are applied in any case. */
  readonly due: readonly AddonSummary[];
  /** Whether metrics-server is applied in any case. */
  readonly isMetricsDue: boolean;
  /** The manifest of metrics-server in the last run. */
  readonly formerMetrics: string;
}

/**
 * Builds the delivery, which may contain secrets. Its first line is about the run as a whole. Each further line has one add-on in JSON,
 * with its manifest compressed.
 */
export function deliveryOf(
  addons: readonly Addon[],
  { wanted, former, due, isMetricsDue, formerMetrics }: DeliveryFacts,
): string {
  const lines = addons.map(({ manifest, ...addon }, index) => {
    // An add-on with `bootstrap: true` is only installed if it is missing, and then left to another owner, such as a GitOps program. That
    // owner also gets the objects and hooks of the add-on's previous manifest, so the step must not prune them.
    const previous = addon.bootstrap ? former.find(({ name }) => name === addon.name) : undefined;
    const previousHooks = Object.values(previous?.release?.hooks ?? {}).flat();
    return {
      addon,
      digest: wanted[index]?.digest,
      isDue: due.some(({ name }) => name === addon.name),
      formerObjects: [...(previous?.objects ?? []), ...previousHooks],
      packed: gzipSync(manifest).toString("base64"),
    };
  });
  // These are the removed charts whose uninstall hooks are to run, each as "NAMESPACE RELEASE".
  const uninstalls = removedReleases(former, wanted).flatMap(({ namespace, release }) =>
    release?.uninstallHooks ? `${namespace ?? ""} ${release.name}` : [],
  );
  // The cluster records a digest (a "mark") of each manifest that was applied. If metrics-server has none yet, the step uses this digest.
  const formerMetricsMark = sha256Of(formerMetrics);
  return [{ isMetricsDue, formerMetricsMark, uninstalls }, ...lines]
    .map((line) => JSON.stringify(line))
    .join("\n");
}
