// The entry point of this directory: renders the Helm charts of the pod network and of the add-ons on this machine. The hosts get plain
// manifests, and never run Helm.
import { builtInAddonProblems } from "../checks/builtInAddonProblems";
import { renderedChartProblems } from "../checks/chartProblems";
import type { Problem } from "../common/problem";
import { ociDigestOf } from "../common/sha256";
import { chartsOf, type ChartEntry } from "../facts/charts";
import { stableApis } from "../facts/stableApis";
import type { Spec } from "../schema/spec";
import { InvalidStackFile, problemsText } from "../settings/stackSettings";
import { cachedContents, readContents, type AddonContents } from "../sources/addonContents";
import { addonsOf, type Addon } from "../sources/addons";
import { secretNamesIn, type ChartSecrets } from "../sources/chartSecrets";
import { readLocalBytes, readLocalFile } from "../sources/readLocalFile";
import type { RegistryPasswords } from "../sources/registryPasswords";
import { archiveOf } from "./archive";
import { cachedRendering } from "./cache";
import { ChartFault } from "./fault";
import { Helm } from "./helm";
import { renderChart, type RenderedChart } from "./renderChart";
import type { Capabilities } from "./template";

/** A rendered chart whose objects have been read. */
export interface KnownChart extends RenderedChart {
  /** The chart's objects, and the APIs that its CRDs add. */
  readonly contents: AddonContents;
}

/** The charts of a stack file. */
export interface RenderedCharts {
  /** The pod network's chart; `undefined` if the pod network is not a chart. */
  readonly network: KnownChart | undefined;
  /** The add-ons' charts, by the names of the add-ons. */
  readonly addons: ReadonlyMap<string, KnownChart>;
}

/** What the charts need of a stack file beside its settings. */
export interface ChartAccess {
  /** The stack file's name, for messages. */
  readonly fileName: string;
  /** The passwords of the registries from which charts are pulled. */
  readonly passwords: RegistryPasswords;
  /** The secret `chartSecrets`; `undefined` if it is not known, or not needed. */
  readonly secrets: ChartSecrets | undefined;
}

/**
 * Renders all charts of a valid stack file, or takes them from the cache. A stack without charts needs no Helm, and a stack whose charts
 * are all in the cache needs no network.
 *
 * @throws InvalidStackFile with the problem of each chart.
 */
export function renderCharts(spec: Spec, access: ChartAccess): RenderedCharts {
  const entries = chartsOf(spec);
  if (entries[0] === undefined) return { network: undefined, addons: new Map() };
  const throwIfAny = (problems: Problem[]): void => {
    if (problems.length > 0)
      throw new InvalidStackFile(problemsText(access.fileName, problems), problems);
  };
  const addons = addonsOf(spec);
  const helm = new Helm();
  try {
    // A missing or outdated Helm is reported once, at the first chart's place in the stack file.
    throwIfAny(catchChartFault(entries[0].path, () => helm.requireVersion()));
    const { charts, addonContents, problems } = renderInOrder(helm, addons, spec, access);
    throwIfAny(problems);

    // These checks need the rendered objects. `shown` is the rendering with placeholders instead of secrets, so no message can leak one.
    const shownAddons = addons.map((addon) => charts.addons.get(addon.name)?.shown ?? addon);
    const objects = addonContents.map((contents) => contents.objects);
    throwIfAny([
      ...renderedChartProblems(spec, shownAddons, objects),
      ...builtInAddonProblems(spec, addonContents),
    ]);
    return charts;
  } finally {
    helm.remove();
  }
}

/** Goes through the pod network and the add-ons in the order in which they are applied, so that each chart sees all earlier CRDs. */
function renderInOrder(
  helm: Helm,
  addons: readonly Addon[],
  spec: Spec,
  access: ChartAccess,
): { charts: RenderedCharts; addonContents: AddonContents[]; problems: Problem[] } {
  const { cni } = spec.network;
  const networkManifest = cni.plugin === "manifest" ? readLocalFile(cni.file) : undefined;
  // The loop treats the pod network as a first add-on with the name "". A chart's `entry.addon` is `undefined` for the pod network.
  const networkAsAddon: Addon = { name: "", manifest: networkManifest ?? "" };
  const entries = chartsOf(spec);

  let networkChart: KnownChart | undefined;
  const addonCharts = new Map<string, KnownChart>();
  const contents: AddonContents[] = [];
  const problems: Problem[] = [];
  for (const addon of [networkAsAddon, ...addons]) {
    const entry = entries.find(
      (candidate) => (candidate.addon ?? networkAsAddon.name) === addon.name,
    );
    if (entry === undefined) {
      // A plain manifest is not rendered, but later charts must see the APIs of its CRDs.
      contents.push(cachedContents(addon));
      continue;
    }
    // Helm renders without a cluster, so it is told which APIs exist: those of Kubernetes, and those of the earlier CRDs.
    const apis = [...stableApis, ...contents.flatMap((earlier) => earlier.apis)];
    const render = (): void => {
      const chart = cachedOrRenderedChart(
        helm,
        entry,
        { kubernetes: spec.kubernetes.version, apis },
        spec,
        access,
      );
      if (addon === networkAsAddon) networkChart = chart;
      else addonCharts.set(addon.name, chart);
      contents.push(chart.contents);
    };
    problems.push(...catchChartFault(entry.path, render));
  }
  // The first item is the pod network's. If a chart has failed, items are missing, but the caller then only uses `problems`.
  const [, ...addonContents] = contents;
  return { charts: { network: networkChart, addons: addonCharts }, addonContents, problems };
}

/** Takes a chart from the cache, or renders it. @throws ChartFault */
function cachedOrRenderedChart(
  helm: Helm,
  entry: ChartEntry,
  cluster: Capabilities,
  { registries }: Spec,
  { passwords, secrets }: ChartAccess,
): KnownChart {
  const { chart } = entry;
  const fileDigests = [chart.file, chart.valuesFile].map((file) => {
    const bytes = file === undefined ? undefined : readLocalBytes(file);
    return bytes && ociDigestOf(bytes);
  });
  const usedSecrets = secretNamesIn(chart.values).flatMap((name) => secrets?.[name] ?? []);
  // `inputs` and `usedSecrets` form the cache key. The entry's path, such as `addons[2].chart`, is left out, so that reordering the
  // add-ons does not by itself render a chart again.
  const inputs = [helm.version, { ...entry, path: undefined }, fileDigests, cluster];
  const cached = cachedRendering(inputs, usedSecrets, () => {
    const archive = archiveOf(helm, chart, { registries, passwords });
    const { applied, shown, cautions } = renderChart(helm, entry, archive, cluster, secrets);
    // Without secrets, `shown` is the same as `applied`, and is not cached a second time.
    if (usedSecrets.length === 0) return { applied, cautions, contents: readContents(applied) };
    return { applied, cautions, shown, contents: readContents(applied, shown) };
  });
  return { ...cached, shown: cached.shown ?? cached.applied };
}

/** Runs `act`, and returns its ChartFault as a problem at the chart's `path` in the stack file. The list is empty if `act` succeeds. */
function catchChartFault(path: string, act: () => void): Problem[] {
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
