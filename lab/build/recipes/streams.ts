import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";

const inputs = ["build/recipes/streams.ts"];

/** The program `streams`, a backend for uploads, gRPC, server-sent events and WebSockets. */
export const streams: Recipe = {
  name: "streams",
  inputs: [...inputs, "build/go.ts", "programs/streams"],
  build: (context) =>
    goBuild(context, { module: "programs/streams", package: ".", output: "streams" }),
};

/** Its image, `registry.lab/lab/streams:1`. */
export const streamsImage = imageRecipe(
  { name: "images-streams", inputs, needs: [streams], usual: 5 },
  async ({ add, layer, of }) => {
    const layers = [await layer({ streams: of(streams, "streams") })];
    add({ layers, entrypoint: ["/streams"], user: "1000" }, "lab/streams:1");
  },
);
