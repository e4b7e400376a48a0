// Traefik from its Go module. conda-forge's release, which `firstApplication` has, is quicker to get, but its provider for the class
// `nginx` sends requests to terminating pods.
import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";

/** As in programs/traefik/go.mod. */
const version = "v3.7.21";

/** The tag names a later release, because the product refuses this one for the class `nginx`. */
const repository = "library/traefik:v3.7.23-lab";

/** The value of `ingress.image` that selects this build. */
export const recentTraefikImage = `docker.io/${repository}`;

const folder = "programs/traefik";
const inputs = ["build/recipes/recentTraefik.ts", folder];

const program: Recipe = {
  name: "recent-traefik",
  inputs: [...inputs, "build/go.ts"],
  usual: 480,
  build: (context) =>
    goBuild(context, {
      module: folder,
      package: "github.com/traefik/traefik/v3/cmd/traefik",
      output: "traefik",
      variables: { "github.com/traefik/traefik/v3/pkg/version.Version": version },
    }),
};

/** The image of this build. Traefik's module lacks the files of the dashboard. */
export const recentTraefikImages = imageRecipe(
  { name: "images-recent-traefik", inputs, needs: [program], usual: 15 },
  async ({ add, base, layer, of }) => {
    const proxy = await layer({ "usr/local/bin/traefik": of(program, "traefik") });
    add({ layers: [await base(), proxy], entrypoint: ["traefik"] }, repository);
  },
);
