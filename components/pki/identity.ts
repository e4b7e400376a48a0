// The keys that a cluster was created with, which the resource of its id records.
import * as pulumi from "@pulumi/pulumi";

import type { Problem } from "../../config/checks/problem";
import type { GivenEncryptionKey, GivenKeys } from "../../config/clusterConfig";
import { encryptionKeyFile } from "../../config/sources/encryptionKey";
import { filesOf, ownKeyNames, pathOf, type OwnKeyName } from "../../config/sources/ownKeys";
import { problemsText } from "../../config/sources/stackSettings";
import type { Objection } from "../plan/plan";
import type { StackState } from "../plan/state";
import { certificateDigest, publicKeyDigest } from "./keyDigests";
import { generatedNames } from "./keyState";

/** Digests of public keys and of certificates, by the name of the file in the secret `pki`. */
export type Digests = Readonly<Record<string, string>>;

const whereToFind = "control planes have the cluster's files in /var/lib/kubeadm-ha/pki";
const toReplace = "to replace the key, follow kubeadm-ha/docs/operate/replacing-keys.md";

/** What can be wrong with a key of the secret `pki` in a running cluster. Each problem follows the path of its entry. */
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

const renewed: Objection = {
  problem: "is another certificate for the cluster's key",
  fix: `set the former one again (${whereToFind})`,
};

/**
 * Compares the secret `pki` with the keys that the cluster was created with, for a stack that has no record of its keys yet. A key that
 * the stack has generated may be given, too, and then stays a generated one.
 *
 * @returns the keys that the stack does not generate.
 * @throws RunError if one differs. Pulumi deletes nothing after a program has failed.
 */
export function ownIdentity(state: StackState, given: GivenKeys = new Map()): GivenKeys {
  const recorded = state.identity;
  const problems = ownKeyNames.flatMap((name): Problem[] => {
    const wasGiven = recorded !== undefined && `${name}.key` in recorded;
    const key = given.get(name);
    if (key === undefined) return wasGiven ? [problem(name, "key", keyMistakes.removed)] : [];
    if (recorded === undefined && !state.has(generatedNames[name])) return [];
    if (typeof key.publicPart !== "string") return [problem(name, "key", keyMistakes.unknown)];
    const former = wasGiven ? recorded : generatedDigests(state, name);
    const now = digestsOf(name, key.publicPart);
    const differs = (file: string): boolean => former[file] !== now[file];
    if (differs(`${name}.key`)) {
      return [problem(name, "key", wasGiven ? keyMistakes.changed : keyMistakes.added)];
    }
    return filesOf(name).some(differs) ? [problem(name, "crt", renewed)] : [];
  });
  if (problems.length > 0) {
    throw new pulumi.RunError(
      `${problemsText("The secret pki", problems)}\nBefore a key or a certificate can change, this version of kubeadm-ha must run once with the present ones.`,
    );
  }
  return new Map([...given].filter(([name]) => !state.has(generatedNames[name])));
}

/** What the id of a new cluster keeps of the keys that are given instead of generated. */
export function identityDigests(own: GivenKeys, encryption?: GivenEncryptionKey): Digests {
  const digests = [...own].flatMap(([name, { publicPart }]) =>
    typeof publicPart === "string" ? Object.entries(digestsOf(name, publicPart)) : [],
  );
  if (encryption?.digest !== undefined) digests.push([encryptionKeyFile, encryption.digest]);
  return Object.fromEntries(digests);
}

/**
 * Keeps the given key for Secrets the same. With another key, no API server could read the Secrets, nor those in a backup.
 *
 * @throws RunError if it differs from the one that the stack began with.
 */
export function refuseOtherEncryptionKey(state: StackState, given?: GivenEncryptionKey): void {
  const recorded = state.identity;
  if (recorded === undefined || (given !== undefined && given.digest === undefined)) return;
  const former = recorded[encryptionKeyFile];
  if (given?.digest === former) return;
  const message =
    former === undefined
      ? "can only be given to a stack that has no cluster yet; remove it from pki"
      : `must stay the key with which the cluster encrypts its Secrets; set it again (the value of \`secret\` in /etc/kubernetes/files/kubeadm-ha-encryption.yaml on a control plane); ${toReplace}`;
  const problems = [{ path: pathOf(encryptionKeyFile), message }];
  throw new pulumi.RunError(problemsText("The secret pki", problems));
}

function problem(name: OwnKeyName, ending: "key" | "crt", mistake: Objection): Problem {
  return { path: pathOf(`${name}.${ending}`), message: `${mistake.problem}; ${mistake.fix}` };
}

function generatedDigests(state: StackState, name: OwnKeyName): Digests {
  const text = state.publicPart(generatedNames[name]);
  return text === undefined ? {} : digestsOf(name, text);
}

function digestsOf(name: OwnKeyName, publicPart: string): Digests {
  return {
    [`${name}.key`]: publicKeyDigest(publicPart),
    ...(name !== "sa" && { [`${name}.crt`]: certificateDigest(publicPart) }),
  };
}
