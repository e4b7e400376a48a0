import path from "node:path";

import { goBuild } from "../go";
import { moduleSources } from "../goModule";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { helm } from "./helm";

/** As in programs/cert-manager/go.mod. */
export const certManagerVersion = "v1.21.4";

const folder = "programs/cert-manager";
const inputs = ["build/recipes/certManager.ts", folder];

const program: Recipe = {
  name: "cert-manager",
  inputs: [...inputs, "build/go.ts"],
  usual: 300,
  build: (context) => goBuild(context, { module: folder, package: ".", output: "cert-manager" }),
};

/** The images that cert-manager's chart names, with the lab's own entry point to its code. */
export const certManagerImages = imageRecipe(
  { name: "images-cert-manager", inputs, needs: [program], usual: 10 },
  async ({ add, layer, of }) => {
    const names = ["controller", "webhook", "cainjector", "acmesolver"];
    const links = Object.fromEntries(names.map((name) => [name, "->cert-manager"]));
    const layers = [await layer({ "cert-manager": of(program, "cert-manager"), ...links })];
    for (const name of names) {
      const image = { layers, entrypoint: [`/${name}`], user: "1000" };
      add(image, `jetstack/cert-manager-${name}:${certManagerVersion}`);
    }
  },
);

/** `cert-manager-<version>.tgz`: the unchanged chart from cert-manager's Go module. */
export const certManagerChart: Recipe = {
  name: "cert-manager-chart",
  inputs: [...inputs, "build/goModule.ts"],
  needs: [helm],
  async build(context) {
    const own = path.join(context.lab, folder);
    const sources = await moduleSources(own, "github.com/cert-manager/cert-manager");
    const versions = ["--version", certManagerVersion, "--app-version", certManagerVersion];
    const chart = path.join(sources, "deploy/charts/cert-manager");
    await context.run(path.join(context.of(helm), "helm"), ["package", chart, ...versions]);
  },
};
