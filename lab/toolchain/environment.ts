import { homedir } from "node:os";
import path from "node:path";

import { ensure, type Recipe } from "../build/recipe";
import { requireGo } from "../build/systemPackages";
import { checkout } from "../lab";
import { lines, type Progress } from "../output";
import { homeOfUser, homeWithPlugins } from "./home";
import { installedPulumi } from "./installed";
import { toolchain } from "./recipes";
import { yamlHost } from "./yamlHost";

/** How to run Pulumi. */
export interface PulumiEnvironment {
  /** The absolute path of Pulumi's program. */
  readonly program: string;
  /** Environment variables for the program. */
  readonly env: Readonly<Record<string, string>>;
}

/** The recipes that are needed to run Pulumi; none if Pulumi is installed. */
export function toolchainRecipes(): readonly Recipe[] {
  return installedPulumi() === undefined ? [toolchain] : [];
}

/** The further recipes for a program in Pulumi YAML; none if Pulumi is installed, because it comes with that language. */
export function yamlRecipes(): readonly Recipe[] {
  return installedPulumi() === undefined ? [yamlHost] : [];
}

/**
 * What a project in Pulumi YAML needs as `plugins.languages` in its Pulumi.yaml. The language host is built if it is not in the cache.
 *
 * @throws Failure if it cannot be built.
 */
export async function yamlLanguages(
  report: Progress = lines(),
): Promise<readonly { readonly name: string; readonly path: string }[]> {
  if (yamlRecipes().length === 0) return [];
  await requireGo();
  const directories = await ensure([yamlHost], report);
  return [{ name: "yaml", path: directories.get(yamlHost.name) ?? "" }];
}

/**
 * How to run Pulumi in this checkout: the installed program with its plugins, or the lab's toolchain, which is built if it is not in the
 * cache. In both cases Pulumi's files are in `.lab/pulumi-home`, not in the user's `~/.pulumi`. Backend and passphrase are set
 * elsewhere.
 *
 * @throws Failure if the toolchain cannot be built.
 */
export async function pulumiEnvironment(report: Progress = lines()): Promise<PulumiEnvironment> {
  const home = path.join(checkout, ".lab", "pulumi-home");
  const installed = installedPulumi();
  if (installed !== undefined) {
    homeOfUser(home, process.env.PULUMI_HOME ?? path.join(homedir(), ".pulumi"));
    return { program: installed, env: { PULUMI_HOME: home, PULUMI_SKIP_UPDATE_CHECK: "true" } };
  }
  await requireGo();
  const directories = await ensure([toolchain], report);
  const directory = directories.get(toolchain.name) ?? "";
  homeWithPlugins(home, path.join(directory, "plugins"));
  const bin = path.join(directory, "bin");
  return {
    program: path.join(bin, "pulumi"),
    env: {
      PATH: [bin, process.env.PATH ?? ""].join(path.delimiter),
      PULUMI_HOME: home,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      // Only the lab's plugins are used: not those on $PATH, and none can be downloaded.
      PULUMI_IGNORE_AMBIENT_PLUGINS: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    },
  };
}
