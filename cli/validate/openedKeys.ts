import { spawnSync } from "node:child_process";
import path from "node:path";

import type { StackFile } from "../../config/sources/stackFile";
import type { Project } from "../project";

/** The stack file with its secret `pki` decrypted. If Pulumi is missing or cannot do that without asking, the secret stays unread. */
export function withOpenedKeys(file: StackFile, project: Project, stack: string): StackFile {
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
