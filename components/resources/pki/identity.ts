// Refuses a run that would change the cluster's identity: its first keys, the id of a cluster that was taken over, or whether its etcd is
// an existing one. The first run records these facts in Pulumi's state. `state.identity` reads them back, and is `undefined` before that.
// It is a flat map, such as { "ca.key": DIGEST, "ca.crt": DIGEST, clusterId: ID, etcd: "existing" }.
import * as pulumi from "@pulumi/pulumi";

import type { GivenEncryptionKey, GivenKey, GivenKeys } from "../../../config/clusterConfig";
import type { Objection } from "../../../config/common/failure";
import type { Problem } from "../../../config/common/problem";
import type { EtcdTopology, Spec } from "../../../config/schema/spec";
import { problemsText } from "../../../config/settings/stackSettings";
import { encryptionKeyFile } from "../../../config/sources/encryptionKey";
import {
  pkiFileNamesOf,
  ownKeyNames,
  pkiPathOf,
  type OwnKeyName,
} from "../../../config/sources/ownKeys";
import { runError } from "../../engine/plainError";
import { keyMistakes, keyRotationHint, keyLocationHint } from "../../plan/keys/inputs";
import { certificateDigest, publicKeyDigest } from "../../plan/keys/keyDigests";
import { generatedNames } from "../../state/keyState";
import type { StackState } from "../../state/state";

/** Digests of public keys and of certificates, by the name of the file in the secret `pki`. */
export type KeyDigests = Readonly<Record<string, string>>;

const otherCertificate: Objection = {
  problem: "is another certificate for the cluster's key",
  fix: `set the previous one again (${keyLocationHint})`,
};

/**
 * Compares the secret `pki` with the keys that the cluster was created with. It is only called while the stack has no record of key
 * changes (keyRecord.ts). The user may copy a generated key into the secret. That is no change, and the key still counts as generated.
 *
 * @returns the keys that the stack does not generate.
 * @throws RunError if a key differs. Pulumi deletes nothing after a program has failed.
 */
export function checkedGivenKeys(state: StackState, given: GivenKeys = new Map()): GivenKeys {
  const problems = ownKeyNames.flatMap(
    (name) => givenKeyProblem(state, name, given.get(name)) ?? [],
  );
  if (problems.length > 0) {
    throw new pulumi.RunError(
      `${problemsText("The secret pki", problems)}\nBefore a key or a certificate can change, this version of kubeadm-ha must run once with the present ones.`,
    );
  }
  return new Map([...given].filter(([name]) => !state.has(generatedNames[name])));
}

/** Returns the problem if the user has removed, added or changed this given key since the cluster was created. */
function givenKeyProblem(
  state: StackState,
  name: OwnKeyName,
  key: GivenKey | undefined,
): Problem | undefined {
  const recorded = state.identity;
  const wasGiven = recorded !== undefined && `${name}.key` in recorded;
  if (key === undefined)
    return wasGiven ? keyFileProblem(name, "key", keyMistakes.removed) : undefined;
  // A new stack accepts any given key, unless a failed first run has generated that key already.
  if (recorded === undefined && !state.has(generatedNames[name])) return undefined;
  if (typeof key.publicPart !== "string") return keyFileProblem(name, "key", keyMistakes.unknown);

  const previousDigests = wasGiven ? recorded : generatedDigests(state, name);
  const presentDigests = digestsOf(name, key.publicPart);
  const differs = (file: string): boolean => previousDigests[file] !== presentDigests[file];
  if (differs(`${name}.key`))
    return keyFileProblem(name, "key", wasGiven ? keyMistakes.changed : keyMistakes.added);
  // The key is the same, so only its certificate can differ.
  if (pkiFileNamesOf(name).some(differs)) return keyFileProblem(name, "crt", otherCertificate);
  return undefined;
}

/** Returns the digests of the given keys, which a new cluster records as its identity. @param encryption the given key for Secrets. */
export function identityDigests(given: GivenKeys, encryption?: GivenEncryptionKey): KeyDigests {
  const digests = [...given].flatMap(([name, { publicPart }]) =>
    typeof publicPart === "string" ? Object.entries(digestsOf(name, publicPart)) : [],
  );
  if (encryption?.digest !== undefined) digests.push([encryptionKeyFile, encryption.digest]);
  return Object.fromEntries(digests);
}

