// Finds the file in a chart's archive from which Helm has rendered a template. Helm's output names a subchart by its alias or its name,
// and not by its directory.
import { valueAt } from "../common/tree";
import { loadYaml } from "../common/yaml";
import type { Archive } from "./archive";

/** The chart itself, or one of its subcharts. */
export interface ChartDirectory {
  /** The chart's path in the archive, with a slash at the end; empty for the outermost chart. */
  readonly folder: string;
  /** The keys below which the chart's values are, from the top of the outermost chart's values. */
  readonly keys: readonly string[];
}

/** Where a template is. */
export interface Origin {
  /** The template's path in the archive. */
  readonly file: string;
  /** The nested charts, from the outermost chart to the one with the template. */
  readonly charts: readonly ChartDirectory[];
}

/** Locates a template. @param source the template as Helm names it, such as `charts/database/templates/secret.yaml`. */
export function templateOriginOf(source: string, files: Archive["files"]): Origin {
  const [subchartsPrefix = ""] = /^(charts\/[^/]+\/)*/.exec(source) ?? [];
  let current: ChartDirectory = { folder: "", keys: [] };
  const charts = [current];
  for (const [, key = ""] of subchartsPrefix.matchAll(/charts\/([^/]+)\//g)) {
    current = {
      folder: subchartDirectoryOf(key, current.folder, files),
      keys: [...current.keys, key],
    };
    charts.push(current);
  }
  return { file: current.folder + source.slice(subchartsPrefix.length), charts };
}

/** The contents of a file that Helm has accepted; `undefined` if it is missing, or if only Helm can read it. */
export function yamlIn(text: string | undefined): unknown {
  try {
    return loadYaml(text ?? "", { json: true });
  } catch {
    return undefined;
  }
}

/** Finds a subchart's directory in the archive. `key` is its alias or its name, and the parent's dependencies map an alias to the name. */
function subchartDirectoryOf(key: string, parent: string, files: Archive["files"]): string {
  const read = (file: string, path: string): unknown => valueAt(yamlIn(files.get(file)), path);
  const dependency = ["Chart.yaml", "requirements.yaml"]
    .flatMap((file) => read(parent + file, "dependencies"))
    .find((candidate) => valueAt(candidate, "alias") === key);
  const name = valueAt(dependency, "name") ?? key;
  const chartFile = [...files.keys()]
    .filter((file) => file.startsWith(parent))
    .filter((file) => /^charts\/[^/]+\/Chart\.yaml$/.test(file.slice(parent.length)))
    .find((file) => read(file, "name") === name);
  return chartFile?.replace(/Chart\.yaml$/, "") ?? `${parent}charts/${key}/`;
}
