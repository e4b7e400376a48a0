import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { versions } from "../versions";
import { flannel } from "./programs";

const inputs = ["build/recipes/flannelChart.ts"];

/** The tag of flannel's image with `install-conf`, which only its chart runs. */
export const flannelChartTag = `v${versions.flannel}-chart`;

const installer: Recipe = {
  name: "flannel-install-conf",
  inputs: [...inputs, "build/go.ts", "programs/flannel"],
  usual: 10,
  build: (context) =>
    goBuild(context, {
      module: "programs/flannel",
      package: "github.com/flannel-io/flannel/cmd/install_conf",
      output: "install-conf",
    }),
};

/** The image for flannel's chart. */
export const flannelChartImage = imageRecipe(
  { name: "images-flannel-chart", inputs, needs: [flannel, installer], usual: 10 },
  async ({ add, base, layer, of }) => {
    const programs = await layer({
      "opt/bin/flanneld": of(flannel, "flanneld"),
      "opt/bin/install-conf": of(installer, "install-conf"),
    });
    add({ layers: [await base(), programs] }, `flannel-io/flannel:${flannelChartTag}`);
  },
);
