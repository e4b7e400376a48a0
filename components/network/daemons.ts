import { podNetworkLines } from "../text/records";
import { ciliumDaemonSet } from "./cilium";
import { flannelDaemonSet } from "./flannel";

/**
 * How steps recognize flannel or Cilium in a cluster. They look for both whatever the stack file says, because the cluster may have had
 * another pod network before.
 */
export interface NetworkDaemon {
  /** The network's value of `network.cni.plugin`. */
  readonly name: string;
  /** A text that only this network's manifests contain. */
  readonly mark: string;
  /** The network's DaemonSet, and the label selector of its pods. kubeadm-ha gives those pods the annotation `kubeadm-ha/configuration`. */
  readonly daemonSet: {
    readonly namespace: string;
    readonly name: string;
    readonly selector: string;
  };
  /**
   * Whether steps ignore this network's DaemonSet if it lacks that annotation, and so is not ours. The user may manage it with Helm, or
   * run it on top of another network.
   */
  readonly leftToUser: boolean;
  /** How a user removes the network from a cluster, in one line. */
  readonly removal: string;
}

/** The pod networks that kubeadm-ha can install itself. */
export const networkDaemons: readonly NetworkDaemon[] = [
  {
    name: "flannel",
    mark: "kube-flannel",
    daemonSet: { ...flannelDaemonSet, selector: "app=flannel" },
    leftToUser: false,
    removal:
      "`kubectl delete namespace kube-flannel`, delete /etc/cni/net.d/10-flannel.conflist on every node, reboot the nodes one after the other",
  },
  {
    name: "cilium",
    mark: "cilium-agent",
    daemonSet: { ...ciliumDaemonSet, selector: "k8s-app=cilium" },
    leftToUser: true,
    // The operator goes first, because it taints a node whose agent has ended.
    removal:
      "`kubectl -n kube-system delete --cascade=foreground deployment/cilium-operator`, `kubectl -n kube-system delete daemonset/cilium namespace/cilium-secrets`, delete /etc/cni/net.d/05-cilium.conflist on every node, reboot the nodes one after the other",
  },
];

/**
 * Lists the pod networks that must not run beside the network in `manifest`, one per line, for the step `check-members`. The manifest is
 * empty if the stack file has no network.
 */
export function otherNetworks(manifest: string): string {
  return podNetworkLines(
    networkDaemons
      .filter(({ mark }) => !manifest.includes(mark))
      .map(({ name, daemonSet, removal }) => ({
        name,
        namespace: daemonSet.namespace,
        daemon: daemonSet.name,
        removal,
      })),
  );
}
