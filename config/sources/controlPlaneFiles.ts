// Reads and checks the user's files for the control plane nodes, such as an audit policy. They come from the setting `kubernetes.files`
// and from the secret `secretFiles`.
import { jsonIn } from "../common/json";
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import type { Entry } from "../facts/ownSettings";
import type { Spec } from "../schema/spec";
import { fileTexts } from "../schema/values";

/** The directory of these files on the control plane nodes. The components' arguments name the files with this path. */
export const controlPlaneFilesPath = "/etc/kubernetes/files";

/** The file in that directory with the key that kubeadm-ha generates to encrypt Secrets in etcd. No file of the user may have this name. */
export const encryptionFile = "kubeadm-ha-encryption.yaml";

/** The contents of files on the control plane nodes, by name. */
export type ControlPlaneFiles = Readonly<Record<string, string>>;

/** Parses the decrypted JSON of `secretFiles`. A missing or invalid secret has no files. */
export function parseSecretFiles(text: string | undefined): ControlPlaneFiles {
  return fileTexts.safeParse(jsonIn(text ?? "{}")).data ?? {};
}

/**
 * Reports an invalid `secretFiles`, a file name that is reserved or is used twice, and settings that name a file which does not exist.
 * No message contains the text of a secret file.
 *
 * @param text the decrypted JSON of `secretFiles`; `undefined` if the stack has no such secret.
 * @param controlPlanes the entries of the control plane nodes, whose own settings can name files, too.
 */
export function controlPlaneFilesProblems(
  { files, cluster, patches }: Pick<Spec["kubernetes"], "files" | "cluster" | "patches">,
  text: string | undefined,
  controlPlanes: readonly Entry[] = [],
): Problem[] {
  const addCommand = setSecretCommand("secretFiles NAME < FILE");
  const { data: secretFiles } = fileTexts.safeParse(jsonIn(text ?? "{}"));
  if (secretFiles === undefined) {
    const message = `must have a text for each file name; remove it, and add each file with ${addCommand}`;
    return [{ path: "secretFiles", message }];
  }
  const fileNames = new Set([...Object.keys(files), ...Object.keys(secretFiles)]);
  const duplicates = Object.keys(secretFiles).filter((name) => Object.hasOwn(files, name));
  // A file can be named in `cluster` (kubeadm's configuration) or in `patches`, for all nodes or in one entry. Each section comes with its
  // path in the stack file, for messages.
  const sections = [
    ["kubernetes", { cluster, patches }] as const,
    ...controlPlanes.map((entry, i) => [`controlPlanes[${i}]`, entry] as const),
  ];
  const missing = sections.flatMap(([parent, section]) =>
    (["cluster", "patches"] as const).flatMap((key) =>
      filesNamedIn(section[key])
        .filter((name) => !fileNames.has(name))
        .map((name) => ({ path: `${parent}.${key}`, name })),
    ),
  );
  const reservedNameProblem = {
    path: Object.hasOwn(secretFiles, encryptionFile) ? "secretFiles" : "kubernetes.files",
    message: `the name ${encryptionFile} is reserved for the generated key; give your file another one`,
  };
  return [
    ...(fileNames.has(encryptionFile) ? [reservedNameProblem] : []),
    ...duplicates.map((name) => ({
      path: `kubernetes.files.${name}`,
      message: `the secret secretFiles has a file with this name, too; remove one of them`,
    })),
    ...missing.map(({ path, name }) => ({
      path,
      message: `there is no file ${name} for ${controlPlaneFilesPath}; add it to kubernetes.files, or with ${addCommand}`,
    })),
  ];
}

/** Returns the names after `/etc/kubernetes/files/` anywhere in these settings, each once. */
function filesNamedIn(settings: object = {}): readonly string[] {
  const pattern = new RegExp(`${controlPlaneFilesPath}/([\\w.-]+)`, "g");
  return [...new Set([...JSON.stringify(settings).matchAll(pattern)].map(([, name = ""]) => name))];
}
