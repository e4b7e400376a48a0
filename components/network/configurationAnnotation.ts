import { sha256Of } from "../../config/common/sha256";

/** An annotation that replaces pods when their configuration changes. A pod network reads it only when it starts. */
export function configurationAnnotation(text: string): Readonly<Record<string, string>> {
  const digest = sha256Of(text).slice(0, 16);
  return { "kubeadm-ha/configuration": digest };
}
