// Parses the output of `containerd config dump` for `kubeadm-ha adopt`. containerd 1 keeps the CRI's settings in one plugin, and
// containerd 2 in three. Both layouts are converted to that of containerd 1, which the stack file's `containerd.settings` uses too.
import { parse } from "smol-toml";

import { isTree, type Tree } from "../../../../config/common/tree";
import { criPlugins, imageKeys, snapshotKeys } from "../../../../config/facts/containerd";
import { runcOptions } from "../../../../config/schema/fragments/choices";
import { isAt, isZero, leavesOf, leafPathOf, type Leaf } from "./leaves";

/** What `containerd config dump` has printed. */
export interface ContainerdDump {
  /** Whether the dump is from containerd 2 or later, which splits the CRI into several plugins. */
  readonly isSplit: boolean;
  /** The CRI's settings, with the keys that `containerd.settings` has for them. */
  readonly cri: readonly Leaf[];
  /** All other settings, with their own keys. */
  readonly others: readonly Leaf[];
}

/** Parses TOML. Invalid text gives `undefined`. The parser's error is dropped: it would quote the text, which may have passwords. */
export function tomlTree(text: string): Tree | undefined {
  try {
    // The parser's objects have no prototype, so `isDeepStrictEqual` finds them unequal to plain objects. A JSON round trip fixes that.
    return JSON.parse(
      JSON.stringify(parse(text, { integersAsBigInt: "asNeeded" }), bigIntAsNumber),
    ) as Tree;
  } catch {
    return undefined;
  }
}

function bigIntAsNumber(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? Number(value) : value;
}

/** Parses a dump; `undefined` if the text is not a configuration of containerd. */
export function readDump(text: string): ContainerdDump | undefined {
  const tree = tomlTree(text);
  if (!isTree(tree?.["plugins"])) return undefined;
  // `version` and `imports` describe the configuration file, and are not settings.
  const all = leavesOf(tree).filter((leaf) => !isAt(leaf, "version") && !isAt(leaf, "imports"));
  const cri = all.flatMap((leaf) => {
    const keys = criKeys(leaf);
    return keys === undefined ? [] : [{ keys, value: leaf.value }];
  });
  return {
    // `version` is the version of the file's format. containerd 2 writes version 3 or later.
    isSplit: Number(tree["version"]) > 2,
    cri: cri.filter((leaf) => !isUnset(leaf)).flatMap(normalized),
    others: all.filter((leaf) => criKeys(leaf) === undefined),
  };
}

/** The keys of a setting in `containerd.settings`; `undefined` if the setting is not the CRI's. */
function criKeys({ keys: [top, plugin, ...keys] }: Leaf): readonly string[] | undefined {
  if (top !== "plugins") return undefined;
  if (plugin === criPlugins.server || plugin === criPlugins.runtime) return keys;
  if (plugin !== criPlugins.images) return undefined;
  // The image plugin's settings get their keys from containerd 1, which has `snapshotKeys` below `containerd`, and `imageKeys` at the top.
  const [first = ""] = keys;
  if (keys.join(".") === "pinned_images.sandbox") return ["sandbox_image"];
  if (snapshotKeys.includes(first)) return ["containerd", first];
  return imageKeys.includes(first) ? keys : undefined;
}

/**
 * Whether a value stands for "not set". The dump prints every field of a configured runtime or registry, and gives the unset fields Go's
 * zero value, such as "" or 0 (`isZero`).
 */
function isUnset(leaf: Leaf): boolean {
  const isOfRuntime = isAt(leaf, "containerd.runtimes");
  // "podsandbox" is the default of a runtime's sandbox mode.
  if (isOfRuntime && leaf.value === "podsandbox") return true;
  const isCniBinDirectory = /^cni\.bin_dirs?$/.test(leafPathOf(leaf));
  return (isOfRuntime || isCniBinDirectory || isAt(leaf, "registry")) && isZero(leaf.value);
}

/** Gives a setting one spelling, so that equal settings of different nodes and versions compare as equal. */
function normalized(leaf: Leaf): Leaf[] {
  const { keys, value } = leaf;
  if (leafPathOf(leaf) === "cni.bin_dirs" && Array.isArray(value)) {
    // A list of one directory means the same as the older setting `bin_dir`.
    if (value.length === 1) return [{ keys: ["cni", "bin_dir"], value: String(value[0]) }];
    // kubeadm-ha's own configuration sets `bin_dir`, which containerd would prefer to the list. The value `null` removes that setting.
    return [{ keys: ["cni", "bin_dir"], value: null }, leaf];
  }
  // The keys of a runtime's option are containerd.runtimes.NAME.options.OPTION.
  const isRuntimeOption =
    isAt(leaf, "containerd.runtimes") && keys[3] === "options" && keys.length === 5;
  if (!isRuntimeOption) return [leaf];
  // containerd ignores the case of runc's options. So `systemdCgroup`, for example, gets the spelling in `runcOptions`: `SystemdCgroup`.
  const name = Object.keys(runcOptions).find(
    (option) => option.toLowerCase() === keys[4]?.toLowerCase(),
  );
  return [name === undefined ? leaf : { keys: keys.with(4, name), value }];
}
