// Checks one stack file for `kubeadm-ha validate`. The file is read "sealed": its secrets stay encrypted, so no passphrase is needed.
import { spawnSync } from "node:child_process";
import path from "node:path";

import { versionWarnings } from "../../../config/checks/versionWarnings";
import { warningsOf } from "../../../config/checks/warnings";
import type { Objection } from "../../../config/common/failure";
import { chartsOf } from "../../../config/facts/charts";
import { InvalidStackFile, resolveSettings } from "../../../config/settings/stackSettings";
import { secretKeys, type SecretKey, type StackFile } from "../../../config/sources/stackFile";
import type { Project } from "../../shared/project/project";
import { sealedStackFile } from "../../shared/project/sealedStackFile";
import type { ValidationResult } from "./report";
import { virtualIpWarnings } from "./virtualIp";

/** A stack file to check. `fileName` is its path from the current directory. `defaultName` names the cluster if the file does not. */
export interface ValidationTarget extends Pick<StackFile, "fileName" | "defaultName"> {
  readonly project: Project;
  /** The stack's name for Pulumi, which may have an organization. */
  readonly stack: string;
}

/**
 * Checks a stack file. For a valid file, the result has the warnings, and lists what this command could not check.
 * `localFiles` is false with `--no-local-files`. Then the files that the settings name are not read, and `pki` is not decrypted.
 *
 * @throws Failure with the file's problems.
 */
export function validateFile(
  { project, stack, ...names }: ValidationTarget,
  { localFiles }: { readonly localFiles: boolean },
): ValidationResult {
  const { fileName } = names;
  if (project.readsStackFile === false) return { file: fileName, verdict: "unchecked" };
  const sealed = sealedStackFile(project, path.resolve(fileName), names);
  // `readsStackFile` is undefined if the program's source does not tell. Then a file with `controlPlanes` counts as a cluster's file.
  const hasClusterSettings = project.readsStackFile === true || "controlPlanes" in sealed.values;
  if (!hasClusterSettings) return { file: fileName, verdict: "unchecked" };
  const file = localFiles ? withDecryptedPki(sealed, project, stack) : sealed;
  // The top-level key `environment` of a stack file imports settings from the service Pulumi ESC. Only Pulumi can read those settings.
  const hasEnvironment = file.text !== undefined && "environment" in file.text.top;
  const previousDirectory = process.cwd();
  let hasCharts: boolean;
  let warnings: Objection[];
  // Relative paths in the settings start in the program's directory.
  process.chdir(project.programDirectory);
  try {
    const { spec } = resolveSettings(file, { checksLocalFiles: localFiles });
    hasCharts = chartsOf(spec).length > 0;
    warnings = [
      ...warningsOf(file, spec),
      ...versionWarnings(spec, new Date()),
      ...virtualIpWarnings(spec),
    ];
  } catch (error) {
    if (!(error instanceof InvalidStackFile)) throw error;
    const environmentNote =
      "\nWhat the file's `environment` adds was not read; if settings are there, only `pulumi preview` can check them.";
    throw new InvalidStackFile(
      error.message + (hasEnvironment ? environmentNote : ""),
      error.problems,
    );
  } finally {
    process.chdir(previousDirectory);
  }
  const unchecked = secretKeys
    .filter((key) => hasUncheckedSecret(file, key))
    .map((key) => `the content of ${key}`);
  if (hasEnvironment) unchecked.push("what `environment` adds");
  if (!localFiles) unchecked.push("the SSH key and local files");
  if (hasCharts) unchecked.push("the charts and their digests");
  unchecked.push("the hosts", "changes to a running cluster");
  return { file: fileName, verdict: "valid", warnings, unchecked };
}

function hasUncheckedSecret(file: StackFile, key: SecretKey): boolean {
  // `pki` is the only secret that may have been decrypted.
  const isDecrypted = key === "pki" && !file.unreadSecrets?.includes(key);
  return file[key] !== undefined && !isDecrypted;
}

/** Decrypts the secret `pki` in a stack file. If Pulumi is missing or cannot do that without asking, the secret stays unread. */
function withDecryptedPki(file: StackFile, project: Project, stack: string): StackFile {
  if (file.unreadSecrets?.includes("pki") !== true) return file;
  const selected = ["--stack", stack, "--config-file", path.resolve(file.fileName)];
  const { status, stdout } = spawnSync(
    "pulumi",
    ["config", "get", "pki", ...selected, "--non-interactive"],
    {
      cwd: path.dirname(project.file),
      env: { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" },
      encoding: "utf8",
      timeout: 30_000,
    },
  );
  if (status !== 0) return file;
  return { ...file, pki: stdout, unreadSecrets: file.unreadSecrets.filter((key) => key !== "pki") };
}
