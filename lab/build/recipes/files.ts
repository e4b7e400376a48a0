import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { architecture } from "../architecture";
import type { Recipe } from "../recipe";
import { etcdRelease, etcdPrograms } from "./etcdRelease";

const recipes = new Map<string, Recipe>();

/** A release archive of etcd as upstream publishes it: `etcd-v<version>-linux-<arch>.tar.gz` and SHA256SUMS beside it. */
export function etcdArchive(version: string): Recipe {
  const recipe: Recipe = recipes.get(version) ?? {
    name: `etcd-archive-${version}`,
    inputs: ["build/recipes/files.ts"],
    needs: [etcdRelease(version)],
    async build(context) {
      const name = `etcd-v${version}-linux-${architecture()}`;
      const tree = path.join(context.scratch, name);
      mkdirSync(tree);
      const programs = context.of(etcdRelease(version));
      for (const program of etcdPrograms) {
        copyFileSync(path.join(programs, program), path.join(tree, program));
      }
      const archive = path.join(context.out, `${name}.tar.gz`);
      const owner = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"];
      await context.run("tar", ["-czf", archive, ...owner, "-C", context.scratch, name]);
      const sum = createHash("sha256").update(readFileSync(archive)).digest("hex");
      writeFileSync(path.join(context.out, "SHA256SUMS"), `${sum}  ${path.basename(archive)}\n`);
    },
  };
  recipes.set(version, recipe);
  return recipe;
}
