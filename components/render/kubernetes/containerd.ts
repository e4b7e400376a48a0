// Builds containerd's configuration files. The user writes `containerd.settings` in the layout of containerd 1. A node gets one file for
// containerd 1 and one for containerd 2, and uses the file that fits its package.
import { stringify } from "smol-toml";

import { asTree, type Tree } from "../../../config/common/tree";
import {
  criPlugins,
  imageKeys,
  lowestContainerdFor,
  newImageKeys,
  serverKeys,
  snapshotKeys,
} from "../../../config/facts/containerd";
import { defaultMirrorApis, splitUrl } from "../../../config/facts/registries";
import type { Spec } from "../../../config/schema/spec";
import { merge } from "../../text/merge";

/** Placeholder for the sandbox (pause) image. The host replaces it: only the installed kubeadm knows which image it needs. */
export const sandboxImagePlaceholder = "@SANDBOX_IMAGE@";

/** The directory with one `hosts.toml` for each registry. */
export const registryConfigPath = "/etc/containerd/certs.d";

/** Files that the host's administrator may add, and that containerd imports. No run changes them; scripts/containerd/drop-ins.sh checks them. */
const dropIns = "/etc/containerd/conf.d/*.toml";

/**
 * Builds the file for containerd 1, whose format has the version 2.
 *
 * @param settings the user's `containerd.settings`, merged into the CRI plugin's section.
 */
export function containerdConfig(settings: Tree): string {
  return configFile(2, { [criPlugins.server]: criSettings(settings) });
}

/** Builds the file for containerd 2 (format version 3). Each setting goes where containerd's own conversion would put it. */
export function containerd2Config(settings: Tree): string {
  // containerd 2 has divided the CRI plugin's section among three plugins: the server, the images and the runtime. Lists of keys say what
  // goes to the server and to the images (`newImageKeys` are unknown to containerd 1). All other keys go to the runtime.
  const { sandbox_image: sandboxImage, cni, containerd, ...topLevel } = criSettings(settings);
  const [serverSettings, notForServer] = splitByKeys(topLevel, serverKeys);
  const [imageSettings, runtimeSettings] = splitByKeys(notForServer, [
    ...imageKeys,
    ...newImageKeys,
  ]);
  // The section's table `containerd` is divided too: the snapshotter's keys go to the images, and the rest stays with the runtime.
  const [snapshotSettings, { runtimes, ...runtimeDefaults }] = splitByKeys(
    containerd,
    snapshotKeys,
  );

  // In containerd 2, `sandbox_image` becomes `pinned_images.sandbox`.
  const pinned = sandboxImage === undefined ? {} : { pinned_images: { sandbox: sandboxImage } };
  const imagesPlugin = merge({ ...pinned, ...snapshotSettings }, imageSettings);
  const runtimePlugin = {
    ...runtimeSettings,
    cni: convertedCni(cni),
    containerd: { ...runtimeDefaults, runtimes: convertedRuntimes(runtimes) },
  };
  return configFile(3, {
    [criPlugins.images]: imagesPlugin,
    [criPlugins.runtime]: runtimePlugin,
    ...(Object.keys(serverSettings).length > 0 && { [criPlugins.server]: serverSettings }),
  });
}

/** In containerd 2, `bin_dir` becomes the list `bin_dirs`. */
function convertedCni(cni: unknown): Tree {
  const { bin_dir: directory, ...others } = asTree(cni);
  return { bin_dirs: directory === undefined ? undefined : [directory], ...others };
}

/** In containerd 2, each runtime's `sandbox_mode` becomes `sandboxer`. */
function convertedRuntimes(runtimes: unknown): Tree {
  const entries = Object.entries(asTree(runtimes)).map(([name, runtime]) => {
    const { sandbox_mode: sandboxer, ...others } = asTree(runtime);
    return [name, { sandboxer, ...others }] as const;
  });
  return Object.fromEntries(entries);
}

/** Builds the two parameters in which a step gets these files. */
export function configParameters(settings: Tree): {
  CONTAINERD_CONFIG: string;
  CONTAINERD_2_CONFIG: string;
} {
  return {
    CONTAINERD_CONFIG: containerdConfig(settings),
    CONTAINERD_2_CONFIG: containerd2Config(settings),
  };
}

/** Builds the parameter with which steps refuse a containerd that is too old for the stack's Kubernetes. */
export function lowestVersionParameter({ kubernetes }: Spec): { LOWEST_CONTAINERD?: string } {
  const lowest = lowestContainerdFor(kubernetes.version);
  return lowest === undefined ? {} : { LOWEST_CONTAINERD: lowest };
}

/** Merges the user's settings over our defaults, which include the systemd cgroup driver, because the kubelet uses that driver too. */
function criSettings(settings: Tree): Tree {
  return merge(
    {
      sandbox_image: sandboxImagePlaceholder,
      cni: { bin_dir: "/opt/cni/bin", conf_dir: "/etc/cni/net.d" },
      containerd: {
        runtimes: {
          runc: { runtime_type: "io.containerd.runc.v2", options: { SystemdCgroup: true } },
        },
      },
      registry: { config_path: registryConfigPath },
    },
    settings,
  );
}

function configFile(version: number, plugins: Tree): string {
  return `# Written by kubeadm-ha.\n${stringify({ version, imports: [dropIns], plugins })}`;
}

/** Splits a table into the entries that have one of these keys, and the others. */
function splitByKeys(table: unknown, keys: readonly string[]): [Tree, Tree] {
  const entries = Object.entries(asTree(table));
  return [
    Object.fromEntries(entries.filter(([key]) => keys.includes(key))),
    Object.fromEntries(entries.filter(([key]) => !keys.includes(key))),
  ];
}

/** Builds a `hosts.toml` that pulls the images of all registries from a mirror, which has them under their original paths. */
export function registryMirror(url: string): string {
  const capabilities = ["pull", "resolve"];
  // containerd appends `/v2` to a URL that does not end with it. That is right for a URL without a path. Any other path is ambiguous: it
  // may be a prefix of the images' names (`/v2/PATH`), or the place of a whole registry (`/PATH/v2`). `defaultMirrorApis` returns both
  // URLs, and `override_path` makes containerd use them as they are.
  const [, path] = splitUrl(url);
  const isUnambiguous = path === "" || url.endsWith("/v2");
  const tables = isUnambiguous
    ? [[url, { capabilities }] as const]
    : defaultMirrorApis(url).map((api) => [api, { capabilities, override_path: true }] as const);
  return `# Written by kubeadm-ha.\n${stringify({ host: Object.fromEntries(tables) })}`;
}
