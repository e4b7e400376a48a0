import { createHash } from "node:crypto";

/** An annotation that replaces pods when their configuration changes. A pod network reads it only when it starts. */
export function configurationAnnotation(text: string): Readonly<Record<string, string>> {
  const digest = createHash("sha256").update(text).digest("hex").slice(0, 16);
  return { "kubeadm-ha/configuration": digest };
}
