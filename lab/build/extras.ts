import { isBuilt, type Recipe } from "./recipe";
import { addedPackages } from "./recipes/addedPackages";
import { certManagerImages } from "./recipes/certManager";
import { ciliumVersion, formerCiliumVersion } from "./recipes/cilium";
import { ciliumImages } from "./recipes/ciliumImages";
import { cloudNativePgImages } from "./recipes/cloudNativePg";
import { conformanceImages } from "./recipes/conformanceImages";
import { containerdIoPackage } from "./recipes/containerdPackages";
import { firstApplicationImages } from "./recipes/firstApplication";
import { flannelChartImage } from "./recipes/flannelChart";
import { images } from "./recipes/images";
import { keepalivedImage } from "./recipes/keepalived";
import { localPathImages } from "./recipes/localPath";
import { metallbImages } from "./recipes/metallb";
import { metricsServerImage } from "./recipes/metricsServer";
import { streamsImage } from "./recipes/streams";
import { securityUpdate } from "./recipes/ubuntuLike";
import { veleroImages } from "./recipes/velero";
import { debian13 } from "./systems";
import type { KubernetesRelease } from "./versions";

const optionalImages = {
  cilium: ciliumImages(ciliumVersion),
  "former-cilium": ciliumImages(formerCiliumVersion),
  "metrics-server": metricsServerImage,
  firstApplication: firstApplicationImages,
  keepalived: keepalivedImage,
  metallb: metallbImages,
  "local-path": localPathImages,
  "cloudnative-pg": cloudNativePgImages,
  velero: veleroImages,
  "cert-manager": certManagerImages,
  streams: streamsImage,
  "flannel-chart": flannelChartImage,
  conformance: conformanceImages,
};

/** The images and packages that the lab builds only when a stack file or a scenario asks for them. */
export const extras = {
  ...optionalImages,
  "containerd.io": containerdIoPackage,
  // These have the names of their systems, whose images and packages they need.
  debian13: addedPackages(debian13),
  "ubuntu-like": securityUpdate,
} as const satisfies Record<string, Recipe>;

/** The name of an optional build. */
export type Extra = keyof typeof extras;

/**
 * The optional builds that the mirror has: those that are wanted now or have been built before. So the mirror that all stacks share does
 * not lose a build when the next stack does not want it.
 */
export function servedExtras(
  wanted: readonly Extra[] = [],
  built: (recipe: Recipe) => boolean = isBuilt,
): readonly Recipe[] {
  const asked = wanted.map((name) => extras[name]);
  return Object.values(extras).filter((recipe) => asked.includes(recipe) || built(recipe));
}

/** The data of the mirror's registry: hard links to the images of the releases, and to optional ones. */
export function registryData(
  releases: readonly KubernetesRelease[],
  optional: readonly Recipe[],
): Recipe {
  const usual = images(releases);
  const added = Object.values(optionalImages).filter((recipe) => optional.includes(recipe));
  if (added.length === 0) return usual;
  const parts = [usual, ...added];
  return {
    name: "images-with-extras",
    inputs: ["build/extras.ts"],
    needs: parts,
    async build(context) {
      const flags = ["--archive", "--link", "--force", "--no-target-directory"];
      for (const part of parts) await context.run("cp", [...flags, context.of(part), context.out]);
    },
  };
}
