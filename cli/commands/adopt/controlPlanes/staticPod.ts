// Parses the manifest of a control plane component into flags, mounts and the remaining Pod, so that `kubeadm-ha adopt` can compare
// manifests by their meaning and not by their text.
import { posix } from "node:path";

import { asTree, isTree, valueAt, type Tree } from "../../../../config/common/tree";
import { parseYamlValue } from "../../../../config/common/yamlDocument";
import type { staticPods } from "../../../../config/facts/ownSettings";
import { keyed } from "./edits";

/** The name of one of kubeadm's static pods, and of its container. */
export type Component = keyof typeof staticPods;

/** The values of a program's flags, by their names without dashes. */
export type Flags = ReadonlyMap<string, readonly string[]>;

/** A parsed manifest. Two manifests that mean the same give equal values, however they are formatted. */
export interface StaticPod {
  readonly component: Component;
  readonly flags: Flags;
  /**
   * The Pod without the component's command line. `keyed` has turned lists such as `containers` and `volumes` into objects, so that their
   * order does not count, and a path such as `spec.containers.etcd` finds an item.
   */
  readonly pod: Tree;
}

/** A directory or file of the host that the component's container sees. */
export interface HostMount {
  /** The name of the mount's volume. */
  readonly name: string;
  readonly hostPath: string;
  readonly mountPath: string;
  readonly readOnly: boolean;
  readonly pathType: string;
  /** Whether kubeadm's `extraVolumes` can express the mount: it has no option such as `subPath`, and its volume is mounted only once. */
  readonly fitsExtraVolumes: boolean;
}

/**
 * Flags whose repetition continues a list: `--x=a --x=b` means `--x=a,b`. They are joined into one flag, because kubeadm's configuration
 * v1beta3 has only one value for each flag, and so that kubeadm cannot change the order of the values.
 */
const listFlags = [
  "enable-admission-plugins",
  "disable-admission-plugins",
  "authorization-mode",
  "feature-gates",
  "runtime-config",
  "api-audiences",
  "tls-cipher-suites",
  "controllers",
  "requestheader-allowed-names",
  "kubelet-preferred-address-types",
];

/** The Pod in a manifest; `undefined` if the text has none. */
export function podIn(text: string): Tree | undefined {
  try {
    // Kubernetes reads YAML 1.1 without its dates, and takes the last of two equal keys.
    const pod: unknown = parseYamlValue(text, {
      version: "1.1",
      uniqueKeys: false,
      logLevel: "error",
      customTags: (tags) =>
        tags.filter((tag) => valueAt(tag, "tag") !== "tag:yaml.org,2002:timestamp"),
    });
    return isTree(pod) && pod["kind"] === "Pod" ? pod : undefined;
  } catch {
    return undefined;
  }
}

/** Reads a component's manifest. @returns `undefined` if it has no container that runs the component with flags. */
export function staticPodIn(component: Component, text: string): StaticPod | undefined {
  // `keyed` leaves out null fields, so this drops `status`.
  const pod = keyed({ ...podIn(text), status: null }) as Tree;
  const { command, args, ...container } = treeAt(pod, `spec.containers.${component}`);
  const [program, ...words] = [command, args].flatMap((list) =>
    Array.isArray(list) ? list.map(String) : [],
  );
  const flags = flagsIn(words, component);
  if (posix.basename(program ?? "") !== component || flags === undefined) return undefined;
  const containers = { ...treeAt(pod, "spec.containers"), [component]: container };
  return { component, flags, pod: { ...pod, spec: { ...treeAt(pod, "spec"), containers } } };
}

/** Parses `--name=value`, `--name value` and `--switch`. @returns `undefined` if a word is neither a flag nor a flag's value. */
function flagsIn(words: readonly string[], component: Component): Flags | undefined {
  const flags = new Map<string, readonly string[]>();
  for (let i = 0; i < words.length; i++) {
    const [, rawName, inlineValue] = /^--?([A-Za-z][\w.-]*)(?:=(.*))?$/s.exec(words[i] ?? "") ?? [];
    if (rawName === undefined) return undefined;
    // Without `=`, a flag takes the next word as its value. If the next word is a flag or is missing, this is a switch, and means "true".
    const isSwitch = words[i + 1]?.startsWith("-") ?? true;
    let value = inlineValue;
    if (value === undefined && !isSwitch) {
      i += 1;
      value = words[i];
    }
    value ??= "true";
    const name = rawName.replaceAll("_", "-");
    const values = [...(flags.get(name) ?? []), value];
    const isList = component !== "etcd" && listFlags.includes(name);
    // A list becomes one value with commas. Any other repeated flag keeps all its values, unless they are equal.
    if (isList) flags.set(name, [values.filter(Boolean).join(",")]);
    else flags.set(name, values.every((other) => other === value) ? [value] : values);
  }
  return flags;
}

/** The object at a path with dots; an empty one if there is none. */
export function treeAt(root: unknown, path: string): Tree {
  return asTree(valueAt(root, path));
}

/** The component's own container. */
export function containerOf({ component, pod }: StaticPod): Tree {
  return treeAt(pod, `spec.containers.${component}`);
}

/** The effective value of a flag, which is the last one if the flag is repeated. */
export function flagOf({ flags }: StaticPod, name: string): string | undefined {
  return flags.get(name)?.at(-1);
}

/** What the component's container sees of its host. */
export function hostMountsOf(staticPod: StaticPod): readonly HostMount[] {
  const mounts = Object.values(treeAt(containerOf(staticPod), "volumeMounts")).filter(isTree);
  return mounts.flatMap(({ name, mountPath, readOnly, ...options }) => {
    const volume = treeAt(staticPod.pod, "spec.volumes")[String(name)];
    const { path, type } = treeAt(volume, "hostPath");
    if (typeof path !== "string") return [];
    const { subPath } = options;
    return {
      name: String(name),
      hostPath: typeof subPath === "string" ? posix.join(path, subPath) : path,
      mountPath: String(mountPath),
      readOnly: readOnly === true,
      pathType: typeof type === "string" ? type : "",
      fitsExtraVolumes:
        Object.keys(options).length === 0 &&
        mounts.filter((other) => other["name"] === name).length === 1,
    };
  });
}

/** Translates a path in the container to its mount and its path on the host; `undefined` if no mount of the host has it. */
export function hostLocationOf(
  staticPod: StaticPod,
  path: string,
): { readonly mount: HostMount; readonly path: string } | undefined {
  if (!posix.isAbsolute(path)) return undefined;
  const containsPath = ({ mountPath }: HostMount): boolean =>
    posix.relative(mountPath, path).split("/")[0] !== "..";
  // The mount with the longest mountPath wins, because it hides the others.
  const mount = hostMountsOf(staticPod)
    .filter(containsPath)
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length)[0];
  if (mount === undefined) return undefined;
  return { mount, path: posix.resolve(mount.hostPath, posix.relative(mount.mountPath, path)) };
}
