// Reads and checks the secret `pki`, in which users can supply their own CAs and service account key instead of generated ones. The secret
// maps file names, such as `ca.crt` and `ca.key`, to texts in PEM. It can also have the key that encrypts Secrets, and the client
// certificate for an existing etcd.
import { createPublicKey, type KeyObject, type X509Certificate } from "node:crypto";

import { z } from "zod";

import { jsonIn } from "../common/json";
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import { etcdAccessFiles } from "../facts/topology";
import type { EtcdTopology } from "../schema/spec";
import {
  encryptionKeyFile,
  normalizedEncryptionKeys,
  encryptionKeyProblems,
} from "./encryptionKey";
import { allowsUsages, certificatesIn, privateKeyIn, privateKeyText, type Parsed } from "./pem";
import type { StackFile } from "./stackFile";
import { settingOf } from "./stackText";

/** The CAs, by the names of their files in /etc/kubernetes/pki without `.crt` and `.key`. */
export const authorityNames = ["ca", "front-proxy-ca", "etcd/ca"] as const;

/** What the secret `pki` can give: the CAs, and the key of the service accounts. */
export const ownKeyNames = [...authorityNames, "sa"] as const;

/** One of {@link ownKeyNames}. */
export type OwnKeyName = (typeof ownKeyNames)[number];

/** A key of the secret `pki`. Its texts are normalized PEM, whatever form the user has given. */
export interface OwnKey {
  readonly privateKey: string;
  /**
   * A CA's certificate, or the public key of the service accounts. It never includes a CA's chain: API servers and etcd would accept the
   * clients of every CA in the chain.
   */
  readonly publicPart: string;
}

/** The entries of the secret that belong to a key. */
export function pkiFileNamesOf(name: OwnKeyName): readonly string[] {
  return name === "sa" ? ["sa.key"] : [`${name}.crt`, `${name}.key`];
}

/** Where an entry of the secret is, for messages and for `pulumi config --path`. */
export function pkiPathOf(file: string): string {
  return `pki["${file}"]`;
}

/** Reads the secret `pki`, and leaves out what has mistakes. */
export function parseOwnKeys(text: string | undefined): ReadonlyMap<OwnKeyName, OwnKey> {
  return new Map(
    parsePairs(pkiFilesIn(text) ?? {}).pairs.map(({ name, key, certificate }) => {
      const publicPart =
        certificate ?? createPublicKey(key).export({ type: "spki", format: "pem" });
      return [name, { privateKey: privateKeyText(key), publicPart: publicPart.toString() }];
    }),
  );
}

/** Reads the key with which the API servers encrypt Kubernetes' Secrets from the secret `pki`; `undefined` if it has none. */
export function parseEncryptionKey(text: string | undefined): string | undefined {
  return normalizedEncryptionKeys(pkiFilesIn(text)?.[encryptionKeyFile]);
}

/**
 * Reports keys with which a cluster would not work, or not be safe. If the secret is not decrypted, only the names of its files are
 * checked. No message contains a key.
 *
 * @param topology `undefined` if the setting `etcd` is invalid.
 */
export function ownKeysProblems(file: StackFile, topology?: EtcdTopology): Problem[] {
  const isStillEncrypted = file.unreadSecrets?.includes("pki") === true;
  const files = pkiFilesIn(file.pki);
  if (files === undefined) {
    // A secret that is encrypted as a whole, and not entry by entry, is no JSON object and hides its file names. So nothing is checked.
    const showsFileNames = file.pki?.startsWith("{") === true;
    if (isStillEncrypted && !showsFileNames) return [];
    const message = `must have a text for each file name; remove it, and add each file with ${setPkiFileCommand("ca.crt")}`;
    return [{ path: "pki", message }];
  }
  // Without a valid topology, an existing etcd is assumed if the secret has a client key for one.
  const hasExistingEtcd = topology ? topology === "existing" : etcdAccessFiles.key in files;
  const fileNames = Object.keys(files);
  const etcdFileNames = existingEtcdFileNames(hasExistingEtcd);
  const entryProblems = [
    ...unwantedEtcdFileProblems(fileNames, hasExistingEtcd),
    ...fileNameProblems(fileNames.filter((name) => !etcdFileNames.includes(name))),
    ...plainKeyProblems(file),
  ];
  return isStillEncrypted ? entryProblems : [...entryProblems, ...contentProblems(files)];
}

