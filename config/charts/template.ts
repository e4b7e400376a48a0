import { readLocalFile } from "../sources/readLocalFile";
import type { Archive } from "./archive";
import type { ChartEntry } from "./chartsOf";
import { renderingOf, type Rendering } from "./documents";
import type { Helm, HelmResult } from "./helm";

/** What a chart learns of its cluster. */
export interface Capabilities {
  readonly kubernetes: string;
  /** `GROUP/VERSION` and `GROUP/VERSION/KIND`. */
  readonly apis: readonly string[];
}

/** One rendering of a chart. */
export interface TemplateCall extends Capabilities {
  /** They go to Helm's standard input. */
  readonly values: unknown;
  /** Whether the values need not fit the chart's schema. Default: false. */
  readonly skipsSchema?: boolean;
  /** The time zone. Default: UTC. */
  readonly zone?: string;
}

/** Runs `helm template`. @returns the chart's documents, or Helm's error, which may quote the values. */
export function template(
  helm: Helm,
  { release, namespace, chart }: ChartEntry,
  archive: Archive,
  { kubernetes, apis, values, skipsSchema = false, zone }: TemplateCall,
): Rendering | string {
  const { valuesFile, skipCrds = false, apiVersions = [] } = chart;
  const file = helm.write("values.yaml", (valuesFile && readLocalFile(valuesFile)) ?? "");
  const args = [
    ...["template", release, archive.path, "--namespace", namespace, "--skip-tests"],
    ...["--kube-version", kubernetes, "--values", file, "--values", "-"],
    ...[...new Set([...apis, ...apiVersions])].map((api) => `--api-versions=${api}`),
    ...(skipsSchema ? ["--skip-schema-validation"] : []),
  ];
  const run = (...more: string[]): HelmResult => helm.run([...args, ...more], asYaml(values), zone);
  const installed = run(...(skipCrds ? [] : ["--include-crds"]));
  if (installed.error !== undefined) return installed.error;
  // Some charts have their upgrade hooks only in an upgrade. Others refuse an upgrade in which `lookup` does not find their Secret.
  const asks = [...archive.files.values()].some((text) => /\bIs(Upgrade|Install)\b/.test(text));
  const upgraded = asks ? run("--is-upgrade") : installed;
  return renderingOf(
    installed.stdout,
    (upgraded.error === undefined ? upgraded : installed).stdout,
    chart.uninstallHooks,
  );
}

/** JSON is YAML, once the characters are escaped that YAML forbids or takes for line breaks. */
function asYaml(values: unknown): string {
  return JSON.stringify(values ?? {}).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
