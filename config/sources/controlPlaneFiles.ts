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

/** The name of the file with the generated key for Secrets (components/scripts/control-plane/encryption.sh). */
export const encryptionFile = "kubeadm-ha-encryption.yaml";

/** The contents of files on the control plane nodes, by name. */
export type ControlPlaneFiles = Readonly<Record<string, string>>;

/** Reads the secret `secretFiles`. Without it, or if it is invalid, there are no secret files. */
export function parseSecretFiles(text: string | undefined): ControlPlaneFiles {
  return fileTexts.safeParse(jsonIn(text ?? "{}")).data ?? {};
}

/**
 * Reports a secret that is not a set of files, and settings that name a file which does not exist. No message contains a value of the
 * secret.
 *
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
