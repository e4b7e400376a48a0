// Renovate says nothing if a pattern stops matching, for example after a file has moved. The version would then never be updated.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { metricsServerImage } from "../../components/render/addons/metricsServer";
import {
  localPathHelperImage,
  localPathImage,
  traefikImage,
} from "../../config/constants/builtInAddons";
import { ciliumVersion } from "../../config/constants/cilium";
import renovate from "../../renovate.json";
import { root } from "../support/stackFiles";

const read = (file: string): string => readFileSync(join(root, file), "utf8");
const files = execFileSync("git", ["ls-files"], { cwd: root, encoding: "utf8" }).split("\n");

/** Returns what a manager finds in the repository, each as `NAME:VERSION`. */
function imagesFoundBy(manager: (typeof renovate.customManagers)[number]): string[] {
  // Renovate writes a regular expression for file names between slashes.
  const filePatterns = manager.managerFilePatterns.map(
    (pattern) => new RegExp(pattern.slice(1, -1)),
  );
  const texts = files
    .filter((file) => filePatterns.some((pattern) => pattern.test(file)))
    .map(read);
  return texts
    .flatMap((text) =>
      manager.matchStrings.flatMap((pattern) => [...text.matchAll(new RegExp(pattern, "g"))]),
    )
    .map(
      ({ groups }) =>
        `${groups?.["depName"] ?? manager.depNameTemplate}:${groups?.["currentValue"]}`,
    )
    .sort();
}

const [defaultImages, ciliumRelease, veleroImages] = renovate.customManagers.map(imagesFoundBy);

it("finds each default image of the source once", () => {
  const expected = [
    localPathHelperImage,
    traefikImage,
    localPathImage,
    expect.stringMatching(/^ghcr\.io\/flannel-io\/flannel-cni-plugin:v/),
    expect.stringMatching(/^ghcr\.io\/flannel-io\/flannel:v[\d.]+$/),
    metricsServerImage,
  ];
  expect(defaultImages).toEqual(expected);
});

it("finds Cilium's release", () => {
  expect(ciliumRelease).toEqual([`quay.io/cilium/cilium:${ciliumVersion}`]);
});

it("finds the images of the example for Velero", () => {
  expect(veleroImages).toEqual([
    expect.stringMatching(/^docker\.io\/velero\/velero-plugin-for-aws:v[\d.]+$/),
    expect.stringMatching(/^docker\.io\/velero\/velero:v[\d.]+$/),
  ]);
});

it("offers each image's patch releases beside a new minor version", () => {
  const rules = renovate.packageRules.filter((rule) => "separateMinorPatch" in rule);
  expect(rules).toEqual([
    {
      description: expect.any(String),
      matchManagers: ["custom.regex"],
      separateMinorPatch: true,
      prBodyNotes: expect.any(Array),
    },
  ]);
});

it("understands the tag of flannel's CNI plugin", () => {
  const name = "ghcr.io/flannel-io/flannel-cni-plugin";
  const rule = renovate.packageRules.find(({ matchPackageNames }) =>
    matchPackageNames?.includes(name),
  );
  const tag = defaultImages.find((image) => image.startsWith(`${name}:`))?.split(":")[1];
  expect(tag).toMatch(new RegExp(rule!.versioning!.replace("regex:", "")));
});
