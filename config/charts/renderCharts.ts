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
import { knownContents, readContents, type AddonContents } from "../sources/addonContents";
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
  const rendered = new Map<string | undefined, KnownChart>();
  const problems = entries.length === 0 ? [] : renderAll(entries, spec, access, rendered);
  if (problems.length > 0) {
    throw new InvalidStackFile(problemsText(access.fileName, problems), problems);
  }
  const addons = [...rendered].filter(
    (pair): pair is [string, KnownChart] => pair[0] !== undefined,
  );
  return { network: rendered.get(undefined), addons: new Map(addons) };
}

/** Fills `rendered`, in which the pod network's key is `undefined`. Each chart sees the CRDs of everything that is applied before it. */
function renderAll(
  entries: readonly ChartEntry[],
  spec: Spec,
  access: ChartAccess,
  rendered: Map<string | undefined, KnownChart>,
): Problem[] {
  const { cni } = spec.network;
  const network = cni.plugin === "manifest" ? readLocalFile(cni.file) : undefined;
  // This list has the pod network, under an empty name, and then the add-ons, in the order in which they are applied. `contents` gets the
  // objects and APIs of each in the same order.
  const manifests: Addon[] = [{ name: "", manifest: network ?? "" }, ...addonsOf(spec)];
  const contents: AddonContents[] = [];
  const helm = new Helm();
  try {
    const helmProblems = catchChartFault(entries[0]?.path ?? "", () => helm.requireVersion());
    if (helmProblems.length > 0) return helmProblems;
    const problems = manifests.flatMap((addon) => {
      // A plain manifest has no entry and is not rendered, but later charts must see the APIs of its CRDs.
      const entry = entries.find((chartEntry) => (chartEntry.addon ?? "") === addon.name);
      const apis = [...stableApis, ...contents.flatMap((earlier) => earlier.apis)];
      const cluster = { kubernetes: spec.kubernetes.version, apis };
      return catchChartFault(entry?.path ?? "", () => {
        const chart = entry && knownChart(helm, entry, cluster, spec, access);
        if (chart) rendered.set(entry.addon, chart);
        contents.push(chart?.contents ?? knownContents(addon));
      });
    });
    // The remaining checks compare add-ons, so `slice(1)` leaves the pod network out.
    const addons = manifests.slice(1).map((addon) => rendered.get(addon.name)?.shown ?? addon);
    const objects = contents.slice(1).map((addonContents) => addonContents.objects);
    if (problems.length > 0) return problems;
    return [
      ...renderedChartProblems(spec, addons, objects),
      ...builtInAddonProblems(spec, contents.slice(1)),
    ];
  } finally {
    helm.remove();
  }
}

/** Takes a chart from the cache, or renders it. @throws ChartFault */
function knownChart(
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
  // The entry's path, such as `addons[2].chart`, is left out, so that reordering the add-ons does not by itself render a chart again.
  const inputs = [helm.version, { ...entry, path: undefined }, fileDigests, cluster];
  const known = cachedRendering(inputs, usedSecrets, () => {
    const archive = archiveOf(helm, chart, { registries, passwords });
    const { shown, ...rest } = renderChart(helm, entry, archive, cluster, secrets);
    // Without secrets both renderings are the same, and the cache needs only one.
    const shownToCache = usedSecrets.length > 0 ? shown : undefined;
    return {
      ...rest,
      ...(shownToCache && { shown: shownToCache }),
      contents: readContents(rest.applied, shownToCache),
    };
  });
  // A cached `shown` overrides this default.
  return { shown: known.applied, ...known };
}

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
