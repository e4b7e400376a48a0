import { ensureSystemPackages } from "../../../../lab/build/systemPackages";
import { containerName } from "../../../../lab/hosts/containers";
import { podman } from "../../../../lab/hosts/podman";
import { lines } from "../../../../lab/output";
import { run } from "../../../../lab/process";
import type { Suite } from "../suite/suite";
import { inNetworkOf } from "./hostSnapshot";

/** Searches for a host of any role. Each prints a line for each finding. */
const searches = [
  "ps -eo comm= | grep -E '^(kube|etcd|containerd|coredns|flanneld|haproxy|keepalived)' || true",
  // A step is run by `timeout`.
  "ps -eo args= | grep '[t]imeout -k 30 ' || true",
  "find /etc/kubernetes /var/lib/kubelet /var/lib/etcd /var/lib/cni /etc/cni/net.d /run/flannel /var/lib/kubeadm-ha /usr/local/lib/kubeadm-ha /home/admin/.kube /opt/cni /etc/containerd /etc/etcd /opt/etcd /etc/haproxy /etc/keepalived -mindepth 1 2>/dev/null || true",
  "ip -brief link | grep -E 'cni0|flannel|veth' || true",
  "grep -E ' /(var/lib/kubelet|run/containerd|run/netns)/' /proc/mounts || true",
  "dpkg-query -W -f '${Package}\\n' kubelet kubeadm kubectl kubernetes-cni containerd runc haproxy keepalived 2>/dev/null || true",
  "ls -d /etc/apt/keyrings/kubeadm-ha* /etc/sysctl.d/99-zz-kubeadm-ha.conf /etc/modules-load.d/kubeadm-ha.conf /etc/haproxy /etc/systemd/system/etcd.service /usr/local/bin/etcd* 2>/dev/null || true",
  // The image that imitates Ubuntu masks this target itself.
  "grep -qx ID=ubuntu /etc/os-release || ls -d /etc/systemd/system/swap.target 2>/dev/null || true",
  "find /etc -name 'kubeadm-ha-firewall*' -o -name 'kubeadm-ha-guard-*.service'",
  "getent passwd etcd || true",
  "ls -d /home/admin/.kubeadm-ha-* 2>/dev/null || true",
];

/**
 * What the product has left on a host, a line for each finding; empty for a clean host.
 *
 * @param virtualIp the stack's, which is searched for, too.
 */
export function leftovers(suite: Suite, host: string, virtualIp?: string): Promise<string> {
  const address =
    virtualIp === undefined
      ? []
      : [`ip -4 -oneline address show | grep -F ' ${virtualIp}/' || true`];
  return suite.outputOf(host, [...searches, ...address].join("; "));
}

/** What pod networks have on a host, a line for each finding: in its files, mounts and processes, and in its network. */
export async function podNetworkTraces(suite: Suite, host: string): Promise<string> {
  const names = "cilium|cali(co|[-:0-9a-f])|flannel";
  const onHost = [
    "ps -eo comm=",
    "cut -d ' ' -f 2 /proc/mounts",
    "find /etc /opt /run /var/lib /var/log /sys/fs/bpf -maxdepth 3 ! -path '/run/systemd/*' 2>/dev/null",
  ];
  const inNetwork = [
    "ip -brief link",
    "ip route show table all",
    "ip -6 route show table all",
    "ip rule",
    "tc filter show dev eth0 ingress",
    "tc filter show dev eth0 egress",
    "nft list tables",
    "iptables-nft-save",
    "iptables-legacy-save",
    "ip6tables-nft-save",
    "ip6tables-legacy-save",
  ];
  const unnamed =
    "^(lxc|cni0)| cil_|(table|lookup) 200[45]|^[1-9].*lookup local|via .* proto kernel|^blackhole";
  const search = (commands: readonly string[], pattern: string): string =>
    `{ ${commands.join("; ")}; } | grep -iE '${pattern}' || true`;
  await ensureSystemPackages(lines(), ["iptables", "nftables"]);
  const found = await Promise.all([
    suite.outputOf(host, search(onHost, names)),
    inNetworkOf(suite, host, search(inNetwork, `${names}|${unnamed}`)),
  ]);
  return found.join("\n").trim();
}

/** Expects hosts without {@link leftovers} and without firewall rules of the cluster. */
export async function expectClean(
  suite: Suite,
  hosts: readonly string[],
  virtualIp?: string,
): Promise<void> {
  const found = await Promise.all(
    hosts.map(async (host) => {
      const rules = await filterRules(suite, host);
      return [host, await leftovers(suite, host, virtualIp), rules] as const;
    }),
  );
  expect(found).toEqual(hosts.map((host) => [host, "", 0]));
}

/**
 * How many firewall rules of the cluster a host has. They are read from this machine, because the host may not have the programs for
 * it any more.
 */
export async function filterRules(suite: Suite, host: string): Promise<number> {
  const container = containerName(suite.lab.stack, host);
  const process = await podman(["inspect", "--format", "{{.State.Pid}}", container]);
  const rules = await Promise.all(
    ["iptables-save", "ip6tables-save"].map((save) =>
      run("nsenter", ["--target", process.trim(), "--net", save]),
    ),
  );
  return rules.flatMap(({ stdout }) => stdout.match(/KUBE|FLANNEL|CNI-/g) ?? []).length;
}
