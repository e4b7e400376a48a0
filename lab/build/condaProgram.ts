import { copyFileSync } from "node:fs";
import path from "node:path";

import type { Recipe } from "./recipe";
import { requireMicromamba } from "./systemPackages";

/**
 * The recipe of one program as conda-forge has built it. The program must need none of conda's libraries.
 *
 * @param condaPackage default: the program's name.
 */
export function condaProgram(program: string, version: string, condaPackage = program): Recipe {
  return {
    name: `${program}-${version}`,
    inputs: ["build/condaProgram.ts"],
    parameters: { condaPackage },
    usual: 10,
    async build(context) {
      requireMicromamba(version, program);
      const prefix = path.join(context.scratch, "environment");
      const args = [
        ...["create", "--yes", "--quiet", "--no-deps", "--prefix", prefix],
        ...["--override-channels", "--channel", "conda-forge", `${condaPackage}==${version}`],
      ];
      // micromamba's own cache would keep a second copy, which `clean` does not remove.
      const env = { CONDA_PKGS_DIRS: path.join(context.scratch, "downloads") };
      await context.run("micromamba", args, { env });
      copyFileSync(path.join(prefix, "bin", program), path.join(context.out, program));
    },
  };
}
