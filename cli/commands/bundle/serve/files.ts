// The two files that `kubeadm-ha bundle create` adds to a bundle, so that a spare host at the site can become its mirror.
import { readFileSync } from "node:fs";
import path from "node:path";

import { nameInMirror } from "../images/names";
import type { Manifest } from "../manifest";

/** The packages that serve.sh installs from the bundle. */
export const servePackages: readonly string[] = ["docker-registry", "nginx", "openssl", "skopeo"];

/**
 * Returns the script serve.sh, and serve.txt: the part of the manifest that the script needs. That file is plain lines of words, because
 * the host has no program that reads JSON.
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
      // serve.sh refuses a later bundle that would replace the image by one without these architectures, which nodes may need. So only
      // the bundle's own architectures are listed, even if the image has more.
      ...architectures.filter((architecture) => image.architectures.includes(architecture)),
    ]),
  ];
  return {
    "serve.sh": readFileSync(path.join(__dirname, "serve.sh"), "utf8"),
    "serve.txt": lines.map((words) => `${words.join(" ")}\n`).join(""),
  };
}
