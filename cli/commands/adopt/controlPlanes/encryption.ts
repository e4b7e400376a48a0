// Checks the encryption of Secrets at rest for `kubeadm-ha adopt`. An API server without the keys of the others cannot read Secrets,
// so every doubt here is an obstacle, which stops the adoption.
import {
  encryptionArgument,
  encryptionConfiguration,
  encryptionKeysIn,
} from "../../../../components/render/kubernetes/encryption";
import {
  controlPlaneFilesPath,
  encryptionFile,
} from "../../../../config/sources/controlPlaneFiles";
import { encryptionKeyFile, encryptionKeyIn } from "../../../../config/sources/encryptionKey";
import type { Report } from "../findings";
import { flagOf, type StaticPod } from "./staticPod";

/**
 * Makes sure that all API servers will get the same EncryptionConfiguration from the stack.
 *
 * @param pods the static pods of all control plane nodes, with flags that already name the stack's copies of their files.
 * @param directories for each node, the texts in the directory of the stack's files, by path.
 * @returns entries for the secret `pki`: the key, if kubeadm-ha has generated it. Such a cluster refuses a stack that lacks this key.
 */
export function encryptionKeys(
  pods: readonly StaticPod[],
  directories: readonly ReadonlyMap<string, string>[],
  report: Report,
): Readonly<Record<string, string>> {
  const apiServers = pods.filter(({ component }) => component === "kube-apiserver");
  const paths = new Set(apiServers.map((pod) => flagOf(pod, encryptionArgument)));
  // `path` is undefined if the API servers do not encrypt. A path outside the stack's directory is a file that could not be copied.
  const [path] = paths;
  if (paths.size > 1 || path?.startsWith(`${controlPlaneFilesPath}/`) === false) {
    report(
      "obstacle",
      `the API servers do not all have the same readable file as --${encryptionArgument}, so a control plane that is added later might not read Secrets`,
      "finish the change of keys, and give all control planes the same file",
    );
  }

  // The rest is for a cluster that kubeadm-ha has managed before, and whose nodes still have the configuration that it generated.
  const generated = `${controlPlaneFilesPath}/${encryptionFile}`;
  const texts = directories.flatMap((files) => files.get(generated) ?? []);
  const secretsIn = (text: string): string[] => (text.match(/^ *secret: .*/gm) ?? []).sort();
  const [text] = texts.filter((candidate) => secretsIn(candidate).length > 0);
  if (text === undefined) return {};
  // `keys` has the file's keys, separated by spaces, or is undefined if they are not in our form. A configuration that is rendered from
  // them must have the same `secret:` lines as each node's copy, or else somebody has edited that file.
  const keys = encryptionKeyIn(encryptionKeysIn(text));
  const expectedSecrets = keys && secretsIn(encryptionConfiguration(keys.split(" "))).join();
  // The file must still be in use (`path`). Otherwise a stack that has the key would begin to encrypt with it.
  if (keys && path && texts.every((copy) => secretsIn(copy).join() === expectedSecrets))
    return { [encryptionKeyFile]: keys };
  report(
    "obstacle",
    `${generated} has been changed or is no longer used, and its name is reserved`,
    `move it to another directory on all control plane nodes, and correct --${encryptionArgument} if that names it`,
  );
  return {};
}
