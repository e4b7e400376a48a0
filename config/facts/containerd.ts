// How containerd 1 and 2 differ, and which version Kubernetes needs. Users write `containerd.settings` with the keys of containerd 1. The
// lists below say to which plugin each key belongs in containerd 2. A key that is in none of the lists belongs to the runtime plugin.
import { minor as minorOf } from "semver";

/**
 * The names of the three plugins among which containerd 2 divides the CRI settings. containerd 1 has all those settings under the name
 * `server`.
 */
export const criPlugins = {
  server: "io.containerd.grpc.v1.cri",
  runtime: "io.containerd.cri.v1.runtime",
  images: "io.containerd.cri.v1.images",
} as const;

/** The settings that containerd 2 has left with the server plugin. */
export const serverKeys: readonly string[] = [
  "disable_tcp_service",
  "stream_server_address",
  "stream_server_port",
  "stream_idle_timeout",
  "enable_tls_streaming",
  "x509_key_pair_streaming",
];

/** The settings that containerd 2 has moved to the plugin for images. */
export const imageKeys: readonly string[] = [
  "registry",
  "image_decryption",
  "max_concurrent_downloads",
  "image_pull_progress_timeout",
  "image_pull_with_sync_fs",
  "stats_collect_period",
];

/** The settings of the plugin for images that containerd 1 does not have. */
export const newImageKeys: readonly string[] = [
  "use_local_image_pull",
  "concurrent_layer_fetch_buffer",
  "pinned_images",
  "runtime_platforms",
];

/** The snapshotter's settings. containerd 1 has them in the CRI plugin's table `containerd`, and containerd 2 in the images plugin. */
export const snapshotKeys: readonly string[] = [
  "snapshotter",
  "disable_snapshot_annotations",
  "discard_unpacked_layers",
];

/**
 * The oldest containerd that a version of Kubernetes works with; `undefined` if any will do. From 1.39 on, Kubernetes only supports
 * runtimes with the CRI call RuntimeConfig.
 */
export function lowestContainerdFor(kubernetesVersion: string): string | undefined {
  return minorOf(kubernetesVersion) >= 39 ? "2.0" : undefined;
}

/**
 * The version of containerd that a distribution's own package has. The key is "ID VERSION_ID" of /etc/os-release. Only distributions whose
 * updates stay with that version are listed. The shell function `distributions_containerd` has the same table for the hosts.
 */
export const distributionsContainerd: ReadonlyMap<string, string> = new Map([
  ["debian 12", "1.6"],
  ["debian 13", "1.7"],
]);
