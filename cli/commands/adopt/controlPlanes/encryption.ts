// An API server without the others' keys cannot read Secrets, so nothing about them is left to a note.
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
 * Makes sure that all API servers get one configuration from the stack.
 *
 * @param pods those of all control planes, after their files have moved.
 * @param directories what each control plane has in the folder of the stack's files, by path.
 * @returns the entries of the secret `pki`. A cluster that kubeadm-ha has encrypted refuses a stack that lacks the generated key.
 */
export function encryptionKeys(
  pods: readonly StaticPod[],
  directories: readonly ReadonlyMap<string, string>[],
  report: Report,
): Readonly<Record<string, string>> {
  const apiServers = pods.filter(({ component }) => component === "kube-apiserver");
  const paths = new Set(apiServers.map((pod) => flagOf(pod, encryptionArgument)));
  const [path] = paths;
  if (paths.size > 1 || path?.startsWith(`${controlPlaneFilesPath}/`) === false) {
    report(
      "obstacle",
      `the API servers do not all have the same readable file as --${encryptionArgument}, so a control plane that is added later might not read Secrets`,
      "finish the change of keys, and give all control planes the same file",
    );
  }

  const generated = `${controlPlaneFilesPath}/${encryptionFile}`;
  const texts = directories.flatMap((files) => files.get(generated) ?? []);
  const secretsIn = (text: string): string[] => (text.match(/^ *secret: .*/gm) ?? []).sort();
  const [text] = texts.filter((candidate) => secretsIn(candidate).length > 0);
  if (text === undefined) return {};
  const keys = encryptionKeyIn(encryptionKeysIn(text));
  const expectedSecrets = keys && secretsIn(encryptionConfiguration(keys.split(" "))).join();
  // Without a configuration of its own, a stack that has the key would begin to encrypt with it.
  if (keys && path && texts.every((copy) => secretsIn(copy).join() === expectedSecrets))
    return { [encryptionKeyFile]: keys };
  report(
    "obstacle",
    `${generated} has been changed or is no longer used, and its name is reserved`,
    `move it to another directory on all control plane nodes, and correct --${encryptionArgument} if that names it`,
  );
  return {};
}
