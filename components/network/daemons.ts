import { podNetworkLines } from "../text/records";
import { ciliumDaemonSet } from "./cilium";
import { flannelDaemonSet } from "./flannel";

/**
 * What a pod network that kubeadm-ha renders has in a cluster. It is looked for whatever the stack file says, because the cluster may
 * have had another network before.
 */
export interface NetworkDaemon {
  /** Its value of `network.cni.plugin`. */
  readonly name: string;
  /** A text that only this network's manifests contain. */
  readonly mark: string;
  /** Its DaemonSet, and the label selector of that one's pods. kubeadm-ha gives these the annotation `kubeadm-ha/configuration`. */
  readonly daemonSet: {
    readonly namespace: string;
    readonly name: string;
    readonly selector: string;
  };
  /**
   * Whether a DaemonSet without that annotation is neither patched, waited for nor refused. The user may manage it with Helm, or run it
   * on top of another network.
   */
  readonly leftToUser: boolean;
  /** How a user removes it from a cluster, in one line. */
  readonly removal: string;
}

/** One for each network that kubeadm-ha renders. */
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

/** The pod networks that must not run beside the one of this manifest, which is empty if the stack file has none. */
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
