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
  /** A text that only this network's manifests contain. {@link otherNetworks} tells by it which network a manifest installs. */
  readonly mark: string;
  /** The network's DaemonSet, and the label selector of its pods. kubeadm-ha gives those pods the annotation `kubeadm-ha/configuration`. */
  readonly daemonSet: {
    readonly namespace: string;
    readonly name: string;
    readonly selector: string;
  };
  /**
   * Whether a DaemonSet without the annotation `kubeadm-ha/configuration` counts as the user's, which steps leave alone. That holds for
   * Cilium, because the user may manage it with Helm, or run it on top of another network.
   */
  readonly leftToUser: boolean;
  /** The instructions for removing the network by hand, as one line of an error message. */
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
    // Cilium's operator is deleted first. Otherwise it would taint each node on which the agent, the DaemonSet's pod, has ended.
    removal:
      "`kubectl -n kube-system delete --cascade=foreground deployment/cilium-operator`, `kubectl -n kube-system delete daemonset/cilium namespace/cilium-secrets`, delete /etc/cni/net.d/05-cilium.conflist on every node, reboot the nodes one after the other",
  },
];

/**
 * Lists the pod networks that `manifest` does not install, one per line. The step `check-members` refuses a cluster that runs one of them.
 *
 * @param manifest the manifest of the stack file's pod network; empty if the stack file has none.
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
