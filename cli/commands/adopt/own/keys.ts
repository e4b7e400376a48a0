// Recovers the CAs and keys of a cluster from its control plane nodes, when `kubeadm-ha adopt` rebuilds a lost state. They go into the
// stack's secret `pki`, so that the next `pulumi up` does not generate new ones.
import { encryptionKeysIn } from "../../../../components/render/kubernetes/encryption";
import type { Spec } from "../../../../config/schema/spec";
import {
  encryptionKeyFile,
  normalizedEncryptionKeys,
} from "../../../../config/sources/encryptionKey";
import {
  pkiFileNamesOf,
  ownKeyNames,
  parseOwnKeys,
  pkiPathOf,
} from "../../../../config/sources/ownKeys";
import type { Finding } from "../description";
import type { HostIdentity } from "./hostIdentity";

/** Texts by file name, such as `ca.key`. The secret `pki` has this form, and each of its files is called an entry here. */
type Files = Readonly<Record<string, string>>;

/** What was found out about the cluster's keys. */
export interface Keys {
  /** The entries that the secret `pki` lacks. */
  readonly added: Files;
  /** Whether the key of an external etcd's CA is lost. No host has that key: it was only in the state. */
  readonly lacksEtcdCa: boolean;
  /** The obstacles for the report of `adopt`. */
  readonly findings: readonly Finding[];
}

/**
 * Finds the keys that the control plane nodes use, and compares them with the secret `pki`.
 *
 * @param stackEntries the entries that the secret `pki` has already. An entry that differs from the nodes' key is reported.
 * @param hosts all hosts. Their `sections` have the texts of the files that were read there, under names such as `pki/ca.key`.
 */
export function keysOf(spec: Spec, stackEntries: Files, hosts: readonly HostIdentity[]): Keys {
  // A new or reinstalled control plane node has no keys.
  const nodesWithKeys = hosts.filter(({ sections }) => sections.has("pki/ca.key"));
  const nodeNames = nodesWithKeys.map(({ host }) => host.name);
  const isStacked = spec.etcd.topology === "stacked";
  // The nodes only have the key of etcd's CA if etcd is stacked.
  const keyNames = ownKeyNames.filter((name) => isStacked || name !== "etcd/ca");
  const added: Record<string, string> = {};
  const findings: Finding[] = [];
  const reportObstacle = (problem: string, fix: string): void =>
    void findings.push({ kind: "obstacle", hosts: nodeNames, problem, fix });

  /** Returns the file's text, and reports an obstacle if the nodes that have the file disagree. */
  const commonText = (file: string, texts: readonly (string | undefined)[]): string | undefined => {
    const [text, ...others] = new Set(texts.filter((copy) => copy !== undefined));
    if (others.length > 0) {
      reportObstacle(`the control planes differ in ${file}`, "copy the right file to all of them");
    }
    return text;
  };
  const reportWrongEntry = (file: string): void =>
    reportObstacle(
      `${pkiPathOf(file)} of the stack file is not the cluster's`,
      `remove it, a CA with its certificate: pulumi config rm --path '${pkiPathOf(file)}'`,
    );

  // This collects the files of each key from the nodes: for the key "ca", these are ca.crt and ca.key.
  const filesOnHosts: Record<string, string> = {};
  for (const file of keyNames.flatMap(pkiFileNamesOf)) {
    const path = `/etc/kubernetes/pki/${file}`;
    const copies = nodesWithKeys.map(({ sections }) => sections.get(`pki/${file}`));
    const text = commonText(path, copies);
    if (text !== undefined) filesOnHosts[file] = text;
    else reportObstacle(`no control plane has ${path}`, "put a copy of the file there");
  }
  // A key that the stack lacks is added. A key that the stack has is compared with the nodes' key by its certificate or public key.
  const onHosts = parseOwnKeys(JSON.stringify(filesOnHosts));
  const inStack = parseOwnKeys(JSON.stringify(stackEntries));
  for (const name of keyNames) {
    const givenKey = inStack.get(name)?.publicPart;
    if (givenKey === undefined) {
      for (const file of pkiFileNamesOf(name)) added[file] = filesOnHosts[file] ?? "";
    } else if (givenKey !== onHosts.get(name)?.publicPart) {
      reportWrongEntry(`${name}.key`);
    }
  }
  // With an etcd that is not stacked, the nodes have only the certificate of etcd's CA. Their ca.crt must include the stack's certificate.
  const etcdCa = isStacked ? undefined : inStack.get("etcd/ca")?.publicPart.trim();
  if (etcdCa !== undefined) {
    const trustedBundles = nodesWithKeys.flatMap(
      ({ sections }) => sections.get("pki/etcd/ca.crt") ?? [],
    );
    if (trustedBundles.some((bundle) => !bundle.includes(etcdCa))) reportWrongEntry("etcd/ca.key");
  }

  // The key that encrypts Secrets is added or compared in the same way, if the cluster has one.
  const encryptionKey = commonText(
    "the key for Secrets",
    nodesWithKeys.map(({ sections }) => encryptionKeysIn(sections.get("encryption") ?? "")),
  );
  if (encryptionKey !== undefined) {
    if (!(encryptionKeyFile in stackEntries)) added[encryptionKeyFile] = encryptionKey;
    else if (normalizedEncryptionKeys(stackEntries[encryptionKeyFile]) !== encryptionKey) {
      reportWrongEntry(encryptionKeyFile);
    }
  }
  const lacksEtcdCa = spec.etcd.topology === "external" && etcdCa === undefined;
  return { added, lacksEtcdCa, findings };
}
