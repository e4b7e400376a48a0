// With `kubernetes.files`, the user can put files such as an audit policy on the control plane nodes. This module mounts those files into
// the static pods that use them, and describes them for `pulumi preview`.
import { createHmac } from "node:crypto";

import { isTree, type Tree } from "../../../config/common/tree";
import {
  controlPlaneFilesPath,
  type ControlPlaneFiles,
} from "../../../config/sources/controlPlaneFiles";
import { yamlDocument } from "../../text/yaml";

/** kubeadm's components that read such files. */
const components = ["apiServer", "controllerManager", "scheduler"] as const;

/**
 * Builds the YAML that `pulumi preview` shows of the files: the text of each plain file, and a fingerprint of each secret file. The YAML is
 * an input of the step `update-control-plane`, so that step runs when a file changes.
 *
 * @param key the secret key of the fingerprints (HMAC). A plain hash would not do, because a short secret could be guessed from it.
 */
export function shownFiles(
  files: ControlPlaneFiles,
  secretFiles: ControlPlaneFiles,
  key: string,
): string {
  const fingerprints = Object.entries(secretFiles).map(([name, text]) => {
    const fingerprint = createHmac("sha256", key).update(text).digest("hex").slice(0, 16);
    return [name, `secret ${fingerprint}`];
  });
  const shown = { ...files, ...Object.fromEntries(fingerprints) } as ControlPlaneFiles;
  return Object.keys(shown).length === 0 ? "" : yamlDocument(shown);
}

/**
 * Returns kubeadm's ClusterConfiguration with the directory of the user's files (`controlPlaneFilesPath`) as an extra volume. Only the
 * components whose `extraArgs` mention a path in that directory get the volume.
 */
export function withControlPlaneFilesVolume(configuration: Tree): Tree {
  const volume = {
    name: "kubeadm-ha-files",
    hostPath: controlPlaneFilesPath,
    mountPath: controlPlaneFilesPath,
    readOnly: true,
    pathType: "Directory",
  };
  const withVolume = components.flatMap((name) => {
    const component = configuration[name];
    if (!isTree(component)) return [];
    const { extraArgs, extraVolumes } = component;
    if (!JSON.stringify(extraArgs ?? []).includes(`${controlPlaneFilesPath}/`)) return [];
    const userVolumes: readonly unknown[] = Array.isArray(extraVolumes) ? extraVolumes : [];
    return [[name, { ...component, extraVolumes: [...userVolumes, volume] }] as const];
  });
  return { ...configuration, ...Object.fromEntries(withVolume) };
}
