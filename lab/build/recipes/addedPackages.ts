import { copyFileSync, existsSync, readdirSync } from "node:fs";
import path from "node:path";

import { hostApt } from "../hostApt";
import { packageList } from "../packageList";
import type { Recipe } from "../recipe";
import type { System } from "../systems";
import { hostImage } from "./debian";

const list = "added-packages.txt";
const recipes = new Map<System, Recipe>();

/** The Debian packages of added-packages.txt and all that they need on a plain host, except those that its image brings along. */
export function addedPackages(system: System): Recipe {
  const recipe: Recipe = recipes.get(system) ?? {
    name: `added-packages-${system.name}`,
    inputs: ["build/recipes/addedPackages.ts", "build/hostApt.ts", "build/packageList.ts", list],
    needs: [hostImage(system)],
    usual: 10,
    async build(context) {
      const image = context.of(hostImage(system));
      const { apt, archives } = await hostApt(context, image);
      const names = packageList(path.join(context.lab, list));
      await apt("install", "--download-only", "--no-install-recommends", ...names);
      for (const name of readdirSync(archives)) {
        if (!name.endsWith(".deb") || existsSync(path.join(image, "packages", name))) continue;
        copyFileSync(path.join(archives, name), path.join(context.out, name));
      }
    },
  };
  recipes.set(system, recipe);
  return recipe;
}
