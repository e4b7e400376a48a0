import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";

/** As in programs/metrics-server/go.mod. */
const version = "v0.8.1";

const inputs = ["build/recipes/metricsServer.ts"];

const program: Recipe = {
  name: "metrics-server",
  inputs: [...inputs, "build/go.ts", "programs/metrics-server"],
  usual: 180,
  build: (context) =>
    goBuild(context, {
      module: "programs/metrics-server",
      package: "sigs.k8s.io/metrics-server/cmd/metrics-server",
      output: "metrics-server",
      variables: { "k8s.io/client-go/pkg/version.gitVersion": version },
    }),
};

/** The image of metrics-server. It names no user: the manifest does. */
export const metricsServerImage = imageRecipe(
  { name: "images-metrics-server", inputs, needs: [program], usual: 5 },
  async ({ add, layer, of }) => {
    const layers = [await layer({ "metrics-server": of(program, "metrics-server") })];
    add({ layers, entrypoint: ["/metrics-server"] }, `metrics-server/metrics-server:${version}`);
  },
);
