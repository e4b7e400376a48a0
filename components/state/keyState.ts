// Describes which CAs and keys a cluster has, and how far their rotation has come (docs/develop/design.md#replacing-keys). A rotation takes
// three runs: in the phase `trust` hosts accept both keys, in `switch` they sign with the new key, and `drop` removes the old key.
// The types call a rotation a "replacement".
import type { GivenKey } from "../../config/clusterConfig";
import type { ReplaceableKey, ReplacementPhase } from "../../config/constants/keys";
import type { OwnKeyName } from "../../config/sources/ownKeys";

/** A CA with its certificate, or a key of the service accounts. */
export interface KeyVersion {
  /** Tells a key from its successors in the names of Pulumi's resources. The cluster's first key has 1, and later keys higher numbers. */
  readonly generation: number;
  /** Does the same for the certificates of one key: the {@link KeyState.stage} of the last renewal. The first certificate has none. */
  readonly renewal?: number;
  /** The key, if the user gave it in the secret `pki`. That secret only has the newest key, so this may be an old key's only copy. */
  readonly given?: GivenKey;
}

/** A rotation of keys. After the phase `drop`, the state keeps it until the next rotation begins. */
export interface Replacement {
  readonly keys: readonly ReplaceableKey[];
  /** The current phase; `none` if the rotation was called off. */
  readonly phase: ReplacementPhase | "none";
  /** The phase that all hosts had before this one began. */
  readonly from: ReplacementPhase | "none";
  /** The new keys. With the phase `drop` they move to {@link KeyState.versions}. */
  readonly next: Readonly<Partial<Record<OwnKeyName, KeyVersion>>>;
}

/** What a run wants of a cluster's keys. The state keeps it for the next run. */
export interface KeyState {
  /** A counter that grows with each change that the hosts must follow. It is 0 as long as the cluster has its first keys. */
  readonly stage: number;
  /** The cluster's keys. During a rotation, these are the old keys. */
  readonly versions: Readonly<Record<OwnKeyName, KeyVersion>>;
  readonly replacement?: Replacement;
  /**
   * The keys that encrypt Secrets. `added` counts the keys that rotations have added. `writer` is the number of the key that encrypts new
   * data, where 0 is the stack's first key. No key is ever removed, because backups need them.
   */
  readonly secretKeys: { readonly added: number; readonly writer: number };
  /** The setting `keys.credentials`: a counter that the user raises to revoke credentials. */
  readonly credentials: number;
  /** The setting `keys.extensions`: a counter that the user raises to extend the CAs' validity. */
  readonly extensions: number;
  /** Whether the stack's kubeconfig shares its certificate with the hosts' steps, as before version 0.8.0, and so cannot be revoked. */
  readonly sharesKubeconfig: boolean;
  /** The digests of the public keys that rotations have dropped. */
  readonly dropped: readonly string[];
}

/** The versions of one CA, or of the key of the service accounts, that the hosts have now. They only differ during a rotation. */
export interface KeysInUse {
  /** The key that signs the hosts' certificates. */
  readonly signer: KeyVersion;
  /** The key that signs people's kubeconfigs. In the phase `trust`, that is the new key already. */
  readonly newest: KeyVersion;
  /** All keys that the hosts accept. The signer is first, as kubeadm requires. */
  readonly trusted: readonly KeyVersion[];
}

/** Whether the hosts have, or may still have, both an old and a new version of a key. */
export function isRotationUnderWay(
  replacement: Replacement | undefined,
): replacement is Replacement & { readonly phase: "trust" | "switch" } {
  return replacement?.phase === "trust" || replacement?.phase === "switch";
}

/** Returns which keys sign, and which are trusted, in the current phase. */
export function keysInUse({ versions, replacement }: KeyState, name: OwnKeyName): KeysInUse {
  const old = versions[name];
  const next = replacement?.next[name];
  if (next === undefined) return { signer: old, newest: old, trusted: [old] };
  return replacement?.phase === "trust"
    ? { signer: old, newest: next, trusted: [old, next] }
    : { signer: next, newest: next, trusted: [next, old] };
}

/** Whether the hosts trust a Kubernetes CA that the user has provided. Unlike a generated CA, it may be an intermediate CA. */
export function hasUsersCa(state: KeyState): boolean {
  return keysInUse(state, "ca").trusted.some(({ given }) => given !== undefined);
}

/** The name of the resource that generates each key, without the cluster's prefix. */
export const generatedNames = {
  ca: "ca",
  "front-proxy-ca": "front-proxy-ca",
  "etcd/ca": "etcd-ca",
  sa: "service-account",
} as const satisfies Record<OwnKeyName, string>;

/** Returns the suffix of a key's resource names, such as `-3`; empty for a cluster's first key. */
export function keySuffix({ generation }: KeyVersion): string {
  return generation === 1 ? "" : `-${generation}`;
}

/** Returns the suffix, such as `-3-renewal-5`, of the resource names of a CA's certificate, and of those that are renewed with it. */
export function certificateSuffix(version: KeyVersion): string {
  return keySuffix(version) + (version.renewal === undefined ? "" : `-renewal-${version.renewal}`);
}
