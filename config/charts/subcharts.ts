// Finds the file in a chart's archive from which Helm has rendered a template. Helm's output names a subchart by its alias or its name,
// and not by its directory.
import { valueAt } from "../common/tree";
import { tryLoadYaml } from "../common/yaml";
import type { Archive } from "./archive";

/**
 * Returns a template's path in the archive.
 *
 * @param source the template as Helm names it, such as `charts/database/templates/secret.yaml`. If `database` is an alias of the chart
 *   `postgresql`, the file may be `charts/postgresql/templates/secret.yaml`.
 * @param files the text of each file in the archive, by its path.
 */
export function templateFileOf(source: string, files: Archive["files"]): string {
  const [subchartsPrefix = ""] = /^(charts\/[^/]+\/)*/.exec(source) ?? [];
  let directory = "";
  for (const [, key = ""] of subchartsPrefix.matchAll(/charts\/([^/]+)\//g)) {
    directory = subchartDirectoryOf(key, directory, files);
  }
  return directory + source.slice(subchartsPrefix.length);
}

/** Parses a YAML file of a chart. It returns `undefined` for a missing file, and for a file that Helm accepts but our parser refuses. */
export function yamlIn(text: string | undefined): unknown {
  // With `json: true`, a duplicate key is no error.
  return tryLoadYaml(text ?? "", { json: true });
}

/** Finds a subchart's directory in the archive. `key` is the subchart's alias or its name, and `parent` is the parent chart's directory. */
function subchartDirectoryOf(key: string, parent: string, files: Archive["files"]): string {
  const read = (file: string, path: string): unknown => valueAt(yamlIn(files.get(file)), path);
  // The parent's dependencies map an alias to the name. Older charts list them in requirements.yaml.
  const dependency = ["Chart.yaml", "requirements.yaml"]
    .flatMap((file) => read(parent + file, "dependencies"))
    .find((candidate) => valueAt(candidate, "alias") === key);
  const name = valueAt(dependency, "name") ?? key;
  // A directory can have any name, so the subchart is recognized by the name in its Chart.yaml.
  const chartFile = [...files.keys()]
    .filter((file) => file.startsWith(parent))
    .filter((file) => /^charts\/[^/]+\/Chart\.yaml$/.test(file.slice(parent.length)))
    .find((file) => read(file, "name") === name);
  return chartFile?.replace(/Chart\.yaml$/, "") ?? `${parent}charts/${key}/`;
}
