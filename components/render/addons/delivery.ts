// The step `apply-manifests` applies the add-ons. Their manifests can be large and secret, so they are not among the step's parameters,
// which Pulumi's state would keep. This file packs them into a text that the step gets separately, the "delivery".
import { gzipSync } from "node:zlib";

import { sha256Of } from "../../../config/common/sha256";
import type { Addon } from "../../../config/sources/addons";
import type { AddonSummary } from "../../state/addonSummaries";
import { removedReleases } from "./due";

/**
 * What decides which add-ons the step applies. An add-on is "due" if this run must apply it, for example because it has changed. The step
 * also applies the add-ons that a failed run has touched, which only the cluster knows.
 */
export interface DeliveryFacts {
  /** The summaries of the stack file's add-ons, in the same order as the add-ons. A summary has a digest in place of the manifest. */
  readonly wanted: readonly AddonSummary[];
  /** The add-ons of the last run. */
  readonly former: readonly AddonSummary[];
  /** The add-ons that are due. */
  readonly due: readonly AddonSummary[];
  /** Whether metrics-server is due. It is not among the add-ons, but the same step applies it. */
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
    // The later owner of a bootstrap also gets the objects and Helm hooks of the add-on's previous manifest. `formerObjects` lists them, so
    // the step keeps them.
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
  // To notice changes, the step keeps a digest (a "mark") of each applied manifest in the cluster. If the cluster has no mark for
  // metrics-server yet, the step uses this one instead.
  const formerMetricsMark = sha256Of(formerMetrics);
  return [{ isMetricsDue, formerMetricsMark, uninstalls }, ...lines]
    .map((line) => JSON.stringify(line))
    .join("\n");
}
