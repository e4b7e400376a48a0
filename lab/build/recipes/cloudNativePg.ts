import { readdirSync, readlinkSync } from "node:fs";
import path from "node:path";

import { architecture } from "../architecture";
import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { postgresql, postgresqlPrograms, postgresqlVersion } from "./postgresql";

/** As in programs/cloudnative-pg/go.mod. */
export const cloudNativePgVersion = "1.30.2";

/** The operator's Go module, which also has its manifest. */
export const cloudNativePgModule = "github.com/cloudnative-pg/cloudnative-pg";

/** The image with PostgreSQL, without its registry. The operator reads the major version from the tag. */
export const postgresqlImage = `lab/postgresql:${postgresqlVersion}`;

const inputs = ["build/recipes/cloudNativePg.ts"];

const manager: Recipe = {
  name: "cloudnative-pg",
  inputs: [...inputs, "build/go.ts", "programs/cloudnative-pg"],
  usual: 240,
  build: (context) =>
    goBuild(context, {
      module: "programs/cloudnative-pg",
      package: `${cloudNativePgModule}/cmd/manager`,
      output: "manager",
    }),
};

/** The image of CloudNativePG's operator, and one with Debian's PostgreSQL for its instances. */
export const cloudNativePgImages = imageRecipe(
  { name: "images-cloudnative-pg", inputs, needs: [manager, postgresql], usual: 10 },
  async ({ add, base, layer, of }) => {
    // The operator learns from this name for which architectures it has an instance manager.
    const program = `operator/manager_${architecture()}`;
    const operator = await layer({ [program]: of(manager, "manager"), manager: `->${program}` });
    add(
      { layers: [operator], entrypoint: ["/manager"] },
      `cloudnative-pg/cloudnative-pg:${cloudNativePgVersion}`,
    );
    const layers = [await base(), await layer(contentsOf(of(postgresql, ".")))];
    add({ layers, path: `${postgresqlPrograms}:/usr/sbin:/usr/bin` }, postgresqlImage);
  },
);

/** All files and links below a folder, as the contents of a layer. */
function contentsOf(folder: string): Record<string, string> {
  const contents: Record<string, string> = {};
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (entry.isDirectory()) continue;
    const file = path.join(entry.parentPath, entry.name);
    contents[path.relative(folder, file)] = entry.isFile() ? file : `->${readlinkSync(file)}`;
  }
  return contents;
}
