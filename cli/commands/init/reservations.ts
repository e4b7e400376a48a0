// The reservations that `kubeadm-ha init` writes into a new stack file, so that busy pods do not take a machine down: memory for the
// system, and requests for the control plane's pods (docs/configure/failover.md#keep-pods-from-starving-a-node).
import type { Tree } from "../../../config/common/tree";
import { isKubernetesNode } from "../../../config/facts/topology";
import { leastReservedMib } from "../../../config/presets/withReservation";
import type { SurveyFacts } from "../../shared/setup/facts";
import type { Overrides } from "../../shared/setup/overrides";
import type { SurveyedHost } from "../../shared/setup/survey";

/** The size of a machine. */
export type Size = Pick<SurveyFacts, "memoryMib" | "cpus">;

/** The comments that `init` writes above these settings in the stack file. */
export const reservationComments = {
  "kubernetes.kubelet.systemReserved":
    "Pods leave this much memory to the system: docs/configure/failover.md.",
  "kubernetes.kubelet.shutdownGracePeriod": "A shutdown of the machine waits for its pods.",
  "kubernetes.patches": "The control plane's share of the nodes on which your pods run too.",
} as const;

/** What goes into the stack file. */
export interface Reservations {
  /** The settings for the section `kubernetes`. They fit the smallest node. */
  readonly shared: Tree;
  /** Returns the own settings of a node that needs a larger reservation than the smallest node; otherwise nothing. */
  ofNode(host: SurveyedHost): Tree;
}

/** Returns the reservations for these hosts. A setting that the user has given with `--set` or `--settings` is left out. */
export function reservationsFor(
  hosts: readonly SurveyedHost[],
  overrides: Overrides,
): Reservations {
  const hasChosen = (...keys: string[]): boolean =>
    keys.some((key) => overrides.has(`kubernetes.${key}`));
  const nodes = hosts.filter(({ role }) => isKubernetesNode(role));
  const reservesMemory = !hasChosen("kubelet.systemReserved", "kubeletArguments.system-reserved");
  const smallestReservation = systemReservation(smallestOf(nodes));
  const isDefault = smallestReservation.systemReserved.memory === `${leastReservedMib}Mi`;
  const delaysShutdown = !hasChosen(
    "kubelet.shutdownGracePeriod",
    "kubelet.shutdownGracePeriodByPodPriority",
  );
  const kubelet = {
    ...(reservesMemory && !isDefault && smallestReservation),
    ...(delaysShutdown && gracefulShutdown),
  };
  // Only a control plane node that also runs the user's pods is `schedulable`. On the others, no such pods compete with the control plane.
  const schedulableControlPlanes = nodes.filter(({ schedulable }) => schedulable === true);
  // etcd is stacked unless there are dedicated etcd hosts, or the user has named an existing etcd.
  const isEtcdStacked =
    !hosts.some(({ role }) => role === "etcd") && !overrides.has("etcd.endpoints");
  const patches = controlPlaneRequests(smallestOf(schedulableControlPlanes), isEtcdStacked);
  return {
    shared: {
      kubelet,
      ...(schedulableControlPlanes.length > 0 && !hasChosen("patches") && { patches }),
    },
    ofNode({ facts }) {
      const reservation = systemReservation(facts);
      const differs =
        reservation.systemReserved.memory !== smallestReservation.systemReserved.memory;
      return reservesMemory && differs ? { kubelet: reservation } : {};
    },
  };
}

function smallestOf(hosts: readonly SurveyedHost[]): Size {
  return {
    memoryMib: Math.min(...hosts.map(({ facts }) => facts.memoryMib)),
    cpus: Math.min(...hosts.map(({ facts }) => facts.cpus)),
  };
}

/** A shutdown waits for the pods: 20 seconds for ordinary pods, and then 10 seconds for critical pods, such as Traefik and etcd. */
export const gracefulShutdown = {
  shutdownGracePeriod: "30s",
  shutdownGracePeriodCriticalPods: "10s",
} as const;

/** The kubelet's setting that keeps memory for everything outside of pods: the kernel, the kubelet, containerd and its shims, and SSH. */
export function systemReservation(size: Size): { readonly systemReserved: { memory: string } } {
  // The system gets 256 MiB and 5 % of the memory, but at least the default and at most 2 GiB.
  return {
    systemReserved: { memory: clampedQuantity(256 + shareOf(size, 0.05), leastReservedMib, 2048) },
  };
}

/**
 * Returns the patches that give the API server and a stacked etcd resource requests. Both are pods, so `systemReserved` does not cover
 * them. kubeadm requests only 100 MiB for etcd and no memory for the API server. The scheduler would give the rest to other pods.
 */
export function controlPlaneRequests(size: Size, isEtcdStacked: boolean): Tree {
  const cpu = size.cpus < 4 ? "250m" : "500m";
  const patch = (name: string, memory: string): Tree => ({
    [name]: { spec: { containers: [{ name, resources: { requests: { cpu, memory } } }] } },
  });
  // The API server requests 10 % of the memory, and etcd 5 %. The two numbers after each share are its minimum and maximum in MiB.
  return {
    ...patch("kube-apiserver", clampedQuantity(shareOf(size, 0.1), 512, 2048)),
    ...(isEtcdStacked && patch("etcd", clampedQuantity(shareOf(size, 0.05), 128, 1024))),
  };
}

/** A share of the memory, in MiB. The memory is rounded up to whole GiB first, because equal machines report slightly different amounts. */
function shareOf({ memoryMib }: Size, share: number): number {
  return Math.ceil(memoryMib / 1024) * 1024 * share;
}

/** Rounds to a multiple of 64 MiB within the limits, and writes the result as a quantity, such as "448Mi". */
function clampedQuantity(wanted: number, least: number, most: number): string {
  return `${Math.min(most, Math.max(least, Math.round(wanted / 64) * 64))}Mi`;
}
