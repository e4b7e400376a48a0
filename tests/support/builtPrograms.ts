import { join } from "node:path";

import { ensure, type Recipe } from "../../lab/build/recipe";
import { releasePrograms } from "../../lab/build/recipes/releasePrograms";
import { ensureSystemPackages, requireGo } from "../../lab/build/systemPackages";
import type { KubernetesRelease } from "../../lab/build/versions";
import { lines } from "../../lab/output";

// Hours: a build with an empty cache depends on the machine.
const buildTime = 2 * 3600 * 1000;

/** Builds recipes of the lab before the tests of a file. @returns a function that gives a recipe's folder. */
export function buildFirst(recipes: readonly Recipe[]): (recipe: Recipe) => string {
  let folders: ReadonlyMap<string, string> | undefined;
  beforeAll(async () => {
    const report = lines();
    await ensureSystemPackages(report, ["gcc", "libc6-dev"]);
    await requireGo();
    folders = await ensure(recipes, report);
  }, buildTime);
  return ({ name }) => {
    const folder = folders?.get(name);
    if (folder === undefined) throw new Error(`${name} is not built`);
    return folder;
  };
}

/** The same for releases of Kubernetes. @returns a function that gives the folder with a version's kubeadm and kubectl. */
export function buildReleasesFirst(
  releases: readonly KubernetesRelease[],
): (version: string) => string {
  const folderOf = buildFirst(releases.map(releasePrograms));
  return (version) => {
    const release = releases.find((one) => one.version === version);
    if (release === undefined) throw new Error(`there is no kubeadm ${version}`);
    return join(folderOf(releasePrograms(release)), "bin");
  };
}
