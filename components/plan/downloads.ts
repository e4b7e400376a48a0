// Works out which hosts download something in a run, so that `kubeadm-ha plan --live` can ask them beforehand whether they can.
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
  /** The hosts that get other packages, images or archives, or get them from another source. */
  readonly prepared: readonly string[];
  /** The nodes on which new pods may start, whose images they may have to pull. */
  readonly withNewPods: readonly string[];
  /** The patch release that etcd must run before the wanted version. */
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
 * Compares each host's last preparation with the next.
 *
 * @param startsPods whether the run changes an add-on or the pod network, or drains a node.
 * @returns `undefined` if nothing is to be asked: the run downloads nothing, or it has neither a mirror nor a rollback.
 */
export function downloadersOf(
  { state, wanted, stayingHosts, addedHosts, replacedHosts, rollback }: Situation,
  { repeated }: Unfinished,
  startsPods: boolean,
): Downloaders | undefined {
  // `hasMirror` is true if the stack file has its own source for packages, images or files.
  if (!hasMirror(wanted.spec) && rollback === undefined) return undefined;
  const downloadsAgain = (entry: HostEntry): boolean => {
    const { name } = entry.host;
    // `state.applied` returns the parameters of a step's last success. The cluster's id is not compared, so it can be empty.
    const before = state.applied(`${name}-prepare`) ?? {};
    const after: Applied<PrepareStep> = prepareParameters({
      ...entry,
      config: wanted,
      clusterId: "",
    }).inputs;
    const previousFiles = state.applied(`${name}-registries`)?.FILES ?? "";
    // If a preview does not know the files for registries, they count as unchanged.
    const nextFiles = wanted.registryFiles ?? previousFiles;
    const changesRegistries = isKubernetesNode(entry.role) && previousFiles !== nextFiles;
    const changesDownloads = downloadParameters.some((key) => before[key] !== after[key]);
    // `repeated` has the hosts that repeat their steps after an unfinished run.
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

function hasMirror({ mirror: { apt, images, files }, registries }: Spec): boolean {
  return (
    (apt ?? images ?? files) !== undefined ||
    registries.some((registry) => registry.mirrors?.length)
  );
}
