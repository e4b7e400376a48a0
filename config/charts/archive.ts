// Gets a Helm chart's .tgz archive, checks its version and digest against the stack file, and unpacks its files into memory.
import { dirname, join } from "node:path";

import { FAILSAFE_SCHEMA } from "js-yaml";
import { entriesSync } from "tar";

import { ociDigestOf } from "../common/sha256";
import { valueAt } from "../common/tree";
import { tryLoadYaml } from "../common/yaml";
import type { ChartSpec } from "../schema/chart";
import { readLocalBytes, whyUnreadable } from "../sources/readLocalFile";
import { chartCache, writeToCache } from "./cache";
import { downloadChart, type RegistryLogins } from "./download";
import { ChartFault } from "./fault";
import type { Helm } from "./helm";

/** A chart's archive whose digest is that of the stack file. */
export interface Archive {
  /** The path of the archive's copy in Helm's private directory. */
  readonly path: string;
  /** The texts of the files, by their paths in the chart. A packed subchart appears as a directory, such as `charts/a-1.0.0.tgz/`. */
  readonly files: ReadonlyMap<string, string>;
}

/**
 * Takes a chart's archive from its file, from the cache or from its repository. The archive must have the digest in the stack file, so the
 * result does not depend on what this machine has cached.
 *
 * @throws ChartFault
 */
export function archiveOf(helm: Helm, chart: ChartSpec, logins: RegistryLogins): Archive {
  const { file, name, version, digest: pinnedDigest } = chart;
  const bytes = file === undefined ? cachedOrDownloaded(helm, chart, logins) : readLocalBytes(file);
  const chartLabel = file ?? `${name ?? ""} ${version ?? ""}`;
  if (bytes === undefined)
    throw new ChartFault(whyUnreadable(chartLabel) ?? "cannot be read", "file");
  const path = helm.write("chart.tgz", bytes);
  const files = unpack(bytes);
  const archiveVersion = versionIn(files);
  if (archiveVersion === undefined) {
    const fix = "`helm pull` and `helm package` write one";
    throw new ChartFault(`${chartLabel} is not the archive of a chart; ${fix}`);
  }
  if (version !== undefined && archiveVersion.replace(/^v/, "") !== version.replace(/^v/, "")) {
    throw new ChartFault(
      `the archive of ${chartLabel} has the version ${archiveVersion}; set that, or take another archive`,
      "version",
    );
  }
  const digest = ociDigestOf(bytes);
  if (pinnedDigest === undefined) {
    const message = `is missing; to pin the archive that ${chartLabel} has now, set \`digest: ${digest}\``;
    throw new ChartFault(message, "digest");
  }
  if (pinnedDigest !== digest) {
    const message = `${chartLabel} has another digest. If you have chosen another chart or version, set \`digest: ${digest}\`. If not, the chart has changed under its version: find out why before you trust it`;
    throw new ChartFault(message, "digest");
  }
  return { path, files };
}

/** An archive's path in the cache. It includes the version, so that a new `version` with the old `digest` does not find the old archive. */
export function cachedArchive({ name, version, digest = "" }: ChartSpec): string {
  return join(chartCache(), `${name ?? ""}-${version ?? ""}-${digest.replace("sha256:", "")}.tgz`);
}

function cachedOrDownloaded(helm: Helm, chart: ChartSpec, logins: RegistryLogins): Buffer {
  const { digest } = chart;
  const cached = digest === undefined ? undefined : readLocalBytes(cachedArchive(chart));
  if (cached !== undefined && ociDigestOf(cached) === digest) return cached;
  const bytes = downloadChart(helm, chart, logins);
  // The download is cached under its real digest. The caller checks whether that is the pinned one.
  const file = cachedArchive({ ...chart, digest: ociDigestOf(bytes) });
  try {
    writeToCache(file, bytes);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    throw new ChartFault(
      `the cache ${dirname(file)} cannot be written (${code}); name another directory in the variable KUBEADM_HA_CHART_CACHE`,
    );
  }
  return bytes;
}

/** Reads an archive's files into memory, with those of its packed subcharts. A damaged archive has no files. */
function unpack(archive: Uint8Array): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  try {
    for (const entry of entriesSync(archive, { strict: true })) {
      if (entry.type === "Directory") continue;
      // Every path begins with a directory that has the chart's name, which is dropped.
      const path = entry.path.replace(/^[^/]*\//, "");
      // Only a .tgz directly in a `charts/` directory is a subchart.
      if (/^(charts\/[^/]+\/)*charts\/[^/]+\.tgz$/.test(path)) {
        for (const [name, text] of unpack(entry.bytes())) files.set(`${path}/${name}`, text);
      } else files.set(path, Buffer.from(entry.bytes()).toString());
    }
  } catch {
    return new Map();
  }
  return files;
}

/** Returns the version in Chart.yaml; `undefined` if that file is missing, is invalid, or has no version. */
function versionIn(files: Archive["files"]): string | undefined {
  // The failsafe schema reads every value as text, so the version 1.10 does not become the number 1.1.
  const chart = tryLoadYaml(files.get("Chart.yaml") ?? "", { schema: FAILSAFE_SCHEMA, json: true });
  const version = valueAt(chart, "version");
  return typeof version === "string" ? version : undefined;
}
