// What `kubeadm-ha release` prints before and after it hands a cluster over to plain kubeadm.
import { hasFirewall } from "../../../components/render/hosts/firewall";
import { hasFastFailover } from "../../../config/facts/failover";
import { hasGuards } from "../../../config/facts/guards";
import { hasEntries } from "../../../config/facts/ownSettings";
import { requestsServingCertificates } from "../../../config/facts/servingCertificates";
import { endpointText, hostsOf, managedLoadBalancerOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";

/** The reminder after a release that has begun and not ended. */
export const unfinished =
  "The release is not finished, and the cluster keeps running. Run `kubeadm-ha release` again before any command of Pulumi.";

/** Formats a heading with a list. Callers write `condition && "text"` for an item, so an item that is `false` is left out. */
function list(heading: string, items: readonly (string | false)[]): string {
  return `${heading}\n${items.flatMap((item) => (item === false ? [] : [`  - ${item}\n`])).join("")}`;
}

/** What a release removes, what it keeps, and what the user has to do from then on. */
export function releasePlan(spec: NamedSpec): string {
  const isExternal = spec.etcd.topology === "external";
  const isHardened = spec.profile === "hardened";
  const hasStaticPods = (spec.staticPods ?? []).length > 0;
  const names = hostsOf(spec).map(({ name }) => name);
  return [
    `cluster: ${spec.name}, https://${endpointText(spec)}\nhosts: ${names.join(", ")}\n`,
    "This hands the cluster over to plain kubeadm. Nothing restarts, and it cannot be undone.\n",
    list("Removed:", [
      "kubeadm-ha's timers, scripts and logs, its copies of the keys, and the backups' credentials",
      "its roles, records and annotations in the cluster",
      spec.serviceUpdates === "maintenance" &&
        "the exemptions from automatic updates: the system may then restart the cluster's services on all hosts at once",
    ]),
    list("Kept:", [
      "all of /etc/kubernetes, whose directory files/ has the key of encrypted Secrets, if there is one",
      "the settings of containerd, the kubelet, registries, systemd-networkd and the kernel",
      "the packages and their holds; their sources move to /etc/apt/sources.list.d",
      "the pod network and the add-ons",
      hasStaticPods && "the pods of staticPods, and their files",
      managedLoadBalancerOf(spec) !== undefined &&
        "the load balancer, with its check and its CA's certificate",
      isExternal && "etcd's service, programs and certificates",
      hasGuards(spec) &&
        "the guards, which keep connections away from sick servers: kubeadm-ha-guard-*",
      spec.monitoring !== undefined &&
        "the hosts' exporter, and the firewall rules that protect metrics",
      hasFirewall(spec) && "the firewall, and its service kubeadm-ha-firewall",
      "the snapshots in /var/lib/kubeadm-ha/snapshots, and the backup repository",
      "two small files on each host that keep Pulumi away",
    ]),
    list("Your job from now on:", [
      spec.etcd.topology !== "existing" && "backups of etcd: no more are made",
      "renewing the control planes' certificates: kubeadm certs check-expiration",
      requestsServingCertificates(spec) &&
        "approving the kubelets' serving certificates, or `kubectl logs` fails one day: kubectl get csr",
      isExternal && "renewing the certificates of etcd and its clients; no host has their CA's key",
      managedLoadBalancerOf(spec) !== undefined && "the load balancer's list of control planes",
      hasGuards(spec) && "the guards' lists of servers, in /usr/local/lib/kubeadm-ha/guard-*",
      hasStaticPods &&
        "copying your static pods to new control planes, and their lists of control planes",
      hasFirewall(spec) &&
        "admitting each new host in /etc/kubeadm-ha-firewall.nft on all hosts, before it joins",
      spec.monitoring !== undefined && "alerts for certificates and backups, whose metrics end",
      hasUnrecordedSettings(spec) &&
        "the patches, and the nodes' own kubelet and cluster: `kubeadm upgrade` drops them, unless you give it --patches",
      // The setting `failover: fast` points two kubeconfigs at the load balancer, and adds a DaemonSet. kubeadm knows of neither change.
      hasFastFailover(spec) &&
        "before `kubeadm upgrade`: pointing kubelet.conf and controller-manager.conf at the node's own API server; afterwards: the image of the DaemonSet coredns-on-node",
      isHardened && "the mode 0600 of the files in /etc/cni/net.d",
    ]),
  ].join("\n");
}

/**
 * Whether the stack has patches, or a node whose entry overrides `kubelet` or `cluster` (kubeadm's ClusterConfiguration). Such settings are
 * not recorded in kubeadm's ConfigMaps, so `kubeadm upgrade` would drop them.
 */
function hasUnrecordedSettings({ kubernetes, controlPlanes, workers }: NamedSpec): boolean {
  return [
    kubernetes.patches,
    ...controlPlanes.flatMap(({ kubelet, cluster, patches }) => [kubelet, cluster, patches]),
    ...workers.map(({ kubelet }) => kubelet),
  ].some(hasEntries);
}

/** What to do with the stack of a released cluster. @param component the Pulumi component's name, with which its resources' names begin. */
export function stackAdvice(spec: NamedSpec, stack: string, component: string): string {
  return list(`The cluster is released. To give up the stack ${stack}:`, [
    spec.etcd.topology === "external" &&
      `FIRST save the key of etcd's CA, unless it is your own: ${component}-etcd-ca in \`pulumi stack export --show-secrets\`, with a number after that name if you have rotated the CA`,
    spec.backup.repository !== undefined && "save the password of the backup repository",
    spec.protect && "lift the protection: pulumi state unprotect --all",
    "run `pulumi destroy`, which leaves these hosts alone. But if your program also creates the machines, it would delete them: take only the cluster out of the program then, and run `pulumi up`",
  ]);
}
