import { renderedChartProblems } from "../checks/chartProblems";
import type { Problem } from "../checks/problem";
import { stableApis } from "../facts/stableApis";
import type { Spec } from "../schema/spec";
import { addonsOf, apisDefinedBy } from "../sources/addons";
import type { ChartSecrets } from "../sources/chartSecrets";
import { readManifest } from "../sources/manifest";
import { readLocalFile } from "../sources/readLocalFile";
import type { RegistryPasswords } from "../sources/registryPasswords";
import { InvalidStackFile, problemsText } from "../sources/stackSettings";
import { archiveOf } from "./archive";
import { chartsOf, type ChartEntry } from "./chartsOf";
import { ChartFault } from "./fault";
import { Helm } from "./helm";
import { renderChart, type RenderedChart } from "./renderChart";

/** The charts of a stack file. */
export interface RenderedCharts {
  /** `undefined` unless the pod network is a chart. */
  readonly network: RenderedChart | undefined;
  /** By the names of their add-ons. */
  readonly addons: ReadonlyMap<string, RenderedChart>;
}

/** What the charts need of a stack file beside its settings. */
export interface ChartAccess {
  /** The stack file's name, for messages. */
  readonly fileName: string;
  readonly passwords: RegistryPasswords;
  /** `undefined` if they are not known, or not needed. */
  readonly secrets: ChartSecrets | undefined;
}

/**
 * Renders all charts of a valid stack file. Without a chart it needs no Helm, and with all charts in the cache no network.
 *
 * @throws InvalidStackFile with the problem of each chart.
 */
export function renderCharts(spec: Spec, access: ChartAccess): RenderedCharts {
  const entries = chartsOf(spec);
  const rendered = new Map<string | undefined, RenderedChart>();
  const problems = entries.length === 0 ? [] : renderAll(entries, spec, access, rendered);
  if (problems.length > 0) {
    throw new InvalidStackFile(problemsText(access.fileName, problems), problems);
  }
  const addons = [...rendered].filter(
    (one): one is [string, RenderedChart] => one[0] !== undefined,
  );
  return { network: rendered.get(undefined), addons: new Map(addons) };
}

/** Fills `rendered`, in which the pod network has no name. */
function renderAll(
  entries: readonly ChartEntry[],
  spec: Spec,
  { passwords, secrets }: ChartAccess,
  rendered: Map<string | undefined, RenderedChart>,
): Problem[] {
  const shown = (name: string | undefined): RenderedChart["shown"] | undefined =>
    rendered.get(name)?.shown;
  const helm = new Helm();
  try {
    const missing = problemsOf(entries[0]?.path ?? "", () => helm.requireVersion());
    if (missing.length > 0) return missing;
    const problems = entries.flatMap((entry) =>
      problemsOf(entry.path, () => {
        const archive = archiveOf(helm, entry.chart, { registries: spec.registries, passwords });
        const apis = [...stableApis, ...earlierApis(entry, spec, shown)];
        const cluster = { kubernetes: spec.kubernetes.version, apis };
        rendered.set(entry.addon, renderChart(helm, entry, archive, cluster, secrets));
      }),
    );
    return problems.length > 0 ? problems : renderedChartProblems(spec, addonsOf(spec, shown));
  } finally {
    helm.remove();
  }
}

/** The APIs that the pod network and the add-ons before a chart define. */
function earlierApis(
  { addon }: ChartEntry,
  spec: Spec,
  shown: (name: string | undefined) => RenderedChart["shown"] | undefined,
): string[] {
  if (addon === undefined) return [];
  const { cni } = spec.network;
  const addons = spec.addons.slice(
    0,
    spec.addons.findIndex(({ name }) => name === addon),
  );
  return [
    (cni.plugin === "manifest" ? readLocalFile(cni.file) : shown(undefined)?.manifest) ?? "",
    ...addonsOf({ addons }, shown).map(({ manifest }) => manifest),
  ].flatMap(apisIn);
}

const knownApis = new Map<string, readonly string[]>();

/** Large CRDs take a second to parse, and every later chart asks for them. */
function apisIn(manifest: string): readonly string[] {
  const apis = knownApis.get(manifest) ?? apisDefinedBy(readManifest(manifest).objects);
  knownApis.set(manifest, apis);
  return apis;
}

function problemsOf(path: string, act: () => void): Problem[] {
  try {
    act();
    return [];
  } catch (error) {
    if (!(error instanceof ChartFault)) throw error;
    return [
      { path: error.key === undefined ? path : `${path}.${error.key}`, message: error.message },
    ];
  }
}
