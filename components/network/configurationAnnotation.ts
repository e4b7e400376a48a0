import { sha256Of } from "../../config/common/sha256";

/**
 * Returns a pod annotation with a digest of a pod network's configuration. The pods read their configuration only at their start. With the
 * annotation, a new configuration changes the pod template, so that Kubernetes replaces the pods.
 */
export function configurationAnnotation(text: string): Readonly<Record<string, string>> {
  const digest = sha256Of(text).slice(0, 16);
  return { "kubeadm-ha/configuration": digest };
}
