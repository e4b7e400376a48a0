// kubeadm-ha renders a chart with `helm template`, which knows neither the cluster nor the release's history. `helm upgrade` knows both, so
// it can give other objects if a chart uses `lookup`, `.Release.IsUpgrade` or `.Release.Revision`. This file renders such a chart again
// as Helm would see it, and turns the differences into warnings ("cautions") for the plan.
import { tokensOf, usesWord } from "./actions";
import { ChartCopy, templatesOf, withRunningHooks, type ChartWithValues } from "./chartCopy";
import { changesBetween, abbreviatedList, describePlace, type Change } from "./differences";
import { renderingOf, titleOf, type Rendering } from "./documents";
import { lookupsOf, type Lookup } from "./lookups";
import { templateOriginOf } from "./subcharts";
import { runHelmTemplate } from "./template";

const revision = /\.Release\.Revision\b/;
const checkAdvice = "check these objects in `pulumi preview --diff`";
const helmAdvice = "or install the chart with Helm itself";

/**
 * Returns the warnings for a chart, each with its fix. A chart that uses none of the three features is not rendered again.
 *
 * @param shown the rendering that users see: it has stand-ins for the chart's secrets, and is known to be the same each time.
 */
export function cautionsOf(subject: ChartWithValues, shown: Rendering): string[] {
  const templates = templatesOf(subject);
  const asksForUpgrade = usesWord(templates, /\bIs(Upgrade|Install)\b/);
  // Here and below, a string in place of a rendering is Helm's error.
  const upgraded = asksForUpgrade ? renderUpgrade(subject) : shown;
  // The further checks only render an upgrade if that can differ from an installation, and works without the cluster.
  const isUpgrade = asksForUpgrade && typeof upgraded !== "string";

  const cautions: string[] = [];
  // The pattern matches the function `lookup`, but not a value or a variable such as `.Values.lookup`.
  if (usesWord(templates, /(?<![\w$.])lookup\b/)) {
    cautions.push(...lookupCautions(subject, shown, isUpgrade ? [false, true] : [false]));
  }
  // For a chart that does not ask for an upgrade, `upgraded` is `shown` itself, and this adds nothing.
  cautions.push(
    ...upgradeCautions(
      "is always rendered as for an installation",
      shown,
      upgraded,
      "set values with which the chart does not ask for `.Release.IsUpgrade` or `.Release.IsInstall`",
    ),
  );
  if (usesWord(templates, revision)) cautions.push(...revisionCautions(subject, shown, isUpgrade));

  const { addon } = subject.entry;
  const owner = addon ? `add-on ${addon}` : "pod network";
  return cautions.map((caution) => `The chart of the ${owner} ${caution}`);
}

/** Warns of the objects that change if `.Release.Revision` is 2 instead of 1. */
function revisionCautions(
  subject: ChartWithValues,
  shown: Rendering,
  isUpgrade: boolean,
): string[] {
  // A copy lacks some of the archive's files, so the changed copy is compared with an unchanged copy.
  const firstRevision = new ChartCopy(subject, (action) => action).render(isUpgrade);
  const secondRevision = new ChartCopy(subject, withSecondRevision).render(isUpgrade);
  return upgradeCautions(
    "is always rendered with `.Release.Revision` 1",
    renderingOr(firstRevision, shown),
    secondRevision,
    "if one must change with each upgrade, change it through the chart's values",
  );
}

function renderUpgrade({ helm, entry, archive, call }: ChartWithValues): Rendering | string {
  const { stdout, error } = runHelmTemplate(helm, entry, archive.path, {
    ...call,
    isUpgrade: true,
  });
  return error ?? renderingOf(stdout, stdout);
}

function renderingOr(rendering: Rendering | string, fallback: Rendering): Rendering {
  return typeof rendering === "string" ? fallback : rendering;
}

/** Replaces `.Release.Revision` with 2 in the text of one `{{ }}` action. */
function withSecondRevision(action: string): string {
  return tokensOf(action)
    .map((token) => (/^[\w$.]/.test(token) && revision.test(token) ? "2" : token))
    .join("");
}

