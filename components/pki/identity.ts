import { createHash, createPublicKey, X509Certificate } from "node:crypto";

import * as pulumi from "@pulumi/pulumi";

import type { Problem } from "../../config/checks/problem";
import type { GivenEncryptionKey, GivenKeys } from "../../config/clusterConfig";
import { encryptionKeyFile } from "../../config/sources/encryptionKey";
import { filesOf, ownKeyNames, pathOf, type OwnKeyName } from "../../config/sources/ownKeys";
import { problemsText } from "../../config/sources/stackSettings";
import { isInState, outputsInState } from "../engine/existingResources";

/** The names of the resources that generate each key, after the cluster's. */
export const generatedNames = {
  ca: "ca",
  "front-proxy-ca": "front-proxy-ca",
  "etcd/ca": "etcd-ca",
  sa: "service-account",
} as const satisfies Record<OwnKeyName, string>;

/** Digests of public keys and of certificates, by the name of the file in the secret `pki`. */
type Digests = Readonly<Record<string, string>>;

/** The keys of a cluster that the stack does not generate. */
export interface OwnIdentity {
  readonly keys: GivenKeys;
  /** The key for Secrets, in base64 (secret). */
  readonly encryptionKey?: pulumi.Output<string> | undefined;
  /** What the cluster's id keeps of them, for later runs to compare. */
  readonly digests: Digests;
}

/**
 * Compares the secret `pki` with the keys that the cluster was created with. A key that the stack has generated may be given, too, and
 * then stays a generated one.
 *
 * @param cluster the name of the cluster's component.
 * @throws RunError if one differs. Pulumi deletes nothing after a program has failed.
 */
export function ownIdentity(
  cluster: string,
  given: GivenKeys = new Map(),
  encryption?: GivenEncryptionKey,
): OwnIdentity {
  const id = outputsInState(`${cluster}-id`);
  const recorded = (id?.["keepers"] ?? {}) as Digests;
  const generated = (name: OwnKeyName): string => `${cluster}-${generatedNames[name]}`;
  const problems = ownKeyNames.flatMap((name): Problem[] => {
    const wasGiven = `${name}.key` in recorded;
    const key = given.get(name);
    if (key === undefined) return wasGiven ? [problem(name, "key", messages.removed)] : [];
    if (id === undefined && !isInState(generated(name))) return [];
    if (typeof key.publicPart !== "string") return [problem(name, "key", messages.unknown)];
    const former = wasGiven ? recorded : generatedDigests(name, generated(name));
    const now = digestsOf(name, key.publicPart);
    const differs = (file: string): boolean => former[file] !== now[file];
    if (differs(`${name}.key`)) {
      return [problem(name, "key", wasGiven ? messages.changed : messages.added)];
    }
    return filesOf(name).some(differs) ? [problem(name, "crt", messages.renewed)] : [];
  });
  if (id !== undefined) problems.push(...encryptionProblems(recorded, encryption));
  if (problems.length > 0) {
    throw new pulumi.RunError(`${problemsText("The secret pki", problems)}\n${anew}`);
  }
  const own = [...given].filter(([name]) => !isInState(generated(name)));
  const digests = own.flatMap(([name, { publicPart }]) =>
    typeof publicPart === "string" ? Object.entries(digestsOf(name, publicPart)) : [],
  );
  if (encryption?.digest !== undefined) digests.push([encryptionKeyFile, encryption.digest]);
  return {
    keys: new Map(own),
    encryptionKey: encryption?.key,
    digests: Object.fromEntries(digests),
  };
}

/** With another key, no API server could read the Secrets, nor those in a backup. */
function encryptionProblems(recorded: Digests, given: GivenEncryptionKey | undefined): Problem[] {
  const former = recorded[encryptionKeyFile];
  if (given !== undefined && given.digest === undefined) return [];
  if (given?.digest === former) return [];
  const message =
    former === undefined
      ? "can only be given to a stack that has no cluster yet; remove it from pki"
      : "must stay the key with which the cluster encrypts its Secrets; set it again (the value of `secret` in /etc/kubernetes/files/kubeadm-ha-encryption.yaml on a control plane)";
  return [{ path: pathOf(encryptionKeyFile), message }];
}

const whereToFind = "control planes have the cluster's files in /var/lib/kubeadm-ha/pki";

const messages = {
  added:
    "the cluster already has a generated key, which cannot be replaced; remove this one from pki, a CA with its certificate",
  changed: `is not the key that the cluster was created with, which cannot be replaced; set that one again (${whereToFind})`,
  removed: `is missing, but the cluster was created with it; set it again, a CA with its certificate (${whereToFind})`,
  renewed: `is another certificate for the cluster's key, and not even a renewed one can be installed: every node and kubeconfig has a copy; set the former one again (${whereToFind})`,
  unknown:
    "is not known in this preview, so it may differ from the cluster's; keep the resource that it comes from as it is, or update only that first, with `pulumi up --target`",
};

const anew =
  "Other keys need a new cluster: in another stack, or after `pulumi destroy`, which deletes this one with all its data.";

function problem(name: OwnKeyName, ending: "key" | "crt", message: string): Problem {
  return { path: pathOf(`${name}.${ending}`), message };
}

function generatedDigests(name: OwnKeyName, resource: string): Digests {
  const text = outputsInState(resource)?.[name === "sa" ? "publicKeyPem" : "certPem"];
  return typeof text === "string" ? digestsOf(name, text) : {};
}

function digestsOf(name: OwnKeyName, publicPart: string): Digests {
  const digest = (bytes: Buffer): string => createHash("sha256").update(bytes).digest("hex");
  return {
    [`${name}.key`]: digest(createPublicKey(publicPart).export({ type: "spki", format: "der" })),
    ...(name !== "sa" && { [`${name}.crt`]: digest(new X509Certificate(publicPart).raw) }),
  };
}
