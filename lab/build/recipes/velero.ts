import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";

/** As in programs/velero/go.mod. */
const versions = { velero: "v1.18.5", plugin: "v1.14.3" };

const veleroModule = "github.com/vmware-tanzu/velero";
const inputs = ["build/recipes/velero.ts"];

/** The packages of Velero's programs, and of its plugin for S3, by the program's name. */
const packages = {
  velero: `${veleroModule}/cmd/velero`,
  "velero-restore-helper": `${veleroModule}/cmd/velero-restore-helper`,
  "velero-plugin-for-aws": `${veleroModule}-plugin-for-aws/velero-plugin-for-aws`,
  "cp-plugin": `${veleroModule}-plugin-for-aws/hack/cp-plugin`,
};

/** The programs of Velero's two images. `velero` is also the command that users run. */
export const veleroPrograms: Recipe = {
  name: "velero",
  inputs: [...inputs, "build/go.ts", "programs/velero"],
  usual: 480,
  async build(context) {
    const variables = {
      [`${veleroModule}/pkg/buildinfo.Version`]: versions.velero,
      [`${veleroModule}/pkg/buildinfo.ImageRegistry`]: "velero",
    };
    for (const [output, main] of Object.entries(packages))
      await goBuild(context, { module: "programs/velero", package: main, output, variables });
  },
};

/** The images of Velero and of its plugin for S3, with the users of the published ones. */
export const veleroImages = imageRecipe(
  { name: "images-velero", inputs, needs: [veleroPrograms], usual: 10 },
  async ({ add, base, layer, of }) => {
    const program = (name: keyof typeof packages): string => of(veleroPrograms, name);
    const server = await layer({
      velero: program("velero"),
      "velero-restore-helper": program("velero-restore-helper"),
    });
    add({ layers: [await base(), server], user: "1002:1000" }, `velero/velero:${versions.velero}`);
    const plugin = "plugins/velero-plugin-for-aws";
    const contents = {
      [plugin]: program("velero-plugin-for-aws"),
      "bin/cp-plugin": program("cp-plugin"),
    };
    add(
      {
        layers: [await layer(contents)],
        user: "65532:65532",
        entrypoint: ["/bin/cp-plugin", `/${plugin}`, "/target/velero-plugin-for-aws"],
      },
      `velero/velero-plugin-for-aws:${versions.plugin}`,
    );
  },
);
