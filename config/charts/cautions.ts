// kubeadm-ha renders a chart with `helm template`, which knows neither the cluster nor the release's history. `helm upgrade` knows both, so
// it can give other objects if a chart uses `lookup`, `.Release.IsUpgrade` or `.Release.Revision`. This file renders such a chart again
// as Helm would see it, and turns the differences into warnings ("cautions") for the plan.
import type { Objection } from "../common/failure";
import { tokensOf, usesWord } from "./actions";
import { ChartCopy, templatesOf, withoutSkippedHooks, type ChartWithValues } from "./chartCopy";
import { changesBetween, abbreviatedList, describePlace, type Change } from "./differences";
import { renderingOf, titleOf, type Rendering } from "./documents";
import { lookupsOf, type Lookup } from "./lookups";
import { templateFileOf } from "./subcharts";
import { isHelmError, runHelmTemplate, type HelmError } from "./template";

/** Matches the function `lookup`, but not a value or a variable such as `.Values.lookup`. */
const lookupWord = /(?<![\w$.])lookup\b/;
const upgradeWord = /\bIs(Upgrade|Install)\b/;
const revisionWord = /\.Release\.Revision\b/;

const checkAdvice = "check these objects in `pulumi preview --diff`";
const helmAdvice = "or install the chart with Helm itself";

/**
 * Returns the warnings for a chart. A chart that uses none of the three features is not rendered again.
 *
 * @param shown the chart's ordinary rendering, as users see it. It has placeholders for the secret values, and is the same each time.
 */
export function cautionsOf(chart: ChartWithValues, shown: Rendering): Objection[] {
  const templates = templatesOf(chart);
  // The chart is only rendered as an upgrade if it asks whether it is one. If that works, the other checks render it as an upgrade too.
  const upgrade = usesWord(templates, upgradeWord) ? renderUpgrade(chart) : undefined;
  const canCheckUpgrade = upgrade !== undefined && !isHelmError(upgrade);

  const cautions: Objection[] = [];
  if (usesWord(templates, lookupWord))
    cautions.push(...lookupCautions(chart, shown, canCheckUpgrade));
  if (upgrade !== undefined) cautions.push(...upgradeCautions(shown, upgrade));
  if (usesWord(templates, revisionWord))
    cautions.push(...revisionCautions(chart, shown, canCheckUpgrade));

  // Each caution's problem is the rest of a sentence, such as "is always rendered as for an installation. ...".
  const { addon } = chart.entry;
  const owner = addon ? `add-on ${addon}` : "pod network";
  return cautions.map(({ problem, fix }) => ({
    problem: `The chart of the ${owner} ${problem}`,
    fix,
  }));
}

function renderUpgrade({ helm, entry, archive, call }: ChartWithValues): Rendering | HelmError {
  const { stdout, error } = runHelmTemplate(helm, entry, archive.path, {
    ...call,
    isUpgrade: true,
  });
  return error ?? renderingOf(stdout);
}

/** Warns of the objects that change if `.Release.IsUpgrade` is true. */
function upgradeCautions(installation: Rendering, upgrade: Rendering | HelmError): Objection[] {
  return differenceCautions(installation, upgrade, {
    limitation: "is always rendered as for an installation",
    fix: "set values with which the chart does not ask for `.Release.IsUpgrade` or `.Release.IsInstall`",
  });
}

/** Warns of the objects that change if `.Release.Revision` is 2 instead of 1. */
function revisionCautions(
  chart: ChartWithValues,
  shown: Rendering,
  isUpgrade: boolean,
): Objection[] {
  // Helm has no flag for the revision, so `ChartCopy` rewrites each `{{ }}` action in a copy of the chart. A copy lacks some files, such as
  // `crds/`. To compare like with like, revision 1 comes from an unchanged copy, and only from `shown` if that copy cannot be rendered.
  const firstRevision = new ChartCopy(chart, (action) => action).render(isUpgrade);
  const secondRevision = new ChartCopy(chart, withSecondRevision).render(isUpgrade);
  return differenceCautions(isHelmError(firstRevision) ? shown : firstRevision, secondRevision, {
    limitation: "is always rendered with `.Release.Revision` 1",
    fix: "if one must change with each upgrade, change it through the chart's values",
  });
}

/** Replaces `.Release.Revision` with 2 in the text of one `{{ }}` action, but not inside quotes. */
function withSecondRevision(action: string): string {
  // Only a name or a variable is replaced. A quoted text is one token that begins with its quotation mark, so it stays.
  return tokensOf(action)
    .map((token) => (/^[\w$.]/.test(token) && revisionWord.test(token) ? "2" : token))
    .join("");
}

/**
 * Warns if Helm's upgrade would differ from our rendering, in its objects or its upgrade hooks, or if it cannot be rendered.
 * `limitation` begins the warning, and `fix` ends it.
 */
