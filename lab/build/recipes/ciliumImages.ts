import { readdirSync, readlinkSync } from "node:fs";
import path from "node:path";

import { imageRecipe } from "../imageRecipe";
import { cilium, ciliumVersion } from "./cilium";
import { clang } from "./clang";

/** Cilium's agent, on the Debian that nodes have from kube-proxy's image, and its operator. */
export const ciliumImages = imageRecipe(
  {
    name: "images-cilium",
    inputs: ["build/recipes/ciliumImages.ts"],
    needs: [cilium, clang],
    usual: 20,
  },
  async ({ add, base, layer, of }) => {
    const system = await base();
    const compiler = await layer(contentsOf(of(clang, "root")));
    const agent = await layer(contentsOf(of(cilium, "agent")));
    add({ layers: [system, compiler, agent] }, `cilium/cilium:v${ciliumVersion}`);
    const operator = await layer(contentsOf(of(cilium, "operator")));
    add({ layers: [operator] }, `cilium/operator-generic:v${ciliumVersion}`);
  },
);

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
