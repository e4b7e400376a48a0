import { copyFileSync } from "node:fs";
import path from "node:path";

import type { Recipe } from "../recipe";
import { requireMicromamba } from "../systemPackages";

const version = "4.2.0";

/** The program `helm` as conda-forge has built it, for the tests of charts. It is linked statically. */
export const helm: Recipe = {
  name: `helm-${version}`,
  inputs: ["build/recipes/helm.ts"],
  usual: 10,
  async build(context) {
    requireMicromamba(version, "Helm");
    const prefix = path.join(context.scratch, "environment");
    const args = [
      ...["create", "--yes", "--quiet", "--no-deps", "--prefix", prefix],
      ...["--override-channels", "--channel", "conda-forge", `kubernetes-helm==${version}`],
    ];
    // micromamba's own cache would keep a second copy, which `clean` does not remove.
    const env = { CONDA_PKGS_DIRS: path.join(context.scratch, "downloads") };
    await context.run("micromamba", args, { env });
    copyFileSync(path.join(prefix, "bin", "helm"), path.join(context.out, "helm"));
  },
};