function differenceCautions(
  ourRendering: Rendering,
  helmsRendering: Rendering | HelmError,
  { limitation, fix }: { readonly limitation: string; readonly fix: string },
): Objection[] {
  if (isHelmError(helmsRendering)) {
    const problem = `${limitation}. Helm's upgrade may have other objects and hooks, and cannot be rendered without the cluster: ${helmsRendering}`;
    return [{ problem, fix: `${fix}, ${helmAdvice}` }];
  }
  const changes = changesBetween(ourRendering, helmsRendering, [
    "objects",
    "pre-upgrade",
    "post-upgrade",
  ]);
  if (changes.length === 0) return [];
  const problem = `${limitation}. In an upgrade, Helm would ${describeChanges(changes)}.`;
  return [{ problem, fix: `${checkAdvice}; ${fix}, ${helmAdvice}` }];
}

/** Warns of calls of `lookup` whose result could matter. @param checksUpgrade whether the chart is also rendered as an upgrade. */
function lookupCautions(
  chart: ChartWithValues,
  shown: Rendering,
  checksUpgrade: boolean,
): Objection[] {
  const { outsideLookups, changesFromOwnObjects, whyIncomplete } = lookupsOf(
    chart,
    shown,
    checksUpgrade,
  );
  const sentences = outsideLookups.flatMap((lookup) => describeLookup(lookup, chart, shown) ?? []);
  if (changesFromOwnObjects.length > 0) {
    sentences.push(
      `If the chart's own Secrets or ConfigMaps exist with other contents, Helm would ${describeChanges(changesFromOwnObjects)}.`,
    );
  }
  if (whyIncomplete !== undefined)
    sentences.push(`Not all of its calls were checked: ${whyIncomplete}.`);
  if (sentences.length === 0) return [];
  const problem = `reads the cluster with \`lookup\`, which finds nothing here. ${sentences.join(" ")}`;
  const fix = `${checkAdvice}; give the chart what it looks for in its values, ${helmAdvice}`;
  return [{ problem, fix }];
}

/**
 * Says which objects a template could change or add if its `lookup` found something. Returns `undefined` if the template is a hook that
 * never runs.
 */
function describeLookup(
  { source, wanted }: Lookup,
  chart: ChartWithValues,
  shown: Rendering,
): string | undefined {
  const opening = `${source} looks for ${wanted}, so Helm could`;
  const titles = titlesRenderedFrom(source, chart, shown);
  if (titles.length > 0) return `${opening} change ${abbreviatedList(titles, 8).join(", ")}.`;

  // The template has rendered no object, so only its text shows what it could add.
  const { files } = chart.archive;
  const templateText = files.get(templateFileOf(source, files)) ?? "";
  if (isOnlyUnusedHook(templateText, chart)) return undefined;
  const kinds = new Set([...templateText.matchAll(/^kind: *(\w+)/gm)].map(([, kind]) => kind));
  if (kinds.size === 0) return `${opening} add an object or fail.`;
  return `${opening} add its ${[...kinds].join(" and ")}.`;
}

/** Names the objects that a template has rendered, such as "the Secret login". */
function titlesRenderedFrom(
  source: string,
  { archive, entry }: ChartWithValues,
  shown: Rendering,
): string[] {
  // With aliases, one template of a subchart has several paths, `charts/ALIAS/templates/...`. So a rendered document counts if its template
  // has the same path inside the subchart, and comes from the same file of the archive.
  const fileOf = (template: string): string => templateFileOf(template, archive.files);
  const file = fileOf(source);
  const pathInSubchart = source.replace(/^(charts\/[^/]+\/)*/, "");
  const documents = Object.values(withoutSkippedHooks(shown, entry))
    .flat()
    .filter(
      (document) => document.source.endsWith(pathInSubchart) && fileOf(document.source) === file,
    );
  return [...new Set(documents.map(titleOf))];
}

/** Whether a template has nothing but a hook that kubeadm-ha never runs, such as a test. */
function isOnlyUnusedHook(templateText: string, { entry }: ChartWithValues): boolean {
  const events = /helm\.sh\/hook"?: (.*)/.exec(templateText)?.[1];
  const objectCount = (templateText.match(/^kind:/gm) ?? []).length;
  if (events === undefined || objectCount > 1) return false;
  // Events that a template action computes could be any, so such a hook may run.
  const hasComputedEvents = events.includes("{{");
  const runningEvents = entry.chart.uninstallHooks ? /install|upgrade|delete/ : /install|upgrade/;
  return !hasComputedEvents && !runningEvents.test(events);
}

function describeChanges(changes: readonly Change[]): string {
  const texts = changes.map((change) => `${change.verb} ${describePlace(change)}`);
  return abbreviatedList([...new Set(texts)], 8).join(", ");
}