/** Checks the texts of the keys and certificates, which needs the decrypted secret. */
function contentProblems(files: PkiFiles): Problem[] {
  const { pairs, problems: parseProblems } = parsePairs(files);
  const authorities = pairs.filter(isAuthority);
  const authorityProblems = authorities.flatMap((authority, i) => {
    // Each CA is only compared with the CAs before it, so that a pair of CAs is reported once.
    const earlier = authorities.slice(0, i);
    const message = authorityMistakeOf(authority) ?? sharedTrustMistakeOf(authority, earlier);
    return message === undefined ? [] : [{ path: pkiPathOf(`${authority.name}.crt`), message }];
  });
  return [
    ...parseProblems,
    ...authorityProblems,
    ...encryptionKeyProblems(files[encryptionKeyFile], pkiPathOf(encryptionKeyFile)),
  ];
}

/** The texts of the secret, by the names of their files. */
export type PkiFiles = Readonly<Record<string, string>>;

interface KeyPair {
  readonly name: OwnKeyName;
  readonly key: KeyObject;
  readonly certificate?: X509Certificate;
}

function isAuthority(pair: KeyPair): pair is Required<KeyPair> {
  return pair.certificate !== undefined;
}

/** Parses the secret; `undefined` if it is not a map from names to texts. */
export function pkiFilesIn(text = "{}"): PkiFiles | undefined {
  return z.record(z.string(), z.string()).safeParse(jsonIn(text)).data;
}

/** The command that sets an entry of the secret, for messages. */
export function setPkiFileCommand(file: string): string {
  return setSecretCommand(`pki ${file} < FILE`);
}

/**
 * Returns the entries that `fileNameProblems` must skip, because etcdAccess.ts checks them. With an existing etcd they include the files
 * of `etcd/ca`, which is otherwise one of the cluster's own CAs.
 */
function existingEtcdFileNames(hasExistingEtcd: boolean): readonly string[] {
  return hasExistingEtcd ? [...etcdClientFiles, ...pkiFileNamesOf("etcd/ca")] : etcdClientFiles;
}

const etcdClientFiles = [etcdAccessFiles.certificate, etcdAccessFiles.key];

/** Reports entries that do not fit the topology: the CA's key with an existing etcd, and a client certificate or key with any other. */
function unwantedEtcdFileProblems(
  fileNames: readonly string[],
  hasExistingEtcd: boolean,
): Problem[] {
  const unwanted = hasExistingEtcd ? ["etcd/ca.key"] : etcdClientFiles;
  const why = hasExistingEtcd
    ? "is not needed for an existing etcd"
    : "is only for an existing etcd";
  return unwanted
    .filter((file) => fileNames.includes(file))
    .map((file) => ({
      path: pkiPathOf(file),
      message: `${why}; remove it`,
    }));
}

/** Reports unknown file names, and CAs that have only one of their two files. */
function fileNameProblems(fileNames: readonly string[]): Problem[] {
  const known = ownKeyNames.flatMap(pkiFileNamesOf);
  const unknown = fileNames
    .filter((file) => !known.includes(file) && file !== encryptionKeyFile)
    .map((file) => ({
      // A name that does not look like a file name may be a misplaced key, so it is not printed.
      path: /^[\w./-]{1,40}$/.test(file) ? pkiPathOf(file) : "pki",
      message: `unknown file; remove it: pki only takes ${known.join(", ")}`,
    }));
  const missing = authorityNames
    .map(pkiFileNamesOf)
    .filter((pair) => pair.some((file) => fileNames.includes(file)))
    .flatMap((pair) => pair.filter((file) => !fileNames.includes(file)))
    .map((file) => ({
      path: pkiPathOf(file),
      message: `is missing: a CA needs its certificate and its key; run ${setPkiFileCommand(file)}`,
    }));
  return [...unknown, ...missing];
}

/**
 * Reports private keys that are in the stack file as plain text. Pulumi reports the whole secret as encrypted as soon as one entry is. So
 * the plain entries can only be found in the file's text.
 */
function plainKeyProblems({ text, encryptedKeys }: StackFile): Problem[] {
  if (text === undefined || !encryptedKeys.includes("pki")) return [];
  const written = Object.entries(text.config).find(
    ([key]) => settingOf(key, text.project) === "pki",
  )?.[1];
  const entries = z.record(z.string(), z.unknown()).safeParse(written).data ?? {};
  const isPlainKey = (file: string): boolean => {
    const value = entries[file];
    // An encrypted entry is an object, `{ secure: … }`. A plain certificate does no harm.
    if (typeof value !== "string") return false;
    return file === encryptionKeyFile || value.includes("PRIVATE KEY");
  };
  return [...ownKeyNames.flatMap(pkiFileNamesOf), encryptionKeyFile, etcdAccessFiles.key]
    .filter(isPlainKey)
    .map((file) => ({
      path: pkiPathOf(file),
      message: `must be encrypted; run ${setPkiFileCommand(file)}`,
    }));
}

