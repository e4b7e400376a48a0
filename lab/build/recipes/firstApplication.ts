import {
  localPathHelperImage,
  localPathImage,
  traefikImage,
} from "../../../config/constants/builtInAddons";
import { condaProgram } from "../condaProgram";
import { goBuild } from "../go";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { localPathProvisioner } from "./localPath";

/** The image of the manual's first application. In the lab it has a stand-in, programs/whoami. */
export const whoamiImage = "docker.io/traefik/whoami:v1.12.0";

/** The image that release 1.1.0 names, whose clusters the scenarios update. */
const formerTraefikImage = "docker.io/library/traefik:v3.7.13";

/** The program `traefik`. */
export const traefik: Recipe = condaProgram("traefik", "3.7.1");

const inputs = ["build/recipes/firstApplication.ts"];

const whoami: Recipe = {
  name: "whoami",
  inputs: [...inputs, "build/go.ts", "programs/whoami"],
  build: (context) =>
    goBuild(context, { module: "programs/whoami", package: ".", output: "whoami" }),
};

const withoutHost = (image: string): string => image.slice(image.indexOf("/") + 1);

/** The images of `ingress`, of `localStorage` and of the manual's first application. They name no user: the manifests do. */
export const firstApplicationImages = imageRecipe(
  {
    name: "images-first-application",
    inputs,
    parameters: { traefikImage, localPathImage, localPathHelperImage },
    needs: [traefik, localPathProvisioner, whoami],
    usual: 15,
  },
  async ({ add, base, layer, of }) => {
    // conda-forge's Traefik needs glibc's loader.
    const debian = await base();
    const proxy = await layer({ "usr/local/bin/traefik": of(traefik, "traefik") });
    for (const image of [traefikImage, formerTraefikImage])
      add({ layers: [debian, proxy], entrypoint: ["traefik"] }, withoutHost(image));

    const { name } = localPathProvisioner;
    const provisioner = await layer({ [`usr/bin/${name}`]: of(localPathProvisioner, name) });
    add({ layers: [provisioner] }, withoutHost(localPathImage));
    // Debian's busybox crashes in the lab's pods.
    add({ layers: [debian] }, withoutHost(localPathHelperImage));

    const application = await layer({ whoami: of(whoami, "whoami") });
    add({ layers: [application], entrypoint: ["/whoami"] }, withoutHost(whoamiImage));
  },
);
