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
  let own: ChartFolder = { folder: "", keys: [] };
  const charts = [own];
  for (const [, key = ""] of prefix.matchAll(/charts\/([^/]+)\//g)) {
    own = { folder: folderOf(key, own.folder, files), keys: [...own.keys, key] };
    charts.push(own);
  }
  return { file: own.folder + source.slice(prefix.length), charts };
}

/** The contents of a file that Helm has accepted; `undefined` if it is missing, or if only Helm can read it. */
export function yamlIn(text: string | undefined): unknown {
  try {
    return loadYaml(text ?? "", { json: true });
  } catch {
    return undefined;
  }
}

function folderOf(key: string, parent: string, files: Archive["files"]): string {
  const read = (file: string, path: string): unknown => valueAt(yamlIn(files.get(file)), path);
  const dependency = ["Chart.yaml", "requirements.yaml"]
    .flatMap((file) => read(parent + file, "dependencies"))
    .find((one) => valueAt(one, "alias") === key);
  const name = valueAt(dependency, "name") ?? key;
  const found = [...files.keys()]
    .filter((file) => file.startsWith(parent))
    .filter((file) => /^charts\/[^/]+\/Chart\.yaml$/.test(file.slice(parent.length)))
    .find((file) => read(file, "name") === name);
  return found?.replace(/Chart\.yaml$/, "") ?? `${parent}charts/${key}/`;
}
