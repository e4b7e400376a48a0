import { readdirSync, readlinkSync } from "node:fs";
import path from "node:path";

import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { cilium } from "./cilium";
import { clang } from "./clang";

/** Cilium's agent, on the Debian that nodes have from kube-proxy's image, and its operator. */
export function ciliumImages(version: string): Recipe {
  const programs = cilium(version);
  return imageRecipe(
    {
      name: `images-cilium-${version}`,
      inputs: ["build/recipes/ciliumImages.ts"],
      needs: [programs, clang],
      usual: 20,
    },
    async ({ add, base, layer, of }) => {
      const system = await base();
      const compiler = await layer(contentsOf(of(clang, "root")));
      const agent = await layer(contentsOf(of(programs, "agent")));
      add({ layers: [system, compiler, agent] }, `cilium/cilium:v${version}`);
      const operator = await layer(contentsOf(of(programs, "operator")));
      add({ layers: [operator] }, `cilium/operator-generic:v${version}`);
    },
  );
}

/** The files and links below a folder, as the contents of a layer. */
function contentsOf(root: string, below = ""): Record<string, string> {
  const contents: Record<string, string> = {};
  for (const entry of readdirSync(path.join(root, below), { withFileTypes: true })) {
    const at = path.join(below, entry.name);
    const file = path.join(root, at);
    if (entry.isDirectory()) Object.assign(contents, contentsOf(root, at));
    else contents[at] = entry.isSymbolicLink() ? `->${readlinkSync(file)}` : file;
  }
  return contents;
}
