// Adjusts the host volumes of a static pod after `kubeadm-ha adopt` has moved the component's files into the stack, so that the pod also
// starts on a new control plane node.
import { posix } from "node:path";

import { valueAt } from "../../../../config/common/tree";
import { controlPlaneFilesPath } from "../../../../config/sources/controlPlaneFiles";
import type { Report } from "../findings";
import type { Moved } from "./files";
import { withPodChanges, type Intent } from "./intent";
import { pathsIn } from "./namedFiles";
import {
  containerOf,
  flagOf,
  hostMountsOf,
  onHost,
  treeAt,
  type HostMount,
  type StaticPod,
} from "./staticPod";

/** The types of a volume with which a pod also starts on a host that lacks the path. */
const creatingTypes: Readonly<Record<string, string>> = {
  Directory: "DirectoryOrCreate",
  File: "FileOrCreate",
};

/**
 * Drops the volumes that only provided files which have moved, and lets the kubelet create the paths of the others on a new host.
 *
 * @param running the component's pod as it runs.
 * @param plain the pod that kubeadm renders without any setting.
 */
export function withPortableVolumes(
  { intent, inUse, sources }: Moved,
  running: StaticPod,
  plain: StaticPod,
  report: Report,
): Intent {
  const mountsOf = (paths: readonly string[]): ReadonlySet<string | undefined> =>
    new Set(paths.map((path) => onHost(intent, path)?.mount.name));
  const variables = pathsIn(JSON.stringify(containerOf(intent)["env"] ?? {}));
  const stillNeeded = mountsOf(
    [...inUse, ...variables].filter((path) => !path.startsWith(`${controlPlaneFilesPath}/`)),
  );
  const namedByFlags = mountsOf([...running.flags.values()].flat().flatMap(pathsIn));
  const logVolumes = mountsOf(
    ["audit-log-path", "log-file"].flatMap((name) => flagOf(intent, name) ?? []),
  );
  const providedFiles = ({ name, hostPath }: HostMount): boolean =>
    namedByFlags.has(name) ||
    sources.some((path) => !posix.relative(hostPath, path).startsWith(".."));

  return hostMountsOf(intent)
    .filter(({ name }) => !(name in treeAt(plain.pod, "spec.volumes")))
    .reduce((result, mount) => {
      const { name, hostPath, mountPath, pathType } = mount;
      // kubeadm-ha mounts the directory of the stack's files itself.
      const isReplaced =
        posix.resolve(mountPath) === controlPlaneFilesPath ||
        (providedFiles(mount) && !stillNeeded.has(name));
      if (isReplaced) {
        const rest = withPodChanges(result, { volumeMounts: { [mountPath]: null } });
        return isMounted(rest, name) ? rest : withPodChanges(rest, {}, { [name]: null });
      }
      if (!logVolumes.has(name) && name !== "flexvolume-dir") {
        report(
          "note",
          `${intent.component} keeps its volume ${hostPath}, whose contents you still manage: provide them on each new control plane before that joins`,
        );
      }
      // An empty file would hide that the right one is missing.
      const type =
        pathType === "File" && !logVolumes.has(name) ? undefined : creatingTypes[pathType];
      if (type === undefined) return result;
      const reasons = [...result.reasons, `its volume ${name} becomes ${type}`];
      return { ...withPodChanges(result, {}, { [name]: { hostPath: { type } } }), reasons };
    }, intent);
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

/** Adds the volume of the stack's files to the intended pod. kubeadm-ha mounts that volume wherever a flag names such a file. */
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
