// Renders one of the stack file's charts with `helm template`, on the user's machine.
import type { ChartEntry } from "../facts/charts";
import { readLocalFile } from "../sources/readLocalFile";
import type { Archive } from "./archive";
import { renderingOf, type Rendering } from "./documents";
import type { Helm, HelmResult } from "./helm";

/** What a chart learns of its cluster. */
export interface Capabilities {
  /** The version of Kubernetes. */
  readonly kubernetes: string;
  /** The APIs that the cluster serves, as `GROUP/VERSION` and `GROUP/VERSION/KIND`. */
  readonly apis: readonly string[];
}

/** The input for one rendering of a chart. */
export interface TemplateCall extends Capabilities {
  /** The chart's values, which go to Helm's standard input. */
  readonly values: unknown;
  /** Whether the values need not fit the chart's schema. Default: false. */
  readonly skipsSchema?: boolean;
  /** The time zone in which Helm runs. Callers render in two zones to find out whether a chart uses the time. Default: UTC. */
  readonly zone?: string;
}

/** The input for one run of Helm. A rendering can take two runs: an installation and an upgrade. */
export interface HelmCall extends TemplateCall {
  /** The value of `.Release.IsUpgrade`. Default: false. */
  readonly isUpgrade?: boolean;
  /** Whether Helm also prints the directories `crds/`. Default: false. */
  readonly includesCrds?: boolean;
  /** A text that replaces the contents of the chart's `valuesFile`. */
  readonly valuesFile?: string;
}

/** Helm's error message, which takes the place of a rendering that has failed. It may quote the chart's values. */
export type HelmError = string;

/** Whether a rendering has failed. */
export function isHelmError(result: Rendering | HelmError): result is HelmError {
  return typeof result === "string";
}

/** Renders a chart into its objects and hooks. The objects always come from a rendering as an installation. */
export function renderWithHelm(
  helm: Helm,
  entry: ChartEntry,
  archive: Archive,
  call: TemplateCall,
): Rendering | HelmError {
  const run = (overrides: Partial<HelmCall>): HelmResult =>
    runHelmTemplate(helm, entry, archive.path, { ...call, ...overrides });
  const asInstall = run({ includesCrds: entry.chart.skipCrds !== true });
  if (asInstall.error !== undefined) return asInstall.error;
  // Some charts only render their upgrade hooks in an upgrade. So a chart that reads `.Release.IsUpgrade` or `.Release.IsInstall` is
  // rendered a second time, as an upgrade. Packed subcharts (.tgz) are not searched for these words: finding more hooks would change the
  // revision of releases that are installed already. The plan warns of the hooks of such subcharts instead.
  const readsIsUpgrade = [...archive.files].some(
    ([path, text]) => !path.includes(".tgz/") && /\bIs(Upgrade|Install)\b/.test(text),
  );
  const asUpgrade = readsIsUpgrade ? run({ isUpgrade: true }) : asInstall;
  // Some charts fail in an upgrade because Helm's `lookup` does not find their Secret. Their hooks then come from the installation.
  const forUpgradeHooks = asUpgrade.error === undefined ? asUpgrade : asInstall;
  return renderingOf(asInstall.stdout, {
    upgraded: forUpgradeHooks.stdout,
    runsUninstallHooks: entry.chart.uninstallHooks,
  });
}

/** Runs `helm template`. @param path the chart's archive or directory. */
export function runHelmTemplate(
  helm: Helm,
  entry: ChartEntry,
  path: string,
  call: HelmCall,
): HelmResult {
  const { release, namespace, chart } = entry;
  const file = helm.write("values.yaml", call.valuesFile ?? valuesFileOf(entry));
  const apis = new Set([...call.apis, ...(chart.apiVersions ?? [])]);
  // Helm gets two sets of values: the chart's `valuesFile`, and `call.values` on standard input ("-"). The second set wins.
  const args = [
    "template",
    release,
    path,
    "--namespace",
    namespace,
    "--skip-tests",
    "--kube-version",
    call.kubernetes,
    "--values",
    file,
    "--values",
    "-",
    ...[...apis].map((api) => `--api-versions=${api}`),
  ];
  if (call.skipsSchema) args.push("--skip-schema-validation");
  if (call.includesCrds) args.push("--include-crds");
  if (call.isUpgrade) args.push("--is-upgrade");
  return helm.run(args, asYaml(call.values), call.zone);
}

/** The text of a chart's `valuesFile`; empty if it has none. */
export function valuesFileOf({ chart: { valuesFile } }: ChartEntry): string {
  return (valuesFile && readLocalFile(valuesFile)) ?? "";
}

/** The outermost template that an error of Helm names, by its path in the chart. */
export function failedTemplateIn(error: string): string | undefined {
  // In `shop/charts/db/templates/secret.yaml:12:3`, the path is what follows the chart's name, up to the colon.
  return /[^\s(/]+\/((?:charts\/[^/]+\/)*templates\/[^:]+):/.exec(error)?.[1];
}

/** Writes values as JSON, which is valid YAML too. The characters that YAML forbids, or reads as line breaks, are escaped. */
function asYaml(values: unknown): string {
  return JSON.stringify(values ?? {}).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
