// The report that `kubeadm-ha upgrade` prints before it changes anything: the route (one run of `pulumi up` for each version on the way),
// and what the hosts cannot download for it.
import { addChecksumsCommand } from "../../../config/facts/etcdReleases";
import type { Spec } from "../../../config/schema/spec";
import { shellPath } from "../../../config/sources/shellPath";
import type { Download } from "../../shared/downloads/downloads";
import { uncheckedLabel } from "../../shared/gaps/finding";
import type { Gaps } from "../../shared/gaps/gaps";
import { gapLines } from "../../shared/gaps/ofPlan";
import { table } from "../../shared/terminal/table";
import type { Missing } from "./survey";

/** What `kubeadm-ha upgrade --dry-run --json` prints. */
export interface UpgradeReport {
  /** The version of this format. */
  readonly version: 1;
  /** The cluster's version of Kubernetes, as the last successful run has verified it. */
  readonly from: string;
  readonly runs: readonly {
    readonly kubernetes: string;
    /** The release of etcd afterwards; `null` if it is not known. */
    readonly etcd: string | null;
    /** A release that etcd must get first, on its way to `etcd`; `null` if it needs none. */
    readonly intermediateEtcd: string | null;
  }[];
  /** The checksums, packages, images and archives that any run needs and cannot get. One host of each kind is asked. */
  readonly missing: Missing;
  /** A sentence for each API that clients have used, and that a version on the route has removed. */
  readonly removedApis: readonly string[];
  readonly warnings: readonly string[];
  /**
   * A closer check of the first run only, on every host: the "gaps" are what a host cannot download, or could not check.
   * This field is only present if the stack has a mirror, and nothing else prevents the upgrade.
   */
  readonly downloads?: Gaps | undefined;
}

/** Whether the upgrade can begin: no download is missing, and no client uses an API that the route removes. */
export function canBeginUpgrade(report: UpgradeReport): boolean {
  return !lacksDownloads(report) && report.removedApis.length === 0;
}

function lacksDownloads({ missing, downloads }: UpgradeReport): boolean {
  const { checksums, packages, images, archives } = missing;
  if ([checksums, packages, images, archives].some(({ length }) => length > 0)) return true;
  // Of the first run's gaps, only a missing package and an installation that apt refuses (`conflict`) prevent the upgrade. A missing image
  // does not, because it may be an add-on's image that is never used.
  return (downloads?.missing ?? []).some(({ kind }) => kind === "package" || kind === "conflict");
}

/** The report as text: the runs, what is missing for them, and the warnings. */
export function reportText(report: UpgradeReport, spec: Spec & { readonly name: string }): string {
  const { from, runs, missing, removedApis, warnings, downloads } = report;
  const count = runs.length === 1 ? "one run" : `${runs.length} runs`;
  const rows = runs.map(({ kubernetes, etcd, intermediateEtcd }, i) => [
    `${i + 1}.`,
    `Kubernetes ${kubernetes}`,
    etcd === null ? "" : `etcd ${intermediateEtcd ? `${intermediateEtcd}, then ` : ""}${etcd}`,
  ]);
  const checksumsFile = spec.etcd.topology === "external" ? (spec.etcd.checksumsFile ?? "") : "";
  const downloadTable = (all: readonly Download[]): string =>
    table(all.map(({ source, mirror }) => [source, mirror === null ? "" : `belongs at ${mirror}`]));
  const lines = (all: readonly string[]): string => table(all.map((line) => [line]));
  const hasGaps = downloads && downloads.missing.length + downloads.unchecked.length > 0;
  const hasUnchecked = warnings.some((warning) => warning.startsWith(uncheckedLabel));
  const isKnownToLackNothing = !lacksDownloads(report) && !hasGaps && !hasUnchecked;
  return [
    section(`The cluster ${spec.name} goes from Kubernetes ${from} in ${count}:`, table(rows)),
    section(
      `${checksumsFile} lacks checksums of etcd; these commands add them:`,
      lines(
        missing.checksums.map((release) => addChecksumsCommand(release, shellPath(checksumsFile))),
      ),
    ),
    section(
      `${spec.mirror.apt?.url ?? "pkgs.k8s.io"} does not offer these packages to the nodes:`,
      table(missing.packages.map(({ name, version }) => [name, version])),
    ),
    section("The nodes cannot pull these images:", downloadTable(missing.images)),
    section("etcd's hosts cannot fetch these archives:", downloadTable(missing.archives)),
    hasGaps ? section("Downloads of the first run:", lines(gapLines(downloads))) : "",
    isKnownToLackNothing ? "No checksum, package or image is missing.\n" : "",
    section("Clients use APIs that the route removes:", lines(removedApis)),
    ...warnings.map((warning) => `warning: ${warning}\n`),
  ].join("");
}

/** A heading and its indented body. An empty body leaves out the heading too. */
function section(heading: string, body: string): string {
  return body === "" ? "" : `${heading}\n${body.replaceAll(/^(?=.)/gm, "  ")}`;
}
