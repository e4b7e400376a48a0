// Reads the cluster's CAs and its service account key for `kubeadm-ha adopt`, and checks that all control plane nodes agree on them.
import { createPublicKey, type KeyObject } from "node:crypto";

import { authorityNames, pkiFileNamesOf } from "../../../config/sources/ownKeys";
import { certificatesIn, privateKeyIn } from "../../../config/sources/pem";
import type { Describer, Finding } from "./description";
import { obstacle } from "./findings";
import { isStacked } from "./record";

const pkiDirectory = "/etc/kubernetes/pki";

/** A file of `pkiDirectory` on one control plane node. `text` is `undefined` if the node lacks the file. */
interface Copy {
  readonly host: string;
  readonly text: string | undefined;
}

/**
 * Returns the CAs and the service account key as the new stack's secret `pki`. The CA of an etcd that is not stacked is left to
 * etcd/authority.ts.
 */
export const describeKeys: Describer = async ({ configuration, controlPlanes }) => {
  const authorities = authorityNames.filter(
    (name) => name !== "etcd/ca" || isStacked(configuration),
  );
  // A CA has two files, such as ca.crt and ca.key. Of the service account key (`sa`), only sa.key goes into the secret.
  const files = [...authorities.flatMap(pkiFileNamesOf), ...pkiFileNamesOf("sa")];
  const paths = [...files, "sa.pub"].map((file) => `${pkiDirectory}/${file}`);
  const filesPerHost = await Promise.all(controlPlanes.map((host) => host.readFiles(paths)));
  const copiesOf = (file: string): Copy[] =>
    controlPlanes.map(({ name }, i) => ({
      host: name,
      text: filesPerHost[i]?.get(`${pkiDirectory}/${file}`),
    }));
  // The secret gets the first copy that exists. If the copies differ, that is an obstacle.
  const pki = Object.fromEntries(
    files.flatMap((file) => {
      const text = copiesOf(file).find((copy) => copy.text !== undefined)?.text;
      return text === undefined ? [] : [[file, text] as const];
    }),
  );
  const findings = [
    ...files.flatMap((file) => [
      ...missingFileFindings(file, copiesOf(file)),
      ...differenceFindings(file, copiesOf(file)),
      ...bundleFindings(file, copiesOf(file)),
    ]),
    ...publicKeyFindings(pki["sa.key"] ?? "", copiesOf("sa.pub")),
  ];
  return { settings: {}, secrets: { pki }, findings };
};

/** Reports a file that nodes lack. That is only an obstacle if all nodes lack the file, because the takeover can copy it otherwise. */
function missingFileFindings(file: string, copies: readonly Copy[]): Finding[] {
  const hosts = copies.filter(({ text }) => text === undefined).map(({ host }) => host);
  if (hosts.length === 0) return [];
  if (hosts.length < copies.length) {
    return [
      {
        kind: "note",
        hosts,
        problem: `the takeover adds ${pkiDirectory}/${file}, which another control plane has`,
      },
    ];
  }
  const why = file.endsWith("ca.key")
    ? ", as with an external CA; kubeadm-ha issues and renews certificates with that key"
    : "";
  return [
    obstacle(
      `no control plane has ${pkiDirectory}/${file}${why}`,
      `bring the file to one control plane, and run \`install -m 0600 FILE ${pkiDirectory}/${file}\` there; the takeover gives it to the others`,
    ),
  ];
}

/** Refuses each copy of a file that differs from the first copy. */
function differenceFindings(file: string, copies: readonly Copy[]): Finding[] {
  const [first, ...others] = copies.flatMap(({ host, text }) =>
    text === undefined ? [] : [{ host, content: normalFormOf(file, text) }],
  );
  return others
    .filter(({ content }) => content !== first?.content)
    .map(({ host }) =>
      obstacle(
        `${pkiDirectory}/${file} is not the same as on ${first?.host ?? ""}`,
        `finish or undo the change of that key, until \`sha256sum ${pkiDirectory}/${file}\` prints the same on all control planes`,
        [host],
      ),
    );
}

/** A certificate or key in a normal form, so that differences of formatting do not count. A text that cannot be parsed stays as it is. */
function normalFormOf(file: string, text: string): string {
  if (file.endsWith(".crt")) {
    const certificates = certificatesIn(text);
    return "value" in certificates ? certificates.value.join("") : text;
  }
  const key = privateKeyIn(text);
  return "value" in key ? publicKeyPem(key.value) : text;
}

/** Refuses a CA's file that has several different certificates, as during a rotation. */
function bundleFindings(file: string, copies: readonly Copy[]): Finding[] {
  return copies.flatMap(({ host, text = "" }) => {
    const certificates = certificatesIn(text);
    const count = "value" in certificates ? new Set(certificates.value.map(String)).size : 0;
    if (!file.endsWith(".crt") || count < 2) return [];
    return obstacle(
      `${pkiDirectory}/${file} has ${count} certificates; kubeadm-ha installs only the CA's own, so the clients of the others would be refused`,
      `when nothing needs the others any more, keep only the first on all control planes: \`sed -i '/END CERTIFICATE/q' ${pkiDirectory}/${file}\``,
      [host],
    );
  });
}

/** Refuses a sa.pub with any PEM block that is not the public half of sa.key. */
function publicKeyFindings(privateKey: string, copies: readonly Copy[]): Finding[] {
  const key = privateKeyIn(privateKey);
  // A damaged sa.key is reported later, when the secret `pki` is validated.
  if ("mistake" in key) return [];
  const matchesKey = (block: string): boolean => publicKeyPem(block) === publicKeyPem(key.value);
  const pemBlocksIn = (text: string): readonly string[] =>
    text.match(/-----BEGIN [^]*?-----END [^-]*-----/g) ?? [];
  return copies
    .filter(({ text = "" }) => !pemBlocksIn(text).every(matchesKey))
    .map(({ host }) =>
      obstacle(
        `${pkiDirectory}/sa.pub has another key than the public half of sa.key; the takeover would make the tokens of that key invalid`,
        `when no token needs it any more, run \`openssl pkey -in ${pkiDirectory}/sa.key -pubout -out ${pkiDirectory}/sa.pub\``,
        [host],
      ),
    );
}

/** The public key in PEM, or "" for a damaged key. */
function publicKeyPem(key: KeyObject | string): string {
  try {
    return createPublicKey(key).export({ type: "spki", format: "pem" }).toString();
  } catch {
    return "";
  }
}
