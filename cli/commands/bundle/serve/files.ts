// The files with which a spare host becomes the mirror of a site.
import { readFileSync } from "node:fs";
import path from "node:path";

import { nameInMirror } from "../images/names";
import type { Manifest } from "../manifest";

/** The packages that serve.sh installs from the bundle. */
export const servePackages: readonly string[] = ["docker-registry", "nginx", "openssl", "skopeo"];

/**
 * serve.sh, and what it must know of the manifest as lines of words, because its host has no program that reads JSON.
 *
 * @returns each file's text, by its path in the bundle.
 */
export function serveFiles(manifest: Omit<Manifest, "files">): Record<string, string> {
  const { system, architectures, apt, images } = manifest;
  const lines = [
    ["system", system],
    ["architectures", ...architectures],
    ["suite", apt.suite],
    ["packages", ...servePackages],
    ...images.map((image) => [
      "image",
      image.folder,
      nameInMirror(image),
      image.digest,
      // A later bundle must keep these, but not others that an index happens to have.
      ...architectures.filter((architecture) => image.architectures.includes(architecture)),
    ]),
  ];
  return {
    "serve.sh": readFileSync(path.join(__dirname, "serve.sh"), "utf8"),
    "serve.txt": lines.map((words) => `${words.join(" ")}\n`).join(""),
  };
}
