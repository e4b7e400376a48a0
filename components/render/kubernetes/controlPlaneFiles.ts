// The user can put files on the control plane nodes, such as an audit policy. This file mounts them into the components that use them,
// and describes them for `pulumi preview`.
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
 * Builds what `pulumi preview` shows of the files: the text of each, or a fingerprint of a secret file. A change of the result makes
 * `update-control-plane` run.
 *
 * @param key a secret, so that nobody can guess a short text from its fingerprint.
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

/** Adds a volume with the files' directory to each component of kubeadm's ClusterConfiguration whose arguments name such a file. */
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