/**
 * Refuses to add, change or remove the given key that encrypts Kubernetes' Secrets. With another key, no API server could read the
 * Secrets, whether in etcd or in a backup.
 *
 * @throws RunError if the key differs from the key that the stack began with.
 */
export function refuseOtherEncryptionKey(state: StackState, given?: GivenEncryptionKey): void {
  const recorded = state.identity;
  const isNewStack = recorded === undefined;
  const isUnknownInPreview = given !== undefined && given.digest === undefined;
  if (isNewStack || isUnknownInPreview) return;
  const recordedDigest = recorded[encryptionKeyFile];
  if (given?.digest === recordedDigest) return;
  const message =
    recordedDigest === undefined
      ? "can only be given to a stack that has no cluster yet; remove it from pki"
      : `must stay the key with which the cluster encrypts its Secrets; set it again (the value of \`secret\` in /etc/kubernetes/files/kubeadm-ha-encryption.yaml on a control plane); ${keyRotationHint}`;
  const problems = [{ path: pkiPathOf(encryptionKeyFile), message }];
  throw new pulumi.RunError(problemsText("The secret pki", problems));
}

function keyFileProblem(name: OwnKeyName, ending: "key" | "crt", mistake: Objection): Problem {
  return { path: pkiPathOf(`${name}.${ending}`), message: `${mistake.problem}; ${mistake.fix}` };
}

function generatedDigests(state: StackState, name: OwnKeyName): KeyDigests {
  const text = state.publicPart(generatedNames[name]);
  return text === undefined ? {} : digestsOf(name, text);
}

/** `publicPart` is a CA's certificate, or the public key of the service accounts (`sa`), which has no certificate. */
function digestsOf(name: OwnKeyName, publicPart: string): KeyDigests {
  return {
    [`${name}.key`]: publicKeyDigest(publicPart),
    ...(name !== "sa" && { [`${name}.crt`]: certificateDigest(publicPart) }),
  };
}

/**
 * Refuses a change of `etcd.topology` to or from `existing`. A refusal in the step `check-members` would be too late, because the API
 * servers have the other etcd's files by then.
 *
 * @throws RunError for such a change.
 */
export function refuseOtherEtcdOwner({ identity }: StackState, topology: EtcdTopology): void {
  if (identity === undefined) return;
  const wasExisting = identity["etcd"] === "existing";
  const isExisting = topology === "existing";
  if (wasExisting === isExisting) return;
  const message = `cannot change ${wasExisting ? "from" : "to"} existing; revert it, or run \`kubeadm-ha release\` and adopt the cluster in a new stack`;
  throw new pulumi.RunError(problemsText("The cluster", [{ path: "etcd.topology", message }]));
}

/**
 * Returns the id of a cluster that the stack has taken over, or is about to; `undefined` for a cluster that the stack creates. The state
 * keeps the id when the section `adopt` is removed.
 *
 * @throws RunError if the stack already has another cluster, or lacks the keys of the running cluster.
 */
export function adoptedId(
  { identity }: StackState,
  spec: Spec,
  keys: GivenKeys = new Map(),
): string | undefined {
  const wanted = spec.adopt?.clusterId;
  // The stack has no cluster yet.
  if (identity === undefined) {
    if (wanted !== undefined) requireKeys(spec, keys);
    return wanted;
  }
  const recordedId = identity["clusterId"];
  if (wanted === undefined || wanted === recordedId) return recordedId;
  throw runError(
    "adopt: this stack already has a cluster, and can take no other over; nothing was changed",
    `${recordedId === undefined ? "remove the section adopt" : `revert adopt.clusterId to ${recordedId}`}, or use a new stack`,
  );
}

/** Refuses a takeover without the running cluster's keys. The stack would generate the missing keys, and no node would accept them. */
function requireKeys({ etcd }: Spec, keys: GivenKeys): void {
  const needed = [
    "ca",
    "front-proxy-ca",
    "sa",
    ...(etcd.topology === "stacked" ? ["etcd/ca" as const] : []),
  ] as const;
  const missing = needed.filter((name) => !keys.has(name)).map((name) => `${name}.key`);
  if (missing.length === 0) return;
  throw runError(
    `adopt: the secret pki lacks keys of the running cluster: ${missing.join(", ")}; nothing was changed`,
    "let `kubeadm-ha adopt` write this section, which also stores the keys",
  );
}
