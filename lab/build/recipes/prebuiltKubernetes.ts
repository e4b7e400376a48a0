import { copyFileSync, mkdirSync } from "node:fs";
import path from "node:path";

import type { Recipe } from "../recipe";
import { requireMicromamba } from "../systemPackages";
import { clusterPrograms, hostPrograms } from "./kubernetes";

const recipes = new Map<string, Recipe>();

/**
 * A release of Kubernetes as conda-forge has built it: each program is a file of its own in `bin/`. They need nothing but
 * the system's C library and its loader, so conda's own libraries are left out.
 *
 * @param version such as "1.30.3".
 */
export function prebuiltKubernetes(version: string): Recipe {
  const recipe: Recipe = recipes.get(version) ?? {
    name: `kubernetes-${version}`,
    inputs: ["build/recipes/prebuiltKubernetes.ts", "build/recipes/kubernetes.ts"],
    parameters: { version },
    usual: 15,
    async build(context) {
      requireMicromamba(version);
      const prefix = path.join(context.scratch, "environment");
      const args = [
        ...["create", "--yes", "--quiet", "--no-deps", "--prefix", prefix],
        ...["--override-channels", "--channel", "conda-forge"],
        // Otherwise the kubelet would look for libraries in the temporary folder.
        ...["--relocate-prefix", "/usr"],
        ...["server", "node", "client"].map((part) => `kubernetes-${part}==${version}`),
      ];
      // micromamba's own cache would keep a second copy, which `clean` does not remove.
      const env = { CONDA_PKGS_DIRS: path.join(context.scratch, "downloads") };
      await context.run("micromamba", args, { env });
      mkdirSync(path.join(context.out, "bin"));
      for (const program of [...hostPrograms, ...clusterPrograms]) {
        copyFileSync(path.join(prefix, "bin", program), path.join(context.out, "bin", program));
      }
    },
  };
  recipes.set(version, recipe);
  return recipe;
}
