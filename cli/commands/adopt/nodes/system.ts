// The findings of `kubeadm-ha adopt` about a node's operating system: what the first `pulumi up` changes there, such as swap, sysctls and
// proxies, and what a new machine would lack.
import type { Finding } from "../description";
import { loss, findingIfAny, note, obstacle } from "../findings";
import { filesOfNeeds, linesOf, type Inventory } from "./inventory";

/** What the step `prepare` changes on every node (components/scripts/steps/host/prepare-node.sh). */
export const preparationRemarks: readonly Finding[] = [
  note(
    "each node gets kubeadm-ha's scripts, timers and systemd drop-ins, and packages that they need, such as jq; kubeadm, kubelet and kubectl are put on hold",
  ),
  note(
    "each node loads overlay and br_netfilter at boot, gets the sysctls that the kubelet and pod networks need, and higher limits of inotify; swap.target is masked, and systemd-networkd leaves the interfaces of pods alone",
  ),
  note(
    "automatic updates no longer replace or restart the cluster's services, such as containerd: `kubeadm-ha maintenance` does that, unless you set `serviceUpdates: system`; from its next start, systemd-networkd keeps other programs' addresses and routes",
  ),
  note(
    "on the control planes, only root can then read the CAs' certificates in /etc/kubernetes/pki",
  ),
];

/** Reports what the step `prepare` changes on this node only, and what a machine that replaces the node would lack. */
export function systemRemarks(inventory: Inventory): Finding[] {
  return [
    ...findingIfAny(inventory.facts("swap"), (list) =>
      loss(
        `the swap on ${list} is turned off for good`,
        "see first that the node's memory is enough without it: swapoff -a",
      ),
    ),
    ...findingIfAny(inventory.facts("timer"), (timer) =>
      obstacle(
        `kubespray's ${timer} is active: it removes the control plane's pods, even if it cannot renew their certificates`,
        `on the node, run \`systemctl disable --now ${timer}\`; kubeadm-ha renews the certificates after the takeover`,
      ),
    ),
    ...findingIfAny(inventory.facts("unit"), (list) =>
      note(`you still manage these files of systemd, and a new machine lacks them: ${list}`),
    ),
    ...findingIfAny(inventory.facts("logins"), (list) =>
      note(`you still manage the kubelet's logins in ${list}, and a new machine lacks them`),
    ),
    ...proxyRemarks(inventory.facts("proxy")),
    ...lostModulesAndSysctls(inventory),
  ];
}

/** Reports the kernel modules and sysctls that an earlier stack of kubeadm-ha has set. The new stack file does not have them. */
function lostModulesAndSysctls({ files }: Inventory): Finding[] {
  return Object.entries(filesOfNeeds).flatMap(([setting, path]) => {
    const values = linesOf(files.get(path) ?? "").filter((line) => !line.startsWith("#"));
    return findingIfAny(values, (list) =>
      loss(
        `these \`${setting}\` of the previous stack end at the next reboot: ${list}`,
        `before \`pulumi up\`, add them to \`nodes.${setting}\` or to the node's pool`,
      ),
    );
  });
}

/**
 * Reports how the takeover affects HTTP proxies. kubeadm-ha uses the proxy of /etc/environment, and also gives it to containerd.
 *
 * @param proxyUsers who has a proxy now: "host" (in /etc/environment), "containerd", both, or nobody.
 */
function proxyRemarks(proxyUsers: readonly string[]): Finding[] {
  if (proxyUsers.length === 0) return [];
  if (proxyUsers.length === 2) {
    return [
      note("containerd also gets the HTTP proxy of /etc/environment, in lowercase variables"),
    ];
  }
  return [
    proxyUsers.includes("host")
      ? loss(
          "containerd pulls without an HTTP proxy, and would get that of /etc/environment",
          "add the registries that it must reach directly to no_proxy there, or remove the proxy",
        )
      : note(
          "containerd keeps its HTTP proxy, but kubeadm-ha downloads packages and images only through that of /etc/environment",
          "add https_proxy and no_proxy to /etc/environment",
        ),
  ];
}
