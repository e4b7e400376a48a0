// The keys of a cluster that can be rotated, and the phases of a rotation (docs/operate/replacing-keys.md).

/** The three CAs and the key of the service accounts, by kubeadm's names, and the generated key for Secrets. */
export const replaceableKeys = ["ca", "front-proxy-ca", "etcd/ca", "sa", "encryption"] as const;

/** One of {@link replaceableKeys}. */
export type ReplaceableKey = (typeof replaceableKeys)[number];

/**
 * The phases of a rotation, in their order. Each takes one `pulumi up`. In `trust`, all hosts come to accept the new keys beside the old
 * ones. In `switch`, the new keys come into use. In `drop`, the old keys become invalid.
 */
export const replacementPhases = ["trust", "switch", "drop"] as const;

/** One of {@link replacementPhases}. */
export type ReplacementPhase = (typeof replacementPhases)[number];

const nouns: Readonly<Record<ReplaceableKey, string>> = {
  ca: "the cluster's CA",
  "front-proxy-ca": "the front proxy's CA",
  "etcd/ca": "etcd's CA",
  sa: "the key of the service accounts",
  encryption: "the key for Secrets",
};

/** What messages call these keys, such as "the cluster's CA and etcd's CA". */
export function keysInWords(keys: readonly ReplaceableKey[]): string {
  return new Intl.ListFormat("en-GB").format(keys.map((key) => nouns[key]));
}
