// Sorts what `helm template` prints into a chart's objects and its hooks. A hook is an object with the annotation `helm.sh/hook`, which
// lists the events at which the hook runs, such as `pre-install`.
import { parse } from "node:path";

import { asTree, valueAt } from "../common/tree";
import { hookAnnotationOf, uninstallEvents, type HookEvent } from "../sources/addons";
import { readManifest, type ManifestObject } from "../sources/manifest";

/** A YAML document of Helm's output. Hosts get its unparsed text, so that kubectl decides what a value such as `0644` means. */
export interface ChartDocument {
  /** The document's file in the chart, such as `templates/secret.yaml`. */
  readonly source: string;
  /** The document, which begins with `---`, and ends with a line break. */
  readonly text: string;
  readonly objects: readonly ManifestObject[];
  /** The messages about what is wrong with the document. They may quote an object's name. */
  readonly faults: readonly string[];
}

/** The documents of a chart that reach the cluster: its objects, and the hooks of each event in the order in which they run. */
export type Rendering = Readonly<Record<"objects" | HookEvent, readonly ChartDocument[]>>;

/**
 * Splits Helm's output into objects and hooks.
 *
 * @param installed what Helm prints for an installation.
 * @param upgraded what Helm prints for an upgrade. Only the upgrade hooks are taken from it.
 * @param runsUninstallHooks whether the uninstall hooks will run. If not, they keep only their kinds and names, and have no faults.
 */
export function renderingOf(
  installed: string,
  { upgraded = installed, runsUninstallHooks = false } = {},
): Rendering {
  const runningEvents = runsUninstallHooks ? /install|upgrade|delete/i : /install|upgrade/i;
  const documents = documentsIn(installed, runningEvents);
  const upgradeDocuments =
    upgraded === installed ? documents : documentsIn(upgraded, runningEvents);
  const uninstallHooksOf = (event: HookEvent): ChartDocument[] =>
    hooksOf(event, documents).map((hook) => (runsUninstallHooks ? hook : kindsAndNamesOf(hook)));
  // The CRDs are sorted, because Helm's order of the subcharts' directories crds/ can change from one call to the next.
  const crds = documents.filter(isFromCrds).sort((a, b) => compare(a.source, b.source));
  const ordinaryObjects = documents.filter(
    (document) => !isFromCrds(document) && eventsOf(document).length === 0,
  );
  return {
    objects: [...crds, ...ordinaryObjects],
    "pre-install": hooksOf("pre-install", documents),
    "post-install": hooksOf("post-install", documents),
    "pre-upgrade": hooksOf("pre-upgrade", upgradeDocuments),
    "post-upgrade": hooksOf("post-upgrade", upgradeDocuments),
    "pre-delete": uninstallHooksOf("pre-delete"),
    "post-delete": uninstallHooksOf("post-delete"),
  };
}

/**
 * Returns the uninstall hooks of a chart that does not run them, in a form that is the same in every run. A chart is refused if it renders
 * differently each time, but a hook that never runs should not get it refused. So if a hook's name differs between the two renderings,
 * as a random name does, the hook is named after its template's file.
 *
 * @param first a rendering without secret values.
 * @param second another rendering with the same values.
 */
export function skippedHooksOf(first: Rendering, second: Rendering): Partial<Rendering> {
  const withStableNames = (event: HookEvent): ChartDocument[] => {
    const isStable = (hook: ChartDocument): boolean =>
      second[event].some(({ text }) => text === hook.text);
    return first[event]
      .map((hook) => (isStable(hook) ? hook : kindsAndNamesOf(hook, parse(hook.source).name)))
      .sort((a, b) => compare(a.text, b.text));
  };
  return Object.fromEntries(uninstallEvents.map((event) => [event, withStableNames(event)]));
}

/** Whether the document is in a directory `crds/`, whose files are not templates, and which Helm installs before it renders the chart. */
export function isFromCrds({ source }: ChartDocument): boolean {
  return /^(charts\/[^/]+\/)*crds\//.test(source);
}

