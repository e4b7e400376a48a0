import { gzipSync } from "node:zlib";

import { sha256Of } from "../../../config/common/sha256";
import type { Addon } from "../../../config/sources/addons";
import type { AddonSummary } from "../../state/addonSummaries";
import { removedReleases } from "./due";

/** What decides about the add-ons of a run. */
export interface DeliveryFacts {
  /** The summaries of the add-ons, in the same order. */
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
 * Builds what the step `apply-manifests` gets beside its parameters, and what no state has. Its first line is about the run, and each further line has an
 * add-on in JSON, with its manifest compressed. It may have secrets.
 */
export function deliveryOf(
  addons: readonly Addon[],
  { wanted, former, due, isMetricsDue, formerMetrics }: DeliveryFacts,
): string {
  const lines = addons.map(({ manifest, ...addon }, index) => {
    const before = addon.bootstrap && former.find(({ name }) => name === addon.name);
    return {
      addon,
      digest: wanted[index]?.digest,
      isDue: due.some(({ name }) => name === addon.name),
      // The new owner also gets the objects that only the add-on's former manifest has.
      formerObjects: before
        ? [before.objects, ...Object.values(before.release?.hooks ?? {})].flat()
        : [],
      packed: gzipSync(manifest).toString("base64"),
    };
  });
  const uninstalls = removedReleases(former, wanted).flatMap(({ namespace, release }) =>
    release?.uninstallHooks ? `${namespace ?? ""} ${release.name}` : [],
  );
  const formerMetricsMark = sha256Of(formerMetrics);
  return [{ isMetricsDue, formerMetricsMark, uninstalls }, ...lines]
    .map((line) => JSON.stringify(line))
    .join("\n");
}
