// Renders a copy of a Helm chart in which the `{{ }}` actions are rewritten, to learn what they do: for example, what changes if
// `.Release.Revision` is 2. Only warnings come from such a rendering, and none of its objects reaches the cluster.
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { isTree } from "../common/tree";
import type { ChartEntry } from "../facts/charts";
import { withActions } from "./actions";
import type { Archive } from "./archive";
import { renderingOf, type Rendering } from "./documents";
import type { Helm } from "./helm";
import { runHelmTemplate, valuesFileOf, type HelmError, type TemplateCall } from "./template";

/** A chart with the values that it is rendered with. */
export interface ChartWithValues {
  readonly helm: Helm;
  readonly entry: ChartEntry;
  readonly archive: Archive;
  /** The input for Helm, with stand-ins for the secrets. */
  readonly call: TemplateCall;
}

/** All texts whose actions can affect an object. With Helm's `tpl`, a chart can also run its other files and its values as templates. */
export function templatesOf({ entry, archive, call }: ChartWithValues): string[] {
  const files = [...archive.files].filter(([path]) => canReachObjects(path));
  return [...files.map(([, text]) => text), valuesFileOf(entry), JSON.stringify(call.values ?? {})];
}

/** Returns a rendering without the uninstall hooks, unless the stack file lets them run. */
export function withRunningHooks(rendering: Rendering, { chart }: ChartEntry): Rendering {
  return chart.uninstallHooks ? rendering : { ...rendering, "pre-delete": [], "post-delete": [] };
}

/** A rewritten copy of a chart's files, in Helm's private directory. */
export class ChartCopy {
  private readonly directory: string;

  /** @param rewrite gives the new text of each action, in the files and in the values. */
  constructor(
    private readonly subject: ChartWithValues,
    private readonly rewrite: (action: string) => string,
  ) {
    this.directory = mkdtempSync(subject.helm.path("copy-"));
    for (const [path, text] of subject.archive.files) {
      if (canReachObjects(path)) this.write(path, withActions(text, rewrite));
    }
  }

  /** Adds or replaces a file. @param path as in {@link Archive.files}. */
  write(path: string, text: string): void {
    // Helm would try to unpack a directory whose name ends with .tgz. Joining with "/" first keeps a path with `..` inside the copy.
    const file = join(this.directory, join("/", path.replaceAll(".tgz/", "/")));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }

  /** Renders the copy, without the directory `crds/`. */
  render(isUpgrade: boolean): Rendering | HelmError {
    const { helm, entry, call } = this.subject;
    const { stdout, error } = runHelmTemplate(helm, entry, this.directory, {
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

/** Notes and READMEs affect no object. A `.helmignore` is left out because Helm would apply it to the copy, but not to an archive. */
function canReachObjects(path: string): boolean {
  return !/(^|\/)(templates\/NOTES\.txt|README\.md|\.helmignore)$/.test(path);
}
