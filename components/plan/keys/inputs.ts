// The inputs and messages that the files of this directory share. Together they work out how a run changes the cluster's CAs and keys.
import type { GivenKeys } from "../../../config/clusterConfig";
import type { Objection } from "../../../config/common/failure";
import type { ReplaceableKey } from "../../../config/constants/keys";
import type { Spec } from "../../../config/schema/spec";
import type { OwnKeyName } from "../../../config/sources/ownKeys";
import type { KeyState, KeyVersion } from "../../state/keyState";

/** The keys that a cluster has before this run. */
export interface FormerKeys {
  readonly state: KeyState;
  /** Whether a run has brought all hosts to `state`. */
  readonly hasEnded: boolean;
  /** Returns the certificate or the public key of a generated key; `undefined` if Pulumi has not created it yet. */
  readonly generated: (name: OwnKeyName, version: KeyVersion) => string | undefined;
}

/** What the stack file says of keys. */
export interface AskedKeys {
  readonly spec: Pick<Spec, "keys" | "etcd">;
  /** The keys that the user provides in the secret `pki`. */
  readonly given: GivenKeys;
  /** Whether the API servers encrypt Secrets with a key that the stack generates. */
  readonly encryptsSecrets: boolean;
}

/** The result of one part of the change: the keys after it, or the reasons why it is refused. */
export type KeyOutcome = KeyState | Objection[];

/** Whether the stack manages this key. It has no key for Secrets without encryption, and no CA for an etcd that the user runs. */
export function isManaged(key: ReplaceableKey, { spec, encryptsSecrets }: AskedKeys): boolean {
  if (key === "encryption") return encryptsSecrets;
  if (key === "etcd/ca") return spec.etcd.topology !== "existing";
  return true;
}

/** Returns the certificate or the public key of a key; `undefined` if it is not known yet. */
export function publicPartOf(
  name: OwnKeyName,
  version: KeyVersion,
  { generated }: FormerKeys,
): string | undefined {
  // A key that the user provides (`given`) has a Pulumi Output in place of the text if a preview does not know it.
  const text = version.given?.publicPart ?? generated(name, version);
  return typeof text === "string" ? text : undefined;
}

/** Builds the refusal of a counter in `keys` that is lower than the cluster's. */
export function loweredCounterRefusal(
  setting: "credentials" | "extensions",
  was: number,
): Objection {
  return {
    problem: `keys.${setting} is ${was} in the cluster, and can never go down`,
    fix: `set keys.${setting} to ${was}`,
  };
}

/** The phrases of fixes that say where the keys are, and how to rotate them. */
export const whereToFind = "control planes have the cluster's files in /var/lib/kubeadm-ha/pki";
export const toReplace = "to rotate the key, follow kubeadm-ha/docs/operate/replacing-keys.md";

/** What can be wrong with a key of the secret `pki` in a running cluster. The caller puts the entry's path before each problem. */
export const keyMistakes = {
  added: {
    problem: "the cluster already has a generated key",
    fix: `remove this one from pki, a CA with its certificate; ${toReplace}`,
  },
  changed: {
    problem: "is not the key that the cluster has",
    fix: `set that one again (${whereToFind}); ${toReplace}`,
  },
  removed: {
    problem: "is missing, but the cluster has this key",
    fix: `set it again, a CA with its certificate (${whereToFind}); ${toReplace}`,
  },
  unknown: {
    problem: "is not known in this preview, so it may differ from the cluster's",
    fix: "keep the resource that it comes from as it is, or update only that first, with `pulumi up --target`",
  },
} as const satisfies Record<string, Objection>;
