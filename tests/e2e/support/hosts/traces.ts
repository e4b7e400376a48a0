import type { Suite } from "../suite/suite";

/** Those of the given hosts that have files of the product. */
export async function touchedHosts(suite: Suite, hosts: readonly string[]): Promise<string[]> {
  const traces = "ls -d /var/lib/kubeadm-ha /usr/local/lib/kubeadm-ha 2>/dev/null || true";
  const found = await Promise.all(hosts.map((name) => suite.outputOf(name, traces)));
  return hosts.filter((_, i) => found[i] !== "");
}

/** Where a preparation that has succeeded keeps its uploaded program. Until then it is in the login user's home. */
export const keptUpload = "/usr/local/lib/kubeadm-ha/prepare.sh";

/** The programs that were uploaded to a host, a line for each. */
export function uploadsOn(suite: Suite, host: string): Promise<string> {
  return suite.outputOf(host, `ls -d /home/admin/.kubeadm-ha-* ${keptUpload} 2>/dev/null || true`);
}
