// Checks the encryption of Secrets at rest for `kubeadm-ha adopt`. An API server without the keys of the others cannot read Secrets, so
// every doubt here is an obstacle.
import {
  encryptionArgument,
  encryptionConfiguration,
  encryptionKeysIn,
} from "../../../../components/render/kubernetes/encryption";
import {
  controlPlaneFilesPath,
  encryptionFile,
} from "../../../../config/sources/controlPlaneFiles";
import {
  encryptionKeyFile,
  normalizedEncryptionKeys,
} from "../../../../config/sources/encryptionKey";
import type { Report } from "../findings";
import type { FoundHost } from "../foundCluster";
import { flagOf, type StaticPod } from "./staticPod";

/** Where kubeadm-ha writes the EncryptionConfiguration that it generates. A cluster that it has managed before may still have that file. */
export const generatedFile = `${controlPlaneFilesPath}/${encryptionFile}`;

/** Whether all API servers use the generated file, with the very text that a new stack would generate from the keys in it. */
export async function usesGeneratedFile(
  hosts: readonly FoundHost[],
  apiServers: readonly StaticPod[],
): Promise<boolean> {
  if (apiServers.some((pod) => flagOf(pod, encryptionArgument) !== generatedFile)) return false;
  const copies = await Promise.all(
    hosts.map(async (host) => (await host.readFiles([generatedFile])).get(generatedFile) ?? ""),
  );
  const keys = validKeysOf(copies[0] ?? "");
  const generated = keys && encryptionConfiguration(keys.split(" ")).trimEnd();
  return copies.every((copy) => copy.trimEnd() === generated);
}

/**
 * Reports an obstacle unless the new stack can give all API servers the same EncryptionConfiguration. It also recovers the keys of a
 * cluster that kubeadm-ha has managed before, so that the new stack can generate the same file again.
 *
 * @param pods the static pods of all control plane nodes, as the stack will write them. If `adopt` could copy a file into the stack, the
 *   flag for that file already names the copy in `controlPlaneFilesPath` (/etc/kubernetes/files).
 * @param filesPerNode the files that each node has in that directory today: their texts, by path.
 * @returns the recovered keys, as an entry for the secret `pki`. The result is empty if there are no keys to recover.
 */
export function checkAndRecoverEncryptionKeys(
  pods: readonly StaticPod[],
  filesPerNode: readonly ReadonlyMap<string, string>[],
  report: Report,
): Readonly<Record<string, string>> {
  const apiServers = pods.filter(({ component }) => component === "kube-apiserver");
  const configPaths = apiServers.map((pod) => flagOf(pod, encryptionArgument));
  const [firstPath] = configPaths;
  const pathsDiffer = configPaths.some((path) => path !== firstPath);
  const wasNotCopied =
    firstPath !== undefined && !firstPath.startsWith(`${controlPlaneFilesPath}/`);
  if (pathsDiffer || wasNotCopied) {
    report(
      "obstacle",
      `the API servers do not all have the same readable file as --${encryptionArgument}, so a control plane that is added later might not read Secrets`,
      "finish the change of keys, and give all control planes the same file",
    );
  }

  // The rest recovers the keys from the nodes' copies of `generatedFile`.
  const generatedCopies = filesPerNode.flatMap((files) => files.get(generatedFile) ?? []);
  const copyWithKeys = generatedCopies.find((copy) => secretLinesOf(copy) !== "");
  if (copyWithKeys === undefined) return {};
  const keys = validKeysOf(copyWithKeys);
  // A stack that has keys always encrypts with them. So the keys are only recovered if the API servers encrypt today.
  const isEncrypting = Boolean(firstPath);
  if (keys !== undefined && isEncrypting && haveExactlyKeys(generatedCopies, keys)) {
    return { [encryptionKeyFile]: keys };
  }
  report(
    "obstacle",
    `${generatedFile} has been changed or is no longer used, and its name is reserved`,
    `move it to another directory on all control plane nodes, and correct --${encryptionArgument} if that names it`,
  );
  return {};
}

/** Returns kubeadm-ha's keys in an EncryptionConfiguration, separated by spaces; `undefined` if there is none, or one is malformed. */
function validKeysOf(configuration: string): string | undefined {
  const uncheckedKeys = encryptionKeysIn(configuration);
  return normalizedEncryptionKeys(uncheckedKeys);
}

/** Whether each configuration has these keys and no others. */
function haveExactlyKeys(configurations: readonly string[], keys: string): boolean {
  const expectedLines = secretLinesOf(encryptionConfiguration(keys.split(" ")));
  return configurations.every((configuration) => secretLinesOf(configuration) === expectedLines);
}

/** Joins the `secret:` lines of an EncryptionConfiguration, sorted so that the order of the keys does not count. */
function secretLinesOf(configuration: string): string {
  return (configuration.match(/^ *secret: .*/gm) ?? []).sort().join();
}
