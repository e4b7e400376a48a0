// Checks of the stack file's Helm charts: one before they are rendered, and one afterwards.
import type { Problem } from "../common/problem";
import { chartsOf } from "../facts/charts";
import { clusterScopedKinds, groupOf } from "../facts/kinds";
import { placeholdersIn } from "../facts/staticPods";
import type { ListedObject } from "../sources/addonContents";
import type { Addon } from "../sources/addons";
import { readManifest } from "../sources/manifest";
import { readLocalFile, whyUnreadable } from "../sources/readLocalFile";
import type { Settings } from "./rules/rule";

/** Checks that each chart's `valuesFile` is readable and names no secret. Every command runs this, so it needs no Helm and no network. */
export function chartFileProblems(settings: Partial<Settings>): Problem[] {
  return chartsOf(settings).flatMap(({ path, chart: { valuesFile } }) => {
    if (valuesFile === undefined) return [];
    const [secret] = placeholdersIn(readLocalFile(valuesFile) ?? "", "secret");
    const message =
      secret === undefined
        ? whyUnreadable(valuesFile)
        : `${valuesFile} has {{secret.${secret}}}, which is only replaced in \`values\`; move that value there`;
    return message === undefined ? [] : [{ path: `${path}.valuesFile`, message }];
  });
}

/**
 * Checks that no object of a chart is also in another add-on with different contents, as `addonProblems` does for manifests.
 * It also refuses a chart that competes with the setting `metricsServer`.
 *
 * @param addons all add-ons of the settings. An add-on with a `release` is a chart, and the others are plain manifests.
 * @param objects the objects of each add-on, in the same order.
 */
export function renderedChartProblems(
  { metricsServer }: Settings<"metricsServer">,
  addons: readonly Addon[],
  objects: readonly (readonly ListedObject[])[],
): Problem[] {
  const seen = new Map<string, { readonly index: number; readonly digest: string }>();
  const problems = addons.flatMap((addon, index) =>
    (objects[index] ?? []).flatMap(([version, kind, namespace, name, digest, traits]) => {
      // A cluster-scoped object gets `true` in place of a namespace, so that it has the same key in add-ons with different namespaces.
      const key = [groupOf(version), kind, clusterScopedKinds.includes(kind) || namespace, name];
      const first = seen.get(key.join("/")) ?? { index, digest };
      seen.set(key.join("/"), first);
      // The problem is reported at a chart: at this add-on if it is a chart, and otherwise at the add-on that had the object first.
      const path = `addons[${addon.release === undefined ? first.index : index}].chart`;
      if (addon.release !== undefined && metricsServer && traits?.takesMetricsApi) {
        const message = `this chart and metricsServer both provide the APIService ${name}; set metricsServer: false`;
        return [{ path, message }];
      }
      if (first.digest === digest) return [];
      const owners = [...new Set([addons[first.index]?.name, addon.name])].join(" and ");
      const withCrdDirectory = [addon, addons[first.index]].find(
        (owner) => owner && isInCrds(kind, name, owner),
      );
      const fix = withCrdDirectory
        ? `, or set \`skipCrds: true\` in the chart of ${withCrdDirectory.name}`
        : "";
      const message = `the ${kind} ${name} is twice in ${owners}, with different contents; turn one of them off with the chart's values${fix}`;
      return [{ path, message }];
    }),
  );
  // Only the first problem of each chart is reported.
  return problems.filter(
    (problem, i) => problems.findIndex(({ path }) => path === problem.path) === i,
  );
}

/** Whether `skipCrds` would leave an object out. It only skips the directories `crds/`, whose documents come before all templates. */
function isInCrds(kind: string, name: string, { manifest, release }: Addon): boolean {
  // Helm begins each document with a comment such as `# Source: shop/templates/web.yaml`. The text is cut at the first template.
  const [crds = ""] = manifest.split(/^# Source: [^/\n]*\/(?:charts\/[^/\n]+\/)*templates\//m, 1);
  const { objects } = readManifest(release === undefined ? "" : crds);
  return objects.some((object) => object.kind === kind && object.name === name);
}
