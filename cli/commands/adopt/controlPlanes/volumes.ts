// Adjusts the host volumes of a static pod after `kubeadm-ha adopt` has moved the component's files into the stack, so that the pod also
// starts on a new control plane node.
// For example, a volume that only provided an audit policy is dropped, because the stack now delivers that file. The volume of the audit
// log stays, and its type `Directory` becomes `DirectoryOrCreate`.
import { posix } from "node:path";

import { valueAt } from "../../../../config/common/tree";
import { controlPlaneFilesPath } from "../../../../config/sources/controlPlaneFiles";
import type { Report } from "../findings";
import type { ComponentWithCopiedFiles } from "./files";
import { withPodChanges, type Intent } from "./intent";
import { pathsIn } from "./namedFiles";
import {
  containerOf,
  flagOf,
  hostMountsOf,
  hostLocationOf,
  treeAt,
  type HostMount,
  type StaticPod,
} from "./staticPod";

/** Maps a hostPath type to the type with which the kubelet creates a missing path. */
const creatingTypes: Readonly<Record<string, string>> = {
  Directory: "DirectoryOrCreate",
  File: "FileOrCreate",
};

/**
 * Drops the volumes that only provided files which the stack now delivers. For the other volumes, lets the kubelet create a missing path.
 *
 * @param running the component's pod as it runs.
 * @param defaultPod the pod that kubeadm renders without any setting.
 */
export function withPortableVolumes(
  { intent, inUse: pathsInUse, sources: copiedHostFiles }: ComponentWithCopiedFiles,
  running: StaticPod,
  defaultPod: StaticPod,
  report: Report,
): Intent {
  // Returns the names of the volumes that contain these paths of the container.
  const volumesOf = (paths: readonly string[]): ReadonlySet<string | undefined> =>
    new Set(paths.map((path) => hostLocationOf(intent, path)?.mount.name));
  const pathsInVariables = pathsIn(JSON.stringify(containerOf(intent)["env"] ?? {}));
  const pathsInRunningFlags = [...running.flags.values()].flat().flatMap(pathsIn);
  const logPaths = ["audit-log-path", "log-file"].flatMap((name) => flagOf(intent, name) ?? []);
  const isOutsideStack = (path: string): boolean => !path.startsWith(`${controlPlaneFilesPath}/`);
  const stillNeeded = volumesOf([...pathsInUse, ...pathsInVariables].filter(isOutsideStack));
  const namedByRunningFlags = volumesOf(pathsInRunningFlags);
  const logVolumes = volumesOf(logPaths);

  const isObsolete = ({ name, hostPath, mountPath }: HostMount): boolean => {
    // kubeadm-ha mounts the directory of the stack's files itself.
    if (posix.resolve(mountPath) === controlPlaneFilesPath) return true;
    const hasCopiedFile = copiedHostFiles.some(
      (path) => !posix.relative(hostPath, path).startsWith(".."),
    );
    // A volume is obsolete if it used to provide files, and no path leads into it now. A volume whose purpose we cannot tell stays.
    return (namedByRunningFlags.has(name) || hasCopiedFile) && !stillNeeded.has(name);
  };

  const kubeadmVolumes = treeAt(defaultPod.pod, "spec.volumes");
  const usersMounts = hostMountsOf(intent).filter(({ name }) => !(name in kubeadmVolumes));
  let result = intent;
  for (const mount of usersMounts) {
    if (isObsolete(mount)) {
      result = withoutMount(result, mount);
      continue;
    }
    const isForLogs = logVolumes.has(mount.name);
    // flexvolume-dir is a volume that kubeadm gives to the controller manager.
    const mayStartEmpty = isForLogs || mount.name === "flexvolume-dir";
    if (!mayStartEmpty) {
      report(
        "note",
        `${intent.component} keeps its volume ${mount.hostPath}, whose contents you still manage: provide them on each new control plane before that joins`,
      );
    }
    // The kubelet may create a missing directory or log file. It must not create other files: an empty file would hide the missing one.
    if (isForLogs || mount.pathType !== "File") result = withCreatingType(result, mount);
  }
  return result;
}

/** Removes a mount, and also its volume unless another mount uses that volume. */
function withoutMount(intent: Intent, { name, mountPath }: HostMount): Intent {
  const unmounted = withPodChanges(intent, { volumeMounts: { [mountPath]: null } });
  return isMounted(unmounted, name) ? unmounted : withPodChanges(unmounted, {}, { [name]: null });
}

/** Lets the kubelet create a volume's path, and records that as a reason for the pod's restart. */
function withCreatingType(intent: Intent, { name, pathType }: HostMount): Intent {
  const type = creatingTypes[pathType];
  if (type === undefined) return intent;
  const reasons = [...intent.reasons, `its volume ${name} becomes ${type}`];
  return { ...withPodChanges(intent, {}, { [name]: { hostPath: { type } } }), reasons };
}

/** Whether any container of the pod mounts a volume. */
function isMounted({ pod }: StaticPod, volume: string): boolean {
  return Object.values({
    ...treeAt(pod, "spec.containers"),
    ...treeAt(pod, "spec.initContainers"),
  })
    .flatMap((container) => Object.values(treeAt(container, "volumeMounts")))
    .some((mount) => valueAt(mount, "name") === volume);
}

/**
 * Adds the volume of the stack's files to the intended pod. kubeadm-ha mounts that volume wherever a flag names such a file.
 *
 * @param rendered the pod that kubeadm renders from the stack's settings. The volume is copied from this pod, if it is there.
 */
export function withFilesVolume(intent: Intent, rendered: StaticPod): Intent {
  const name = hostMountsOf(rendered).find(
    ({ mountPath }) => mountPath === controlPlaneFilesPath,
  )?.name;
  if (name === undefined) return intent;
  const mount = treeAt(containerOf(rendered), "volumeMounts")[controlPlaneFilesPath];
  const volume = treeAt(rendered.pod, "spec.volumes")[name];
  return withPodChanges(
    intent,
    { volumeMounts: { [controlPlaneFilesPath]: mount } },
    { [name]: volume },
  );
}
