// Renders a copy of a Helm chart in which the template actions are rewritten. A comparison with the real chart then shows what the actions
// do: for example, what changes if `.Release.Revision` is 2. This only serves for warnings, and no object of a copy reaches the cluster.
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { mapStrings } from "../common/tree";
import type { ChartEntry } from "../facts/charts";
import { withActions } from "./actions";
import type { Archive } from "./archive";
import { renderingOf, type Rendering } from "./documents";
import type { Helm } from "./helm";
import { runHelmTemplate, valuesFileOf, type HelmError, type TemplateCall } from "./template";

/** A chart with the values that it is rendered with. */
export interface ChartWithValues {
  readonly helm: Helm;
  /** The chart's settings in the stack file. */
  readonly entry: ChartEntry;
  /** The chart's files. */
  readonly archive: Archive;
  /** The input for Helm. Its values have placeholders instead of the real secrets. */
  readonly call: TemplateCall;
}

/** Returns all texts whose actions can affect an object. That includes plain files and values, which a chart can run with Helm's `tpl`. */
export function templatesOf({ entry, archive, call }: ChartWithValues): string[] {
  const files = [...archive.files].filter(([path]) => canReachObjects(path));
  return [...files.map(([, text]) => text), valuesFileOf(entry), JSON.stringify(call.values ?? {})];
}

/** Removes the uninstall hooks from a rendering, unless the setting `uninstallHooks` lets them run. */
export function withoutSkippedHooks(rendering: Rendering, { chart }: ChartEntry): Rendering {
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

  /** Adds or replaces a file of the copy. @param path relative to the chart, such as `templates/secret.yaml`. */
  write(path: string, text: string): void {
    // The files of a packed subchart have paths such as charts/db.tgz/values.yaml. That directory loses its `.tgz`, or Helm would try to
    // unpack it. Joining with "/" first keeps a path with `..` inside the copy.
    const file = join(this.directory, join("/", path.replaceAll(".tgz/", "/")));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }

  /** Renders the copy, without the directory `crds/`. @param isUpgrade whether to render as for an upgrade, or for an installation. */
  render(isUpgrade: boolean): Rendering | HelmError {
    const { helm, entry, call } = this.subject;
    const { stdout, error } = runHelmTemplate(helm, entry, this.directory, {
      ...call,
      isUpgrade,
      skipsSchema: true,
      includesCrds: false,
      values: mapStrings(call.values, (text) => withActions(text, this.rewrite)),
      valuesFile: withActions(valuesFileOf(entry), this.rewrite),
    });
    const runsUninstallHooks = entry.chart.uninstallHooks;
    return error ?? withoutSkippedHooks(renderingOf(stdout, { runsUninstallHooks }), entry);
  }
}

/** Notes and READMEs affect no object. A `.helmignore` is left out because Helm would apply it to the copy, but not to an archive. */
function canReachObjects(path: string): boolean {
  return !/(^|\/)(templates\/NOTES\.txt|README\.md|\.helmignore)$/.test(path);
}
