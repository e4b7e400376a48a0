import { copyFileSync } from "node:fs";
import path from "node:path";

import { goBuild } from "../go";
import { moduleSources } from "../goModule";
import type { Recipe } from "../recipe";

const source = "github.com/containerd/containerd/v2";

/** The programs of a release of containerd. */
export const containerdPrograms = ["containerd", "ctr", "containerd-shim-runc-v2"] as const;

/**
 * A release of containerd: {@link containerdPrograms}, and its own `containerd.service`.
 *
 * @param version such as "2.2.1"; its sources are in programs/containerd-<version>.
 * @param reported the version as the programs print it.
 */
export function containerd(version: string, reported: string): Recipe {
  const module = `programs/containerd-${version}`;
  return {
    name: `containerd-${version}`,
    inputs: ["build/recipes/containerd.ts", "build/go.ts", "build/goModule.ts", module],
    parameters: { reported },
    usual: 150,
    async build(context) {
      for (const output of containerdPrograms) {
        await goBuild(context, {
          module,
          package: `${source}/cmd/${output}`,
          output,
          variables: { [`${source}/version.Version`]: reported },
          tags: ["urfave_cli_no_docs"],
        });
      }
      const sources = await moduleSources(path.join(context.lab, module), source);
      const unit = "containerd.service";
      copyFileSync(path.join(sources, unit), path.join(context.out, unit));
    },
  };
}
