import { ensureArtefacts, servedReleases } from "../../lab/build/artefacts";
import { registryData, servedExtras } from "../../lab/build/extras";
import { isBuilt, type Recipe } from "../../lab/build/recipe";
import { sites } from "../../lab/build/recipes/sites";
import { lines } from "../../lab/output";
import { toolchainRecipes, yamlRecipes } from "../../lab/toolchain/environment";
import { extrasOf, versionsOf } from "./budget";
import type { Scenario } from "./scenarios";

/**
 * Builds what scenarios need: a scenario would exceed its time limit on a machine that has built nothing yet.
 *
 * @throws Failure if a build fails.
 */
export async function buildFor(scenarios: readonly Scenario[]): Promise<void> {
  await ensureArtefacts(
    lines((text) => process.stdout.write(text)),
    {
      kubernetes: versionsOf(scenarios),
      extras: extrasOf(scenarios),
      further: [...toolchainRecipes(), ...languagesOf(scenarios)],
    },
  );
}

/** The usual minutes of the builds that are missing for scenarios. */
export function buildMinutes(scenarios: readonly Scenario[]): number {
  const missing = new Map<string, number>();
  const visit = (recipe: Recipe): void => {
    if (missing.has(recipe.name) || isBuilt(recipe)) return;
    missing.set(recipe.name, recipe.usual ?? 0);
    recipe.needs?.forEach(visit);
  };
  const releases = servedReleases(versionsOf(scenarios));
  const optional = servedExtras(extrasOf(scenarios));
  const registry = registryData(releases, optional);
  [sites(releases, optional), registry, ...languagesOf(scenarios)].forEach(visit);
  return [...missing.values()].reduce((sum, usual) => sum + usual, 0) / 60;
}

/** The language hosts that scenarios need besides the toolchain's. */
function languagesOf(scenarios: readonly Scenario[]): readonly Recipe[] {
  return scenarios.some(({ yaml }) => yaml) ? yamlRecipes() : [];
}