/** Parses each key, with its certificate if it is a CA's. A key with a mistake gives a problem instead of a pair. */
function parsePairs(files: PkiFiles): { readonly pairs: KeyPair[]; readonly problems: Problem[] } {
  const pairs: KeyPair[] = [];
  const problems: Problem[] = [];
  for (const name of ownKeyNames) {
    const keyFile = `${name}.key`;
    const certificateFile = `${name}.crt`;
    // `fileNameProblems` reports a CA that has only one of its two files.
    if (pkiFileNamesOf(name).some((file) => files[file] === undefined)) continue;
    const key = privateKeyIn(files[keyFile] ?? "");
    if ("mistake" in key) problems.push({ path: pkiPathOf(keyFile), message: key.mistake });
    if (name === "sa") {
      if ("value" in key) pairs.push({ name, key: key.value });
      continue;
    }
    const path = pkiPathOf(certificateFile);
    const chain = certificatesIn(files[certificateFile] ?? "");
    if ("mistake" in chain) problems.push({ path, message: chain.mistake });
    if ("mistake" in key || "mistake" in chain) continue;
    const matching = certificateOf(key.value, chain.value, keyFile);
    if ("mistake" in matching) problems.push({ path, message: matching.mistake });
    else pairs.push({ name, key: key.value, certificate: matching.value });
  }
  return { pairs, problems };
}

/** Picks the key's certificate from a chain, which may be in any order. */
function certificateOf(
  key: KeyObject,
  chain: readonly X509Certificate[],
  keyFile: string,
): Parsed<X509Certificate> {
  const value = chain.find((certificate) => certificate.checkPrivateKey(key));
  if (value === undefined) return { mistake: `is not the certificate of ${keyFile}; set a pair` };
  // If the key has signed another certificate of the chain, the user has given a higher CA's key, such as the root's, in place of the
  // intermediate CA's. That is refused, because the key would be copied to every control plane node.
  const isHigherUp = chain.some(
    (certificate) => !certificate.checkPrivateKey(key) && certificate.verify(value.publicKey),
  );
  const mistake = `is a chain, and ${keyFile} belongs to a CA higher up in it; set the key of the lowest one`;
  return isHigherUp ? { mistake } : { value };
}

/** Returns why a certificate cannot serve as one of the cluster's CAs; `undefined` if it can. */
function authorityMistakeOf({ name, certificate }: Required<KeyPair>): string | undefined {
  const { ca, validFrom, validTo } = certificate;
  // OpenSSL only sets `ca` if both the basic constraints and the key usages allow signing certificates.
  if (!ca) {
    return "may not sign certificates; use one with the basic constraint CA:TRUE, and with keyCertSign among its key usages";
  }
  // The front proxy's CA only issues a client certificate.
  if (!allowsUsages(certificate, name === "front-proxy-ca" ? ["client"] : ["server", "client"])) {
    return "has an extended key usage that excludes the cluster's certificates; use one without that extension, or with serverAuth and clientAuth";
  }
  if (Date.parse(validTo) < Date.now()) {
    return `has expired on ${validTo}; set a valid one, which for a running cluster must have the same key`;
  }
  if (Date.parse(validFrom) > Date.now()) {
    return `is not valid before ${validFrom}; wait until then, or correct this machine's clock`;
  }
  return undefined;
}

/** Refuses two CAs that trust each other's clients. With one CA for two purposes, every kubelet could read etcd, for example. */
function sharedTrustMistakeOf(
  authority: Required<KeyPair>,
  others: readonly Required<KeyPair>[],
): string | undefined {
  // A CA vouches for a certificate that has the CA's own key, or that the CA has signed.
  const vouches = (issuer: Required<KeyPair>, { certificate }: Required<KeyPair>): boolean =>
    certificate.checkPrivateKey(issuer.key) || certificate.verify(issuer.certificate.publicKey);
  const other = others.find(
    (candidate) => vouches(candidate, authority) || vouches(authority, candidate),
  );
  return (
    other &&
    `has the same key as ${other.name}.crt, or one has issued the other, so the clients of one would pass for those of the other; use separate CAs, which may have the same root`
  );
}
