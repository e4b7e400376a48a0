// Which keys a cluster has, and how far a change of them has come (docs/develop/design.md#replacing-keys).
import type { GivenKey } from "../../config/clusterConfig";
import type { ReplaceableKey, ReplacementPhase } from "../../config/constants/keys";
import type { OwnKeyName } from "../../config/sources/ownKeys";

/** A CA with its certificate, or a key of the service accounts. */
export interface KeyVersion {
  /** Tells its resources from those of other keys for the same purpose. The first key has 1, and later ones any higher number. */
  readonly generation: number;
  /** Tells the resources of a later certificate of this key from those of earlier certificates. */
  readonly renewal?: number;
  /** The key, if it comes from the secret `pki`. The secret has only the newest key, so this may be the only copy in the stack. */
  readonly given?: GivenKey;
}

/** A replacement of keys. After the phase `drop` it stays until the next one begins. */
export interface Replacement {
  readonly keys: readonly ReplaceableKey[];
  /** `none` if it was called off. */
  readonly phase: ReplacementPhase | "none";
  /** The phase that all hosts had before this one began. */
  readonly from: ReplacementPhase | "none";
  /** The new keys. With the phase `drop` they move to {@link KeyState.versions}. */
  readonly next: Readonly<Partial<Record<OwnKeyName, KeyVersion>>>;
}

/** What a run wants of a cluster's keys. The state keeps it for the next run. */
export interface KeyState {
  /** Grows with each change that the hosts must follow. It is 0 as long as the cluster has its first keys. */
  readonly stage: number;
  /** During a replacement, these are the old keys. */
  readonly versions: Readonly<Record<OwnKeyName, KeyVersion>>;
  readonly replacement?: Replacement;
  /**
   * How many keys for Secrets replacements have added, and which of these is written with, counted from 1. With 0 it is the key that the
   * stack began with. None is ever removed, because backups need them.
   */
  readonly secretKeys: { readonly added: number; readonly writer: number };
  /** The settings of these names. */
  readonly credentials: number;
  readonly extensions: number;
  /** The stack's kubeconfig has the certificate of the hosts' steps, as before version 0.8.0, and so cannot be revoked. */
  readonly sharesKubeconfig: boolean;
  /** The digests of the keys that replacements have dropped: see `publicKeyDigest`. */
  readonly dropped: readonly string[];
}

/** The keys for one purpose that the hosts have now. */
export interface KeysInUse {
  /** Signs what the hosts use. */
  readonly signer: KeyVersion;
  /** Signs what people get. In the phase `trust` that is the new key already. */
  readonly newest: KeyVersion;
  /** All that the hosts accept. The signer is first, as kubeadm requires. */
  readonly trusted: readonly KeyVersion[];
}

/** Whether the hosts have, or may still have, two keys for one purpose. */
export function isUnderWay(
  replacement: Replacement | undefined,
): replacement is Replacement & { readonly phase: "trust" | "switch" } {
  return replacement?.phase === "trust" || replacement?.phase === "switch";
}

/** Which keys sign, and which are trusted, in the phase of this state. */
export function keysInUse({ versions, replacement }: KeyState, name: OwnKeyName): KeysInUse {
  const old = versions[name];
  const next = replacement?.next[name];
  if (next === undefined) return { signer: old, newest: old, trusted: [old] };
  return replacement?.phase === "trust"
    ? { signer: old, newest: next, trusted: [old, next] }
    : { signer: next, newest: next, trusted: [next, old] };
}

/** Whether a Kubernetes CA that the hosts trust was given, and so may be an intermediate one. */
export function hasOwnCa(state: KeyState): boolean {
  return keysInUse(state, "ca").trusted.some(({ given }) => given !== undefined);
}

/** The names of the resources that generate each key, after the cluster's. */
export const generatedNames = {
  ca: "ca",
  "front-proxy-ca": "front-proxy-ca",
  "etcd/ca": "etcd-ca",
  sa: "service-account",
} as const satisfies Record<OwnKeyName, string>;

/** What the names of a key's resources end with; nothing for a cluster's first key. */
export function keySuffix({ generation }: KeyVersion): string {
  return generation === 1 ? "" : `-${generation}`;
}

/** What the resources' names end with for a key's certificate, and for the certificates that live as long as it does. */
export function certificateSuffix(version: KeyVersion): string {
  return keySuffix(version) + (version.renewal === undefined ? "" : `-renewal-${version.renewal}`);
}
