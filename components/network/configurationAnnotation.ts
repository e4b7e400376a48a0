import { sha256Of } from "../../config/common/sha256";

/**
 * Returns a pod annotation with a digest of the configuration. A pod network reads that only at its start, so a change must replace its
 * pods.
 */
export function configurationAnnotation(text: string): Readonly<Record<string, string>> {
  const digest = sha256Of(text).slice(0, 16);
  return { "kubeadm-ha/configuration": digest };
}
