// Checks of the stack file's Helm charts: one before they are rendered, and one afterwards.
import type { Problem } from "../common/problem";
import { chartsOf } from "../facts/charts";
import { clusterScopedKinds, groupOf } from "../facts/kinds";
import { placeholderNamesIn } from "../facts/staticPods";
import type { ListedObject } from "../sources/addonContents";
import type { Addon } from "../sources/addons";
import { readManifest } from "../sources/manifest";
import { readLocalFile, whyUnreadable } from "../sources/readLocalFile";
import type { Settings } from "./rules/rule";

/**
 * Checks that each chart's `valuesFile` is readable, and has no placeholder `{{secret.NAME}}`. Every command runs this check, so it must
 * not need Helm or the network.
 */
export function chartFileProblems(settings: Partial<Settings>): Problem[] {
  return chartsOf(settings).flatMap(({ path, chart: { valuesFile } }) => {
    if (valuesFile === undefined) return [];
    const [secret] = placeholderNamesIn(readLocalFile(valuesFile) ?? "", "secret");
    const message =
      secret === undefined
        ? whyUnreadable(valuesFile)
        : `${valuesFile} has {{secret.${secret}}}, which is only replaced in \`values\`; move that value there`;
    return message === undefined ? [] : [{ path: `${path}.valuesFile`, message }];
  });
}

/**
 * Checks that no object of a chart is also in another add-on with different contents, and that no chart serves the metrics API while the
 * setting `metricsServer` is on. Duplicates among plain manifests are left to addonProblems.ts.
 *
 * @param addons all add-ons of the settings.
 * @param objects the objects of each add-on, in the same order. Equal objects have the same `digest`.
 */
export function renderedChartProblems(
  { metricsServer }: Settings<"metricsServer">,
  addons: readonly Addon[],
  objects: readonly (readonly ListedObject[])[],
): Problem[] {
  const firstAppearances = new Map<string, { readonly index: number; readonly digest: string }>();
  const problems: Problem[] = [];
  for (const [index, addon] of addons.entries()) {
    const isChart = addon.release !== undefined;
    for (const [apiVersion, kind, namespace, name, digest, traits] of objects[index] ?? []) {
      // A cluster-scoped object is listed with its add-on's namespace. The key drops that, so that it is the same in all add-ons.
      const scope = clusterScopedKinds.includes(kind) ? "" : namespace;
      const key = [groupOf(apiVersion), kind, scope, name].join("/");
      const first = firstAppearances.getOrInsert(key, { index, digest });
      // The problem is reported at a chart: at this add-on, or else at the add-on that had the object first.
      const path = `addons[${isChart ? index : first.index}].chart`;
      if (isChart && metricsServer && traits?.takesMetricsApi) {
        const message = `this chart and metricsServer both provide the APIService ${name}; set metricsServer: false`;
        problems.push({ path, message });
      } else if (first.digest !== digest) {
        problems.push({
          path,
          message: duplicateMessage(kind, name, addons[first.index] ?? addon, addon),
        });
      }
    }
  }
  // Only the first problem of each chart is reported.
  return problems.filter(
    (problem, i) => problems.findIndex(({ path }) => path === problem.path) === i,
  );
}

function duplicateMessage(kind: string, name: string, first: Addon, second: Addon): string {
  const owners = [...new Set([first.name, second.name])].join(" and ");
  const crdOwner = [second, first].find((owner) => isInCrds(kind, name, owner));
  const crdFix = crdOwner ? `, or set \`skipCrds: true\` in the chart of ${crdOwner.name}` : "";
  return `the ${kind} ${name} is twice in ${owners}, with different contents; turn one of them off with the chart's values${crdFix}`;
}

/** Whether `skipCrds` would leave an object out. It only skips the directories `crds/`, whose documents come before all templates. */
function isInCrds(kind: string, name: string, { manifest, release }: Addon): boolean {
  if (release === undefined) return false;
  // Helm begins each document with a comment such as `# Source: shop/templates/web.yaml`. The text is cut at the first template.
  const [crds = ""] = manifest.split(/^# Source: [^/\n]*\/(?:charts\/[^/\n]+\/)*templates\//m, 1);
  const { objects } = readManifest(crds);
  return objects.some((object) => object.kind === kind && object.name === name);
}
