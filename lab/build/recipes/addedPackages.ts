import { copyFileSync, existsSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../failure";
import { hostApt } from "../hostApt";
import { packageList } from "../packageList";
import type { Recipe } from "../recipe";
import { systems, type System } from "../systems";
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

/** What a bundle has for the host that serves it, beside the packages of the lists. */
const ofSpareHost = ["docker-registry", "skopeo"];
const plainHost = hostImage(systems[0]);
const added = addedPackages(systems[0]);

/**
 * What Debian's and Ubuntu's archives also need for `kubeadm-ha bundle create`, which resolves dependencies for a system without any
 * package: mostly those that the image of Debian 12 has installed, such as libc6.
 */
export const bundlePackages: Recipe = {
  name: "bundle-packages",
  inputs: ["build/recipes/addedPackages.ts"],
  needs: [plainHost, added],
  usual: 15,
  async build(context) {
    const image = context.of(plainHost);
    const { apt, archives } = await hostApt(context, image);
    const present = [path.join(image, "packages"), context.of(added)].flatMap((folder) =>
      readdirSync(folder).map((name) => {
        copyFileSync(path.join(folder, name), path.join(archives, name));
        return name;
      }),
    );
    const lists = ["host-image/base-packages.txt", "host-image/packages.txt", list];
    const names = lists.flatMap((one) => packageList(path.join(context.lab, one)));
    const options = [
      "--download-only",
      "--no-install-recommends",
      "-oDir::State::status=/dev/null",
    ];
    await apt("install", ...options, ...names, ...ofSpareHost);

    const status = readFileSync(path.join(context.scratch, "var/lib/dpkg/status"), "utf8");
    const found = status.matchAll(/^Package: (.*)$[^]*?^Version: (.*)$/gm);
    const installed = new Map([...found].map(([, name, version]) => [name, version]));
    for (const file of readdirSync(archives)) {
      if (!file.endsWith(".deb") || present.includes(file)) continue;
      const [name, version] = decodeURIComponent(file).split("_");
      // Scenarios count on new hosts that have no pending update.
      if ((installed.get(name) ?? version) !== version) {
        throw new Failure(
          `Debian has updated ${name} since the host image was built: delete ${image}`,
        );
      }
      copyFileSync(path.join(archives, file), path.join(context.out, file));
    }
  },
};
