import { copyFileSync, mkdirSync, mkdtempSync, symlinkSync } from "node:fs";
import path from "node:path";

import { ImageLayout, type Image, type Layer } from "./ociImage";
import type { BuildContext, Recipe } from "./recipe";
import { baseImage } from "./recipes/debian";
import { withRegistry } from "./registry";

/** What a recipe of images makes them with. */
export interface ImageMaker {
  /** Adds an image under one or more names, without a registry's host. */
  readonly add: (image: Image, ...names: readonly string[]) => void;
  /** The layer with the lab's small Debian. */
  readonly base: () => Promise<Layer>;
  /** A layer with programs: path in the image → file. A file that begins with "->" is a link to what follows. */
  readonly layer: (contents: Readonly<Record<string, string>>) => Promise<Layer>;
  /** The path of a file in the result of a needed recipe. */
  readonly of: (recipe: Recipe, file: string) => string;
}

/** A recipe whose result is the data of an image registry, with the images that `make` adds. */
export function imageRecipe(
  { inputs, needs = [], ...recipe }: Omit<Recipe, "build">,
  make: (maker: ImageMaker) => Promise<void>,
): Recipe {
  return {
    ...recipe,
    inputs: [...inputs, "build/imageRecipe.ts", "build/ociImage.ts", "build/registry.ts"],
    needs: [baseImage, ...needs],
    async build(context) {
      const folder = path.join(context.scratch, "layout");
      const names: string[] = [];
      await make(makerOf(context, new ImageLayout(context, folder), names));
      const program = path.join(context.of(baseImage), "docker-registry");
      await withRegistry(context, program, context.out, async (registry) => {
        const flags = ["copy", "--quiet", "--insecure-policy", "--dest-tls-verify=false"];
        for (const name of names) {
          const [from, to] = [`oci:${folder}:${name}`, `docker://${registry}/${name}`];
          await context.run("skopeo", [...flags, from, to]);
        }
      });
    },
  };
}

/** @param added gets the names of the added images. */
function makerOf(context: BuildContext, layout: ImageLayout, added: string[]): ImageMaker {
  const of = (recipe: Recipe, file: string): string => path.join(context.of(recipe), file);
  return {
    of,
    add(image, ...names) {
      for (const name of names) layout.add(name, image);
      added.push(...names);
    },
    base: () => layout.layerOfArchive(of(baseImage, "rootfs.tar")),
    layer(contents) {
      // The layer's top folder needs the usual mode, which a temporary folder does not have.
      const root = path.join(mkdtempSync(path.join(context.scratch, "layer-")), "root");
      for (const [at, from] of Object.entries(contents)) {
        const to = path.join(root, at);
        mkdirSync(path.dirname(to), { recursive: true });
        if (from.startsWith("->")) symlinkSync(from.slice(2), to);
        else copyFileSync(from, to);
      }
      return layout.layerOfFolder(root);
    },
  };
}
