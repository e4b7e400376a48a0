// Finds the CA of an external etcd, and its key, for `kubeadm-ha adopt`. The stack must keep this CA. The takeover replaces the user's
// systemd service for etcd with ours, one member at a time, and meanwhile all members must accept each other's certificates.
import type { X509Certificate } from "node:crypto";
import { posix } from "node:path";

import { Failure } from "../../../../config/common/failure";
import { certificatesIn, privateKeyIn, privateKeyText } from "../../../../config/sources/pem";
import { forAllHosts } from "../../../shared/hosts/pool";
import { readUsersFile } from "../../../shared/setup/usersFile";
import type { Description, Finding } from "../description";
import { loss } from "../findings";
import type { Client } from "./clients";
import type { Member } from "./member";
import { pathIn } from "./service";
import { Unmanageable } from "./unmanageable";

/**
 * Returns the CA's certificate and key as entries of the secret `pki`. The findings name each member that trusts further CAs today. That
 * trust is a loss.
 *
 * @param keyFile the option `--etcd-ca-key`. Without it, the key is looked for on the hosts.
 * @throws Unmanageable if no single CA has signed all certificates, or if no host has its key. kubeadm-ha cannot manage such an etcd.
 * @throws Failure if `keyFile` is not the CA's key.
 */
export async function describeAuthority(
  members: readonly Member[],
  clients: readonly Client[],
  keyFile: string | undefined,
): Promise<Pick<Description, "secrets" | "findings">> {
  // `leaves` are the certificates that members and API servers present. An API server's own certificate is the first in its file.
  const leaves = [
    ...members.flatMap(({ server, peer }) => [server, peer]),
    ...clients.flatMap(({ certificate }) => validCertificatesIn(certificate.text).slice(0, 1)),
  ];
  // A bundle is the list of CAs in one file that a member or an API server trusts.
  const bundles = [
    ...members.flatMap(({ trusted }) => trusted),
    ...clients.map(({ authorities }) => validCertificatesIn(authorities.text)),
  ];
  // The CA must be in every bundle, so the first bundle has all candidates.
  const authority = bundles[0]?.find(
    (candidate) =>
      leaves.every((leaf) => leaf.verify(candidate.publicKey)) &&
      bundles.every((bundle) => bundle.some((other) => isSameCa(candidate, other))),
  );
  if (authority === undefined) {
    throw new Unmanageable([
      "the certificates of its members and of the API servers are not all from one CA that is in all their CA files",
    ]);
  }
  const key =
    keyFile === undefined
      ? await keyOnHosts(authority, members, clients)
      : givenKey(authority, keyFile);
  const findings = members
    .filter(({ trusted }) => trusted.flat().some((trustedCa) => !isSameCa(trustedCa, authority)))
    .map(({ host }): Finding =>
      loss(
        "etcd accepts the clients of further CAs, and will only accept those of its own",
        "give these clients certificates of etcd's own CA",
        [host.name],
      ),
    );
  return {
    secrets: { pki: { "etcd/ca.crt": authority.toString(), "etcd/ca.key": key } },
    findings,
  };
}

function validCertificatesIn(text: string): readonly X509Certificate[] {
  const parsed = certificatesIn(text);
  return "value" in parsed ? parsed.value : [];
}

/** Compares the subject and the key, because a CA stays the same when its certificate is renewed. */
function isSameCa(ca: X509Certificate, other: X509Certificate): boolean {
  return ca.subject === other.subject && ca.publicKey.equals(other.publicKey);
}

/** Returns the private key in a text if it belongs to the CA; otherwise `undefined`. */
function keyOf(authority: X509Certificate, text: string): string | undefined {
  const key = privateKeyIn(text);
  return "value" in key && authority.checkPrivateKey(key.value)
    ? privateKeyText(key.value)
    : undefined;
}

function givenKey(authority: X509Certificate, file: string): string {
  const text = readUsersFile(file);
  const key = keyOf(authority, text);
  if (key !== undefined) return key;
  const parsed = privateKeyIn(text);
  // If the text is no key, `mistake` reads "PROBLEM; FIX", and only the problem is used. If it is a key, it belongs to something else.
  const [mistake] =
    "mistake" in parsed
      ? parsed.mistake.split("; ")
      : [`is not the key of etcd's CA, ${authority.subject.replaceAll("\n", ", ")}`];
  throw new Failure(`--etcd-ca-key: ${file} ${mistake}`, {
    fix: "name the CA's key, in PEM and without a passphrase",
  });
}

/** Looks for the key beside each copy of the CA's certificate, under the names that guides for openssl and cfssl use. */
async function keyOnHosts(
  authority: X509Certificate,
  members: readonly Member[],
  clients: readonly Client[],
): Promise<string> {
  const places = [
    ...members.map(({ host, service }) => ({ host, path: pathIn(service, "trusted-ca-file") })),
    ...clients.map(({ host, authorities: { path } }) => ({ host, path })),
  ];
  const filesPerPlace = await forAllHosts(places, ({ host, path }) => {
    const { dir, name } = posix.parse(path);
    // For ca.pem or ca-cert.pem, the stem is "ca", and the patterns find ca-key.pem and ca.key. The CA's file itself may have the key too.
    const stem = name.replace(/[-.](cert|crt)$/, "");
    return host.readFiles([path, `${dir}/${stem}*key*`, `${dir}/ca.key`]);
  });
  const key = filesPerPlace
    .flatMap((files) => [...files.values()])
    .map((text) => keyOf(authority, text))
    .find((match) => match !== undefined);
  if (key !== undefined) return key;
  throw new Unmanageable([
    "no host has the key of its CA beside the certificate, and --etcd-ca-key FILE was not given",
  ]);
}
