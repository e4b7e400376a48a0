// How containerd 1 and 2 differ. Users write `containerd.settings` with the keys of containerd 1, and these lists say to which plugin
// each key belongs in containerd 2.
import { minor as minorOf } from "semver";

/**
 * containerd 2 has split the CRI plugin's section of its configuration. These are the three plugins; containerd 1 has all their
 * settings in the first.
 */
export const criPlugins = {
  server: "io.containerd.grpc.v1.cri",
  runtime: "io.containerd.cri.v1.runtime",
  images: "io.containerd.cri.v1.images",
} as const;

/** The settings that containerd 2 has left with the server plugin. A setting in none of these lists belongs to the runtime plugin. */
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

/** The settings that have moved from the table `containerd` to the plugin for images. */
export const snapshotKeys: readonly string[] = [
  "snapshotter",
  "disable_snapshot_annotations",
  "discard_unpacked_layers",
];

/**
 * The oldest containerd that a version of Kubernetes works with; `undefined` if any will do. From 1.38 on, Kubernetes only supports
 * runtimes with the CRI call RuntimeConfig.
 */
export function lowestContainerdFor(kubernetesVersion: string): string | undefined {
  return minorOf(kubernetesVersion) >= 38 ? "2.0" : undefined;
}

/**
 * The version of the package `containerd`, by "ID VERSION_ID" of /etc/os-release, for the distributions whose updates keep that version.
 * The hosts' scripts have the same table in `distributions_containerd`.
 */
export const distributionsContainerd: ReadonlyMap<string, string> = new Map([
  ["debian 12", "1.6"],
  ["debian 13", "1.7"],
]);
