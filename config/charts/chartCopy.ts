// Renders a chart with changed templates, to learn what they do. Nothing of such a rendering reaches the cluster.
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { isTree } from "../common/tree";
import type { ChartEntry } from "../facts/charts";
import { withActions } from "./actions";
import type { Archive } from "./archive";
import { renderingOf, type Rendering } from "./documents";
import type { Helm } from "./helm";
import { print, valuesFileOf, type TemplateCall } from "./template";

/** A chart with the values that it is rendered with. */
export interface Subject {
  readonly helm: Helm;
  readonly entry: ChartEntry;
  readonly archive: Archive;
  /** With stand-ins for the secrets. */
  readonly call: TemplateCall;
}

/** The texts whose actions can reach an object. With `tpl`, a chart also runs its other files and its values. */
export function templatesOf({ entry, archive, call }: Subject): string[] {
  const files = [...archive.files].filter(([path]) => canReachObjects(path));
  return [...files.map(([, text]) => text), valuesFileOf(entry), JSON.stringify(call.values ?? {})];
}

/** A rendering without the uninstall hooks, unless they will run. */
export function withRunningHooks(rendering: Rendering, { chart }: ChartEntry): Rendering {
  return chart.uninstallHooks ? rendering : { ...rendering, "pre-delete": [], "post-delete": [] };
}

/** A chart's files in Helm's private folder. */
export class ChartCopy {
  private readonly folder: string;

  /** @param rewrite gives the new text of each action, in the files and in the values. */
  constructor(
    private readonly subject: Subject,
    private readonly rewrite: (action: string) => string,
  ) {
    this.folder = mkdtempSync(subject.helm.path("copy-"));
    for (const [path, text] of subject.archive.files) {
      if (canReachObjects(path)) this.write(path, withActions(text, rewrite));
    }
  }

  /** Adds or replaces a file. @param path as in {@link Archive.files}. */
  write(path: string, text: string): void {
    // Helm would take a folder with the name of an archive for an archive.
    const file = join(this.folder, join("/", path.replaceAll(".tgz/", "/")));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }

  /** @returns the documents without the folder `crds/`, or Helm's error. */
  render(isUpgrade: boolean): Rendering | string {
    const { helm, entry, call } = this.subject;
    const { stdout, error } = print(helm, entry, this.folder, {
      ...call,
      isUpgrade,
      skipsSchema: true,
      includesCrds: false,
      values: this.rewritten(call.values),
      valuesFile: withActions(valuesFileOf(entry), this.rewrite),
    });
    return (
      error ?? withRunningHooks(renderingOf(stdout, stdout, entry.chart.uninstallHooks), entry)
    );
  }

  private rewritten(value: unknown): unknown {
    if (typeof value === "string") return withActions(value, this.rewrite);
    if (Array.isArray(value)) return value.map((item) => this.rewritten(item));
    if (!isTree(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, this.rewritten(item)]),
    );
  }
}

/** Helm would also apply a `.helmignore` to the copy, which it does not do to an archive. */
function canReachObjects(path: string): boolean {
  return !/(^|\/)(templates\/NOTES\.txt|README\.md|\.helmignore)$/.test(path);
}
