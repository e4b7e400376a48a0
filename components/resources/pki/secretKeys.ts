import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { GivenEncryptionKey } from "../../../config/clusterConfig";
import { encryptionConfiguration, encryptionKeyOf } from "../../render/kubernetes/encryption";
import type { KeyState } from "../../state/keyState";
import type { StackState } from "../../state/state";

/** What {@link secretKeysOf} needs. */
export interface SecretKeysArgs {
  /** The API servers need a key for Secrets. */
  readonly encryptsSecrets: boolean;
  readonly keys: KeyState;
  readonly encryptionKey?: GivenEncryptionKey | undefined;
  readonly state: StackState;
}

/** All keys for Secrets that a cluster has had. */
export interface SecretKeys {
  /** The API servers' configuration with them (secret). */
  readonly configuration: pulumi.Output<string>;
  /** The resources of the keys that are generated. */
  readonly resources: readonly pulumi.Resource[];
}

/**
 * Registers the keys for Secrets.
 *
 * @param cluster the name of the cluster's component.
 * @returns `undefined` for a stack that has never had one.
 */
export function secretKeysOf(
  cluster: string,
  { encryptsSecrets, keys, encryptionKey: given, state }: SecretKeysArgs,
  options: pulumi.CustomResourceOptions,
): SecretKeys | undefined {
  const firstName = `${cluster}-encryption-key`;
  if (given === undefined && !encryptsSecrets && !state.has("encryption-key")) return undefined;
  const { added, writer } = keys.secretKeys;
  const laterNames = Array.from({ length: added }, (_, i) => `${firstName}-${i + 2}`);
  // Not RandomBytes, whose id may be its value, and no id is secret.
  const resources = [...(given ? [] : [firstName]), ...laterNames].map(
    (name) => new random.RandomPassword(name, { length: 64, special: false }, options),
  );
  const generated = resources.map(({ result }) => result.apply(encryptionKeyOf));
  const configuration = pulumi.all([...(given ? [given.key] : []), ...generated]).apply((texts) => {
    const allKeys = texts.flatMap((text) => text.split(" "));
    return encryptionConfiguration(allKeys, allKeys.length - 1 - added + writer);
  });
  return { configuration, resources };
}
