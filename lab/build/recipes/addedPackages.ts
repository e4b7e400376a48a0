import { copyFileSync, existsSync, mkdirSync, readdirSync } from "node:fs";
import path from "node:path";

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
    inputs: ["build/recipes/addedPackages.ts", "build/packageList.ts", list],
    needs: [hostImage(system)],
    usual: 10,
    async build(context) {
      const image = context.of(hostImage(system));
      const at = (name: string): string => path.join(context.scratch, name);
      const [sources, status] = ["./etc/apt/sources.list", "./var/lib/dpkg/status"];
      const archive = path.join(image, "rootfs.tar");
      await context.run("tar", ["-xf", archive, "-C", context.scratch, sources, status]);
      for (const folder of ["lists", "archives"]) {
        mkdirSync(at(`${folder}/partial`), { recursive: true });
      }
      // This machine's apt, with the host's sources and installed packages, and with folders of its own.
      const settings = Object.entries({
        "Dir::Etc::SourceList": at(sources),
        "Dir::Etc::SourceParts": "-",
        "Dir::State::status": at(status),
        "Dir::State::Lists": at("lists"),
        "Dir::Cache": context.scratch,
        "Acquire::Languages": "none",
        "APT::Sandbox::User": "root",
      }).flatMap(([name, value]) => ["-o", `${name}=${value}`]);
      const apt = (...args: string[]): Promise<void> =>
        context.run("apt-get", ["--quiet", "--yes", ...settings, ...args]);
      await apt("update", "--error-on=any");
      const names = packageList(path.join(context.lab, list));
      await apt("install", "--download-only", "--no-install-recommends", ...names);
      for (const name of readdirSync(at("archives"))) {
        if (!name.endsWith(".deb") || existsSync(path.join(image, "packages", name))) continue;
        copyFileSync(at(`archives/${name}`), path.join(context.out, name));
      }
    },
  };
  recipes.set(system, recipe);
  return recipe;
}
