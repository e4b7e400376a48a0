// Carries Helm charts to a site without internet access. `kubeadm-ha bundle create` copies their archives into the bundle's directory,
// and `bundle unpack` and `bundle check` put them into the chart cache of the machine at the site.
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { archiveOf, cachedArchive } from "../../../config/charts/archive";
import { writeToCache } from "../../../config/charts/cache";
import { Helm } from "../../../config/charts/helm";
import { ociDigestOf } from "../../../config/common/sha256";
import { chartsOf } from "../../../config/facts/charts";
import type { Spec } from "../../../config/schema/spec";
import { readLocalBytes } from "../../../config/sources/readLocalFile";
import { writeAtomically } from "./files";
import { layout, type Manifest } from "./manifest";
import type { BundleSettings } from "./source";

type Charts = Manifest["charts"];

/** The charts that come from a repository, as the bundle's manifest lists them. A chart in a local file travels with the project. */
export function chartsToBundle(spec: Spec): Charts {
  const charts = chartsOf(spec).flatMap(({ chart }) => {
    const { repository: origin, name = "", version = "", digest = "" } = chart;
    // The file's name has the first 12 hexadecimal digits of the digest, which follow "sha256:".
    const file = `${layout.charts}/${name}-${version}-${digest.slice(7, 19)}.tgz`;
    return origin === undefined ? [] : { name, version, origin, digest, file };
  });
  // Several add-ons may use the same chart, which is listed once.
  return [...new Map(charts.map((chart) => [chart.file, chart])).values()];
}

/**
 * Copies the stack's charts into the bundle's directory, except those that are there already with the right digest.
 *
 * @returns the charts for the manifest.
 * @throws Failure
 */
export async function gatherCharts(
  directory: string,
  { spec, passwords }: BundleSettings,
): Promise<Charts> {
  const charts = chartsToBundle(spec);
  const helm = new Helm();
  try {
    for (const { origin: repository, file, ...chart } of charts) {
      const present = readLocalBytes(path.resolve(directory, file));
      if (present !== undefined && ociDigestOf(present) === chart.digest) continue;
      const logins = { registries: spec.registries, passwords };
      const archive = archiveOf(helm, { ...chart, repository }, logins);
      await writeAtomically(path.join(directory, file), (to) =>
        writeFileSync(to, readFileSync(archive.path)),
      );
    }
    return charts;
  } finally {
    helm.remove();
  }
}

/** Puts charts of a bundle into this machine's cache, where a run finds them by their digests. */
export function cacheCharts(directory: string, charts: Charts): void {
  for (const chart of charts) {
    writeToCache(cachedArchive(chart), readFileSync(path.join(directory, chart.file)));
  }
}