/** Warns if Helm's upgrade would differ from our rendering. @param limitation continues the words "The chart of the add-on X". */
function upgradeCautions(
  limitation: string,
  ourRendering: Rendering,
  helmsRendering: Rendering | string,
  fix: string,
): string[] {
  if (typeof helmsRendering === "string") {
    return [
      `${limitation}. Helm's upgrade may have other objects and hooks, and cannot be rendered without the cluster: ${helmsRendering}\n  fix: ${fix}, ${helmAdvice}`,
    ];
  }
  const changes = changesBetween(ourRendering, helmsRendering, [
    "objects",
    "pre-upgrade",
    "post-upgrade",
  ]);
  if (changes.length === 0) return [];
  return [
    `${limitation}. In an upgrade, Helm would ${describeChanges(changes)}.\n  fix: ${checkAdvice}; ${fix}, ${helmAdvice}`,
  ];
}

/** Warns of calls of `lookup` whose result could matter. @param modes the values of `.Release.IsUpgrade` to try. */
function lookupCautions(
  subject: ChartWithValues,
  shown: Rendering,
  modes: readonly boolean[],
): string[] {
  // `foreign` has the calls for objects that are not the chart's own. `kept` has what the chart would take over from its own Secrets and
  // ConfigMaps in the cluster. `gap` says why the search is incomplete.
  const { foreign, kept, gap } = lookupsOf(subject, shown, modes);
  const sentences = foreign.flatMap((lookup) => effectsOfLookup(lookup, subject, shown));
  if (kept.length > 0) {
    sentences.push(
      `If the chart's own Secrets or ConfigMaps exist with other contents, Helm would ${describeChanges(kept)}.`,
    );
  }
  if (gap !== undefined) sentences.push(`Not all of its calls were checked: ${gap}.`);
  if (sentences.length === 0) return [];
  return [
    `reads the cluster with \`lookup\`, which finds nothing here. ${sentences.join(" ")}\n  fix: ${checkAdvice}; give the chart what it looks for in its values, ${helmAdvice}`,
  ];
}

/** Says which objects a template could change or add if its `lookup` found something. Returns no sentence for a hook that never runs. */
function effectsOfLookup(
  { source, wanted }: Lookup,
  { archive, entry }: ChartWithValues,
  shown: Rendering,
): string[] {
  const { file } = templateOriginOf(source, archive.files);
  // A subchart can appear under several aliases, so documents are matched by their file in the archive.
  const titles = Object.values(withRunningHooks(shown, entry))
    .flat()
    .filter((document) => document.source.endsWith(source.replace(/^(charts\/[^/]+\/)*/, "")))
    .filter((document) => templateOriginOf(document.source, archive.files).file === file)
    .map(titleOf);
  const looks = `${source} looks for ${wanted}, so Helm could`;
  if (titles.length > 0)
    return [`${looks} change ${abbreviatedList([...new Set(titles)], 8).join(", ")}.`];
  // The template has rendered no object, so only its text shows what it could add.
  const text = archive.files.get(file) ?? "";
  // A template that is not a hook counts as `install`. Events that an action computes (`{{`) are unknown, and count as running.
  const [, events = "install"] = /helm\.sh\/hook"?: (.*)/.exec(text) ?? [];
  const runningEvents = entry.chart.uninstallHooks
    ? /install|upgrade|delete|\{\{/
    : /install|upgrade|\{\{/;
  // A file with several documents may also have an object that is not a hook.
  if (!runningEvents.test(events) && (text.match(/^kind:/gm) ?? []).length <= 1) return [];
  const kinds = new Set([...text.matchAll(/^kind: *(\w+)/gm)].map(([, kind]) => kind));
  return [
    `${looks} ${kinds.size > 0 ? `add its ${[...kinds].join(" and ")}` : "add an object or fail"}.`,
  ];
}

function describeChanges(changes: readonly Change[]): string {
  const texts = changes.map((change) => `${change.verb} ${describePlace(change)}`);
  return abbreviatedList([...new Set(texts)], 8).join(", ");
}
