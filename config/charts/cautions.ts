// Warns where Helm, which knows the cluster and the release's history, could render a chart differently.
import { tokensOf, usesWord } from "./actions";
import { ChartCopy, templatesOf, withRunningHooks, type Subject } from "./chartCopy";
import { changesBetween, firstOf, placeOf, type Change } from "./differences";
import { renderingOf, titleOf, type Rendering } from "./documents";
import { lookupsOf, type Lookup } from "./lookups";
import { originOf } from "./subcharts";
import { print } from "./template";

const revision = /\.Release\.Revision\b/;
const checkAdvice = "check these objects in `pulumi preview --diff`";
const helmAdvice = "or install the chart with Helm itself";

/**
 * The warnings for the plan, each with its fix. A chart whose actions have none of the words is not rendered again.
 *
 * @param shown the subject's rendering, which is the same each time.
 */
export function cautionsOf(subject: Subject, shown: Rendering): string[] {
  const templates = templatesOf(subject);
  const asks = usesWord(templates, /\bIs(Upgrade|Install)\b/);
  const upgraded = asks ? renderUpgrade(subject) : shown;
  const isUpgrade = asks && typeof upgraded !== "string";
  const { addon } = subject.entry;
  return [
    ...(usesWord(templates, /(?<![\w$.])lookup\b/)
      ? lookupCautions(subject, shown, isUpgrade ? [false, true] : [false])
      : []),
    ...upgradeCautions(
      "is always rendered as for an installation",
      shown,
      upgraded,
      "set values with which the chart does not ask for `.Release.IsUpgrade` or `.Release.IsInstall`",
    ),
    ...(usesWord(templates, revision)
      ? upgradeCautions(
          "is always rendered with `.Release.Revision` 1",
          // A copy lacks some of the archive's files, so it is compared with another copy.
          renderingOr(new ChartCopy(subject, (action) => action).render(isUpgrade), shown),
          new ChartCopy(subject, withSecondRevision).render(isUpgrade),
          "if one must change with each upgrade, change it through the chart's values",
        )
      : []),
  ].map((text) => `The chart of the ${addon ? `add-on ${addon}` : "pod network"} ${text}`);
}

function renderUpgrade({ helm, entry, archive, call }: Subject): Rendering | string {
  const { stdout, error } = print(helm, entry, archive.path, { ...call, isUpgrade: true });
  return error ?? renderingOf(stdout, stdout);
}

function renderingOr(rendering: Rendering | string, fallback: Rendering): Rendering {
  return typeof rendering === "string" ? fallback : rendering;
}

function withSecondRevision(action: string): string {
  return tokensOf(action)
    .map((token) => (/^[\w$.]/.test(token) && revision.test(token) ? "2" : token))
    .join("");
}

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

function lookupCautions(subject: Subject, shown: Rendering, modes: readonly boolean[]): string[] {
  const { foreign, kept, gap } = lookupsOf(subject, shown, modes);
  const places = foreign.flatMap((lookup) => effectsOfLookup(lookup, subject, shown));
  const sentences = [
    ...places,
    ...(kept.length > 0
      ? [
          `If the chart's own Secrets or ConfigMaps exist with other contents, Helm would ${describeChanges(kept)}.`,
        ]
      : []),
    ...(gap === undefined ? [] : [`Not all of its calls were checked: ${gap}.`]),
  ];
  if (sentences.length === 0) return [];
  return [
    `reads the cluster with \`lookup\`, which finds nothing here. ${sentences.join(" ")}\n  fix: ${checkAdvice}; give the chart what it looks for in its values, ${helmAdvice}`,
  ];
}

function effectsOfLookup(
  { source, wanted }: Lookup,
  { archive, entry }: Subject,
  shown: Rendering,
): string[] {
  const { file } = originOf(source, archive.files);
  // A subchart can be there under several aliases.
  const titles = Object.values(withRunningHooks(shown, entry))
    .flat()
    .filter((document) => document.source.endsWith(source.replace(/^(charts\/[^/]+\/)*/, "")))
    .filter((document) => originOf(document.source, archive.files).file === file)
    .map(titleOf);
  const looks = `${source} looks for ${wanted}, so Helm could`;
  if (titles.length > 0) return [`${looks} change ${firstOf([...new Set(titles)], 8).join(", ")}.`];
  const text = archive.files.get(file) ?? "";
  const [, events = "install"] = /helm\.sh\/hook"?: (.*)/.exec(text) ?? [];
  const runningEvents = entry.chart.uninstallHooks
    ? /install|upgrade|delete|\{\{/
    : /install|upgrade|\{\{/;
  // A file with several documents may also have an object that is no hook.
  if (!runningEvents.test(events) && (text.match(/^kind:/gm) ?? []).length <= 1) return [];
  const kinds = new Set([...text.matchAll(/^kind: *(\w+)/gm)].map(([, kind]) => kind));
  return [
    `${looks} ${kinds.size > 0 ? `add its ${[...kinds].join(" and ")}` : "add an object or fail"}.`,
  ];
}

function describeChanges(changes: readonly Change[]): string {
  const texts = changes.map((change) => `${change.verb} ${placeOf(change)}`);
  return firstOf([...new Set(texts)], 8).join(", ");
}