/** The kind and the name of a document's objects, such as `the Secret login`. */
export function titleOf({ objects }: ChartDocument): string {
  return objects.map(({ kind, name }) => `the ${kind} ${name}`).join(" and ");
}

/** Splits Helm's output before each line that begins with `---`. @param runningEvents matches the events whose hooks run. */
function documentsIn(printed: string, runningEvents: RegExp): ChartDocument[] {
  let source = "";
  return printed.split(/(?<=\n)(?=---)/).flatMap((chunk) => {
    const text = withFixedHookName(chunk);
    // Helm names a document's file in a comment. In a file of crds/, only the first document has that comment, so `source` carries over.
    source = /^---\n# Source: [^/\n]*\/(.*)/.exec(text)?.[1] ?? source;
    const { objects, faults } = readManifest(text);
    const isEmpty = objects.length + faults.length === 0;
    // A hook that never runs may be unreadable, and is then dropped. Its events are read from the text, since it has no parsed object.
    const events = /^ +"?helm\.sh\/hook"?: (.*)/m.exec(text)?.[1];
    const isUnusedHook = events !== undefined && !runningEvents.test(events);
    if (isEmpty || (objects.length === 0 && isUnusedHook)) return [];
    return { source, objects, faults: faults.map(({ message }) => message), text: joinable(text) };
  });
}

/** Adds `---` at the start and a line break at the end if they are missing, so that documents can be concatenated. */
function joinable(text: string): string {
  return text.replace(/^(?!---)/, "---\n").replace(/(?<!\n)$/, "\n");
}

/** Gives a hook that has only a `generateName` a fixed name, by which a later run finds the object that the hook has left behind. */
function withFixedHookName(text: string): string {
  if (!text.includes("generateName") || !text.includes("helm.sh/hook")) return text;
  // `readManifest` only returns objects that have a name. So if it returns one, the hook needs no new name.
  const hasName = readManifest(text).objects.length > 0;
  if (hasName) return text;
  // `generateName: migrate-` becomes `name: migrate-hook`. The prefix is cut at 58 characters, so that the name fits the limit of 63.
  const prefix = /^([^#\n]*)generateName("?: *["']?)([a-z0-9.-]{1,58})[a-z0-9.-]*/m;
  return text.replace(prefix, "$1name$2$3hook");
}

/** Reduces a document to the kinds and names of its objects. @param name replaces the objects' own names. */
function kindsAndNamesOf({ source, objects }: ChartDocument, name?: string): ChartDocument {
  const text = objects
    .map(({ kind, value: { apiVersion }, name: objectName }) => {
      return `---\n${JSON.stringify({ apiVersion, kind, metadata: { name: name ?? objectName } })}\n`;
    })
    .join("");
  return { source, text, objects: readManifest(text).objects, faults: [] };
}

/** Returns the events at which a hook runs; none for an ordinary object. A document in `crds/` is never a hook. */
function eventsOf(document: ChartDocument): string[] {
  const [first] = document.objects;
  const events = first === undefined || isFromCrds(document) ? "" : hookAnnotationOf(first);
  return events.toLowerCase().match(/[^,\s]+/g) ?? [];
}

/** An event's hooks in the order of Helm's pkg/action/hooks.go: by weight, then by name, then in the order in which Helm prints them. */
function hooksOf(event: HookEvent, documents: readonly ChartDocument[]): ChartDocument[] {
  const nameOf = ({ objects }: ChartDocument): string => objects[0]?.name ?? "";
  return documents
    .filter((document) => eventsOf(document).includes(event))
    .sort((a, b) => weightOf(a) - weightOf(b) || compare(nameOf(a), nameOf(b)));
}

function weightOf({ objects }: ChartDocument): number {
  const annotations = asTree(valueAt(objects[0]?.value, "metadata.annotations"));
  const weight = String(annotations["helm.sh/hook-weight"]);
  return /^[-+]?\d+$/.test(weight) ? Number(weight) : 0;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
