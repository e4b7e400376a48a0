// Recognizes `failover: fast` in a cluster that kubeadm-ha has set up. Without the setting, a takeover would keep the short timers but not
// what makes them safe, so healthy nodes could lose their pods.
import { clientEnvironmentOf } from "../../../config/facts/failover";
import type { Description } from "./description";
import type { FoundCluster } from "./foundCluster";

/** Unlike the files in /var/lib/kubeadm-ha, this one outlasts `kubeadm-ha release`. */
const kubeletEnvironmentFile = "/etc/default/kubelet";

/** Returns the variables that `failover: fast` has written into this text of a kubelet's environment file. */
export function failoverVariablesIn(text = ""): string[] {
  if (!text.startsWith("# Written by kubeadm-ha.")) return [];
  const names = clientEnvironmentOf({ failover: "fast" }).map(({ name }) => name);
  return names.filter((name) => text.includes(`\n${name}=`));
}

/** Keeps `failover: fast` if the first control plane node has it. */
export async function describeFailover({ controlPlanes }: FoundCluster): Promise<Description> {
  const files = await controlPlanes[0]?.readFiles([kubeletEnvironmentFile]);
  const isFast = failoverVariablesIn(files?.get(kubeletEnvironmentFile)).length > 0;
  return { settings: isFast ? { failover: "fast" } : {}, findings: [] };
}
