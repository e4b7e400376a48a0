import { readFileSync, realpathSync } from "node:fs";
import path from "node:path";

import { describe, expect, jest, test } from "@jest/globals";
import { minor } from "semver";

import { traefikImage } from "../../config/constants/builtInAddons";
import { supportedMinors } from "../../config/constants/versions";
import { versionsOf } from "../../tests/runner/budget";
import { groups, scenarios } from "../../tests/runner/scenarios";
import { servedReleases } from "../build/artefacts";
import { keyOf } from "../build/key";
import { images } from "../build/recipes/images";
import { kubernetes } from "../build/recipes/kubernetes";
import { sites } from "../build/recipes/sites";
import { traefikVersion } from "../build/recipes/traefik";
import { requireMicromamba } from "../build/systemPackages";
import {
  allReleases,
  etcdVersions,
  currentReleases,
  otherReleases,
  versions,
} from "../build/versions";
import { openLab } from "../lab";
import { readStack } from "../stack";

const lab = path.join(__dirname, "..", "..", "lab");
const nothing = (): boolean => false;
const optional = otherReleases.map(({ version }) => version);

/** The versions of the modules that a program is built from. */
function moduleVersion(program: string, module: string): string | undefined {
  const text = readFileSync(path.join(lab, "programs", program, "go.mod"), "utf8");
  return new RegExp(`^\\s${module} v(\\S+)`, "m").exec(text)?.[1];
}

test.each([versions.containerd, versions.containerdIo])(
  "containerd %s is built from sources of that version",
  (version) => {
    const text = readFileSync(path.join(lab, `programs/containerd-${version}/go.mod`), "utf8");
    expect(text).toContain(`github.com/containerd/containerd/v2 v${version}`);
  },
);

test("Traefik is built from the sources of the release that the product ships", () => {
  expect(`v${moduleVersion("traefik", "github.com/traefik/traefik/v3")}`).toBe(traefikVersion);
  expect(traefikImage.split(":")[1]).toBe(traefikVersion);
});

describe("the releases of Kubernetes that the mirror has", () => {
  test("are only those that a stack or a scenario wants", () => {
    const served = (wanted?: string[]): string[] =>
      servedReleases(wanted, nothing).map(({ version }) => version);
    expect(served()).toEqual([]);
    expect(served(["1.36.7", "1.2.3"])).toEqual(["1.36.7"]);
  });

  test("include those that have been built before", () => {
    const served = servedReleases(["1.34.3"], ({ version }) => version === "1.37.1");
    expect(served.map(({ version }) => version)).toEqual(["1.37.1", "1.34.3"]);
  });

  test("need no compiling for `npm run lab` and `npm test`, which share theirs", () => {
    const { kubernetes: version = "" } = readStack(openLab("dev"));
    expect(servedReleases([version], nothing)).toMatchObject([{ prebuilt: true }]);
    const core = groups.filter(({ part }) => part === "core").flatMap((one) => one.scenarios);
    expect(versionsOf(core)).toEqual([version]);
  });

  test("are prebuilt, or built from sources of their version; only a patch release may be a link to others", () => {
    for (const { version, prebuilt } of allReleases) {
      if (prebuilt === true) continue;
      const folder = path.join(lab, "programs/kubernetes", version);
      const sources = path.basename(realpathSync(folder));
      expect(sources.split(".", 2)).toEqual(version.split(".", 2));
      const built = moduleVersion(`kubernetes/${sources}`, "k8s.io/kubernetes");
      expect([sources, `${sources}-rc.0`]).toContain(built);
    }
  });

  test("are built one after the other if they have the same sources", () => {
    expect(kubernetes("1.37.1").needs).toEqual([kubernetes("1.37.2")]);
    expect(kubernetes("1.36.7").needs).toBeUndefined();
  });

  test("come with an etcd that is what its image's tag says", () => {
    for (const version of etcdVersions(otherReleases)) {
      const program = version === versions.etcd ? "etcd" : `etcd-${version}`;
      expect(moduleVersion(program, "go.etcd.io/etcd/server/v3")).toBe(version);
    }
    for (const { etcd } of allReleases) {
      for (const [tag, version] of Object.entries(etcd)) {
        expect(version.split(".", 2)).toEqual(tag.split(".", 2));
      }
    }
  });

  test("have recipes whose inputs exist", () => {
    const all = servedReleases(optional, nothing);
    for (const recipe of [images(all), sites(all)]) {
      expect(keyOf(recipe, lab)).not.toBe(keyOf({ ...recipe, needs: [] }, lab));
    }
  });

  test("keep their images and packages when another release is added", () => {
    const parts = (wanted: string[]): string[] => {
      const served = servedReleases(wanted, nothing);
      const needs = [images(served), sites(served)].flatMap((recipe) => recipe.needs ?? []);
      return needs.map((recipe) => keyOf(recipe, lab));
    };
    expect(parts(["1.30.3", "1.34.3"])).toEqual(expect.arrayContaining(parts(["1.34.3"])));
  });

  test("need micromamba if they are prebuilt, and the lab says so", () => {
    const without = jest.replaceProperty(process, "env", { PATH: lab });
    try {
      expect(() => requireMicromamba("1.32.3")).toThrow(
        "the lab needs micromamba to download Kubernetes 1.32.3 from conda-forge: install it",
      );
    } finally {
      without.restore();
    }
  });

  test("include each minor version that the product accepts, and a scenario installs it", () => {
    const installed = [
      ...currentReleases.map(({ version }) => version),
      ...scenarios.flatMap((scenario) => scenario.kubernetes ?? []),
    ];
    const { lowest, highest } = supportedMinors;
    const accepted = Array.from({ length: highest - lowest + 1 }, (_, i) => lowest + i);
    expect(new Set(installed.map((version) => minor(version)))).toEqual(new Set(accepted));
  });

  test("include every version that a scenario names", () => {
    const named = scenarios.flatMap((scenario) => scenario.kubernetes ?? []);
    expect(optional).toEqual(expect.arrayContaining([...new Set(named)]));
  });
});
