// Works out which hosts download something in a run. `kubeadm-ha plan --live` then lets those hosts try their downloads beforehand, for
// example to find what a mirror lacks. A host's "preparation" is its step `prepare`, which downloads packages, images and archives.
import { isKubernetesNode, type HostEntry } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { prepareParameters } from "../render/hosts/preparation";
import { pendingIntermediate } from "../state/intermediateEtcd";
import type { Applied } from "../state/state";
import type { PrepareStep } from "../steps/steps";
import type { Situation } from "./situation";
import type { Unfinished } from "./unfinished";

/** The names of the hosts that download something in a run. */
export interface Downloaders {
  /** The hosts whose preparation downloads something: new machines, and hosts that need other software or get another source for it. */
  readonly prepared: readonly string[];
  /** The nodes on which new pods may start, whose images they may have to pull. */
  readonly withNewPods: readonly string[];
  /** Some upgrades of etcd must pass through a late patch release of the old minor version. This is that release, if the run needs one. */
  readonly intermediate?: string | undefined;
}

/** The parameters of a preparation that decide what it downloads, and from where. */
const downloadParameters = [
  "APT_SOURCE",
  "APT_KEY",
  "PACKAGES",
  "CONTAINERD_PACKAGE",
  "KUBERNETES_VERSION",
  "CLUSTER_VERSION",
  "REGISTRY_MIRROR",
  "IMAGES",
  "KUBEADM_CONFIG",
  "SANDBOX_IMAGE",
  "ETCD_VERSION",
  "ETCD_SOURCE",
  "NODE_PACKAGES",
] as const;

/**
 * Finds the hosts that download something, by comparing each host's last preparation with the next. The check is only made for a stack with
 * a mirror, and for a run that rolls Kubernetes back, which downloads the previous version again.
 *
 * @param startsPods whether the run changes an add-on or the pod network, or drains a node.
 * @returns `undefined` if no check is made, or if the run downloads nothing.
 */
export function downloadersOf(
  { state, wanted, stayingHosts, addedHosts, replacedHosts, rollback }: Situation,
  { repeated }: Unfinished,
  startsPods: boolean,
): Downloaders | undefined {
  if (!hasMirror(wanted.spec) && rollback === undefined) return undefined;
  const downloadsAgain = (entry: HostEntry): boolean => {
    const { name } = entry.host;
    // Only `downloadParameters` are compared, so `clusterId` can be empty.
    const before = state.applied(`${name}-prepare`) ?? {};
    const after: Applied<PrepareStep> = prepareParameters({
      ...entry,
      config: wanted,
      clusterId: "",
    }).inputs;
    // The step `registries` gives containerd its files with the registries' mirrors and logins.
    const previousFiles = state.applied(`${name}-registries`)?.FILES ?? "";
    // These files contain secrets, which a preview may not know. They then count as unchanged.
    const nextFiles = wanted.registryFiles ?? previousFiles;
    const changesRegistries = isKubernetesNode(entry.role) && previousFiles !== nextFiles;
    const changesDownloads = downloadParameters.some((key) => before[key] !== after[key]);
    return repeated.has(name) || changesDownloads || changesRegistries;
  };
  const newMachines = [...addedHosts, ...replacedHosts];
  const prepared = [...stayingHosts.filter(downloadsAgain), ...newMachines].map(
    ({ host }) => host.name,
  );
  const withNewPods = [...(startsPods ? stayingHosts : []), ...newMachines]
    .filter(({ role }) => isKubernetesNode(role))
    .map(({ host }) => host.name);
  if (prepared.length + withNewPods.length === 0) return undefined;
  return { prepared, withNewPods, intermediate: pendingIntermediate(state, wanted.spec) };
}

/** Whether the stack file names a source of its own for packages, images or files. */
function hasMirror({ mirror: { apt, images, files }, registries }: Spec): boolean {
  return (
    (apt ?? images ?? files) !== undefined ||
    registries.some((registry) => registry.mirrors?.length)
  );
}
