import { goBuild } from "../go";
import type { Recipe } from "../recipe";

/** As in programs/traefik/go.mod. */
export const traefikVersion = "v3.7.23";

const folder = "programs/traefik";

/** The program `traefik`. Its Go module lacks the files of the dashboard. */
export const traefik: Recipe = {
  name: "traefik",
  inputs: ["build/recipes/traefik.ts", "build/go.ts", folder],
  usual: 600,
  build: (context) =>
    goBuild(context, {
      module: folder,
      package: "github.com/traefik/traefik/v3/cmd/traefik",
      output: "traefik",
      variables: { "github.com/traefik/traefik/v3/pkg/version.Version": traefikVersion },
    }),
};
