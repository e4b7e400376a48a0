import { minor as minorOf } from "semver";

import type { MirrorSpec } from "../../../config/schema/spec";

/** Builds the mirror's line for apt's sources; empty without a mirror. The script debian-repositories.sh installs the key. */
export function mirrorSource(mirror: MirrorSpec["apt"]): string {
  if (mirror === undefined) return "";
  const { url, suite, components } = mirror;
  const key = "[signed-by=/etc/apt/keyrings/kubeadm-ha.asc]";
  return `${["deb", key, url, suite, ...components].join(" ")}\n`;
}

/** Returns the URL of the Kubernetes project's apt repository for a minor version. It is a flat repository. */
export function kubernetesRepository(kubernetesVersion: string): string {
  return `https://pkgs.k8s.io/core:/stable:/v1.${minorOf(kubernetesVersion)}/deb/`;
}
