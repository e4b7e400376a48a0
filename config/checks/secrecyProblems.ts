import { specSchema } from "../schema/spec";
import { secretKeys, type StackFile } from "../sources/stackFile";
import type { Problem } from "./problem";

/** Secrets are encrypted in the stack file. Settings are not: their values are also plain text in Pulumi's state. */
export function secrecyProblems(file: StackFile): Problem[] {
  const { encryptedKeys, values } = file;
  const settings = Object.keys(specSchema.shape)
    .filter((key) => key in values && encryptedKeys.includes(key))
    .map((path) => ({
      path,
      message:
        "is encrypted, but would be plain text in Pulumi's state; set it without --secret (for secret files on control planes, use secretFiles; for a chart's values, chartSecrets)",
    }));
  const secrets = secretKeys
    .filter((key) => file[key] !== undefined && !encryptedKeys.includes(key))
    .map((path) => ({
      path,
      message: `must be encrypted: remove it with \`pulumi config rm ${path}\`, and set it again as kubeadm-ha/docs/reference/configuration.md describes`,
    }));
  return [...settings, ...secrets];
}
