// Finds a rendered template in its archive. Helm calls a subchart by its alias or its name, and not by its folder.
import { valueAt } from "../common/tree";
import { loadYaml } from "../common/yaml";
import type { Archive } from "./archive";

/** The chart itself, or one of its subcharts. */
export interface ChartFolder {
  /** Its path in the archive, with a slash at the end; empty for the chart itself. */
  readonly folder: string;
  /** The keys below which its values are. */
  readonly keys: readonly string[];
}

/** Where a template is. */
export interface Origin {
  /** Its path in the archive. */
  readonly file: string;
  /** From the outermost chart to the template's own. */
  readonly charts: readonly ChartFolder[];
}

/** @param source a template as Helm names it, such as `charts/database/templates/secret.yaml`. */
export function originOf(source: string, files: Archive["files"]): Origin {
  const [prefix = ""] = /^(charts\/[^/]+\/)*/.exec(source) ?? [];
  let current: ChartFolder = { folder: "", keys: [] };
  const charts = [current];
  for (const [, key = ""] of prefix.matchAll(/charts\/([^/]+)\//g)) {
    current = {
      folder: subchartDirectoryOf(key, current.folder, files),
      keys: [...current.keys, key],
    };
    charts.push(current);
  }
  return { file: current.folder + source.slice(prefix.length), charts };
}

/** The contents of a file that Helm has accepted; `undefined` if it is missing, or if only Helm can read it. */
export function yamlIn(text: string | undefined): unknown {
  try {
    return loadYaml(text ?? "", { json: true });
  } catch {
    return undefined;
  }
}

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
