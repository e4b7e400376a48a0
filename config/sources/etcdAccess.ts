// Reads and checks the CA, the client certificate and the key with which the API servers log in to an etcd that the user runs
// (`etcd.topology: existing`). All three are entries of the secret `pki`, under the names in `etcdAccessFiles`.
import type { X509Certificate } from "node:crypto";

import type { Objection } from "../common/failure";
import type { Problem } from "../common/problem";
import { etcdAccessFiles } from "../facts/topology";
import { pkiFilesIn, pkiPathOf, setPkiFileCommand, type PkiFiles } from "./ownKeys";
import { allowsUsages, certificatesIn, privateKeyIn, privateKeyText, type Parsed } from "./pem";
import type { StackFile } from "./stackFile";

/** What the API servers need for an existing etcd, in PEM. Unlike the cluster's own keys, the user can replace all of it. */
export interface EtcdAccess {
  /** The CAs of etcd's servers. The client's certificate may be from another CA. */
  readonly authorities: string;
  /** The client's certificate, followed by its chain if one was given. */
  readonly certificate: string;
  readonly key: string;
}

/** Reads the three files from `text`, the secret `pki` as JSON. It returns `undefined` if a file is missing or has a mistake. */
export function parseEtcdAccess(text: string | undefined): EtcdAccess | undefined {
  const { authorities, chain, key } = parseAccessFiles(pkiFilesIn(text) ?? {});
  if (authorities.length === 0 || chain.length === 0 || key === undefined) return undefined;
  return { authorities: authorities.join(""), certificate: chain.join(""), key };
}

/** Reports the files that are missing or unusable, so that the API servers could not log in to etcd. */
export function etcdAccessProblems(file: StackFile): Problem[] {
  // A secret that was not decrypted still shows its files' names, unless it is encrypted as a whole. Only the names are checked then.
  const isUndecrypted = file.unreadSecrets?.includes("pki") === true;
  const files = pkiFilesIn(file.pki);
  // `ownKeysProblems` (ownKeys.ts) reports a secret that cannot be parsed.
  if (files === undefined) return [];
  const areNamesUnknown = isUndecrypted && file.pki === undefined;
  if (areNamesUnknown) return [];
  const missing = Object.values(etcdAccessFiles)
    .filter((name) => files[name] === undefined)
    .map((name) => ({
      path: pkiPathOf(name),
      message: `is missing: the API servers need it for an existing etcd; run ${setPkiFileCommand(name)}`,
    }));
  if (isUndecrypted) return missing;
  const { authorities, chain, problems } = parseAccessFiles(files);
  const [client] = chain;
  // One valid CA is enough. While the user rotates the CA, the file may also have a CA that is not valid yet, or has expired.
  const hasValidAuthority = authorities.some((authority) => dateMistakeOf(authority) === undefined);
  const [firstAuthority] = authorities;
  const authorityMistake =
    firstAuthority && !hasValidAuthority ? dateMistakeOf(firstAuthority) : undefined;
  const clientMistake = client && (usageMistakeOf(client) ?? dateMistakeOf(client));
  const problemsAt = (name: string, message: string | undefined): Problem[] =>
    message === undefined ? [] : [{ path: pkiPathOf(name), message }];
  return [
    ...missing,
    ...problems,
    ...problemsAt(etcdAccessFiles.authorities, authorityMistake),
    ...problemsAt(etcdAccessFiles.certificate, clientMistake),
  ];
}

/** Warns of CAs in their last year, and of a client's certificate in its last 60 days. Nobody but the user can renew them. */
export function etcdAccessWarnings(file: StackFile): Objection[] {
  const { authorities, chain } = parseAccessFiles(pkiFilesIn(file.pki) ?? {});
  const warningsOf = (
    name: string,
    certificates: readonly X509Certificate[],
    days: number,
  ): Objection[] =>
    certificates
      .filter(({ validTo }) => Date.parse(validTo) < Date.now() + days * 24 * 3_600_000)
      .slice(0, 1)
      .map(({ validTo }) => ({
        problem: `${pkiPathOf(name)} has a certificate that is only valid until ${validTo}. The API servers need a valid one for your etcd, and kubeadm-ha cannot renew it.`,
        fix: `replace the file with ${setPkiFileCommand(name)}, and run \`pulumi up\``,
      }));
  return [
    ...warningsOf(etcdAccessFiles.authorities, authorities, 365),
    ...warningsOf(etcdAccessFiles.certificate, chain, 60),
  ];
}

/** Parses the three files. `chain` is the client's certificate with its issuers. A file that is missing or has a mistake is left out. */
function parseAccessFiles(files: PkiFiles): {
  readonly authorities: readonly X509Certificate[];
  readonly chain: readonly X509Certificate[];
  readonly key: string | undefined;
  readonly problems: readonly Problem[];
} {
  const problems: Problem[] = [];
  const parse = <T>(name: string, parser: (text: string) => Parsed<T>): T | undefined => {
    const text = files[name];
    if (text === undefined) return undefined;
    const parsed = parser(text);
    if ("value" in parsed) return parsed.value;
    problems.push({ path: pkiPathOf(name), message: parsed.mistake });
    return undefined;
  };
  const authorities = parse(etcdAccessFiles.authorities, certificatesIn) ?? [];
  const clientCertificates = parse(etcdAccessFiles.certificate, certificatesIn) ?? [];
  const key = parse(etcdAccessFiles.key, privateKeyIn);
  const client = key && clientCertificates.find((certificate) => certificate.checkPrivateKey(key));
  if (key !== undefined && clientCertificates.length > 0 && client === undefined) {
    const message = `is not the certificate of ${etcdAccessFiles.key}; set a pair`;
    problems.push({ path: pkiPathOf(etcdAccessFiles.certificate), message });
  }
  // The API server, like any Go program, expects the certificate that belongs to the key to be the first in the file.
  const chain = client
    ? [client, ...clientCertificates.filter((certificate) => certificate !== client)]
    : [];
  return { authorities, chain, key: key && privateKeyText(key), problems };
}

function usageMistakeOf(client: X509Certificate): string | undefined {
  return allowsUsages(client, ["client"])
    ? undefined
    : "is not for clients; use one with clientAuth among its extended key usages";
}

function dateMistakeOf({ validFrom, validTo }: X509Certificate): string | undefined {
  if (Date.parse(validTo) < Date.now()) return `has expired on ${validTo}; set a renewed one`;
  if (Date.parse(validFrom) <= Date.now()) return undefined;
  return `is not valid before ${validFrom}; wait until then, or correct this machine's clock`;
}
