import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";

/** As in programs/metallb/go.mod. */
const version = "v0.16.2";

const inputs = ["build/recipes/metallb.ts"];
const names = ["controller", "speaker"];

const programs: Recipe = {
  name: "metallb",
  inputs: [...inputs, "build/go.ts", "programs/metallb"],
  usual: 200,
  async build(context) {
    for (const output of names) {
      const name = `go.universe.tf/metallb/${output}`;
      await goBuild(context, { module: "programs/metallb", package: name, output });
    }
  },
};

/** The images of MetalLB's manifest metallb-native.yaml, which has no FRR. */
export const metallbImages = imageRecipe(
  { name: "images-metallb", inputs, needs: [programs], usual: 5 },
  async ({ add, layer, of }) => {
    for (const name of names) {
      const layers = [await layer({ [name]: of(programs, name) })];
      add({ layers, entrypoint: [`/${name}`] }, `metallb/${name}:${version}`);
    }
  },
);
