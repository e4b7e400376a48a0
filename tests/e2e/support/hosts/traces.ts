import type { Suite } from "../suite/suite";

/** Those of the given hosts that have files of the product. */
export async function touchedHosts(suite: Suite, hosts: readonly string[]): Promise<string[]> {
  const traces = "ls -d /var/lib/kubeadm-ha /usr/local/lib/kubeadm-ha 2>/dev/null || true";
  const found = await Promise.all(hosts.map((name) => suite.outputOf(name, traces)));
  return hosts.filter((_, i) => found[i] !== "");
}

/** The programs that were uploaded to a host, a line for each. */
export function uploadsOn(suite: Suite, host: string): Promise<string> {
  return suite.outputOf(host, "find /home/admin/.kubeadm-ha -type f 2>/dev/null || true");
}
