// The keys with which the API servers encrypt Kubernetes' Secrets in etcd. A rotation adds a key, and the older keys stay for reading.
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { GivenEncryptionKey } from "../../../config/clusterConfig";
import { encryptionConfiguration, encryptionKeyOf } from "../../render/kubernetes/encryption";
import type { KeyState } from "../../state/keyState";
import type { StackState } from "../../state/state";

/** What {@link secretKeysOf} needs. */
export interface SecretKeysArgs {
  /** Whether the API servers need a key for Secrets. */
  readonly encryptsSecrets: boolean;
  /** The state of the cluster's keys. */
  readonly keys: KeyState;
  /** The initial key, if the user supplies it in the secret `pki`. Its text may also have several keys, separated by spaces. */
  readonly encryptionKey?: GivenEncryptionKey | undefined;
  readonly state: StackState;
}

/** All keys for Secrets that a cluster has had. */
export interface SecretKeys {
  /** The API servers' EncryptionConfiguration with these keys (secret). */
  readonly configuration: pulumi.Output<string>;
  /** The resources of the keys that are generated. */
  readonly resources: readonly pulumi.Resource[];
}

/**
 * Registers the keys for Secrets.
 *
 * @param cluster the name of the cluster's component.
 * @returns `undefined` for a stack that has never had such a key.
 */
export function secretKeysOf(
  cluster: string,
  { encryptsSecrets, keys, encryptionKey: given, state }: SecretKeysArgs,
  options: pulumi.CustomResourceOptions,
): SecretKeys | undefined {
  const firstName = `${cluster}-encryption-key`;
  // A key that the state has is kept even if encryption is off now, because backups may need it.
  const needsKeys = given !== undefined || encryptsSecrets || state.has("encryption-key");
  if (!needsKeys) return undefined;
  const { added, writer } = keys.secretKeys;
  // The keys that rotations have added are called `…-encryption-key-2`, `…-encryption-key-3`, and so on.
  const laterNames = Array.from({ length: added }, (_, i) => `${firstName}-${i + 2}`);
  const generatedNames = given ? laterNames : [firstName, ...laterNames];
  // The keys are made from passwords. RandomBytes would not do: its resource id may be its value, and Pulumi never encrypts ids.
  const resources = generatedNames.map(
    (name) => new random.RandomPassword(name, { length: 64, special: false }, options),
  );
  const generated = resources.map(({ result }) => result.apply(encryptionKeyOf));
  const configuration = pulumi.all(given ? [given.key, ...generated] : generated).apply((texts) => {
    // The given text may have several keys, separated by spaces.
    const allKeys = texts.flatMap((text) => text.split(" "));
    // The initial keys are those that the cluster had before any rotation. `writer` is 0 for the last of them, and counts on from there.
    // With the given keys A and B and the added key C, 0 selects B, and 1 selects C.
    const lastInitialIndex = allKeys.length - 1 - added;
    return encryptionConfiguration(allKeys, lastInitialIndex + writer);
  });
  return { configuration, resources };
}
