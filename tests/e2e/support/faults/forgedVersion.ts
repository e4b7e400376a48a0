// A worker stores a command as its kubelet's version, which the API accepts.
import { scriptsPath } from "../../../../components/programs/bundle";
import type { Suite } from "../suite/suite";

const marker = "/run/marker";
const forged = `v1.BASH_VERSINFO[$(>${marker})0]+33.0`;

interface Options {
  /** Default: w1. */
  readonly worker?: string;
  /** Default: cp1. */
  readonly controlPlane?: string;
  /** Runs while the Node has that version. The kubelet is frozen meanwhile, so its Node is only Ready for half a minute. */
  readonly meanwhile?: () => Promise<void>;
}

/** Checks that the check before an upgrade refuses that version with the Node's name, and does not run it. The Node gets its version back. */
export async function expectForgedVersionRefused(
  suite: Suite,
  { worker = "w1", controlPlane = "cp1", meanwhile }: Options = {},
): Promise<void> {
  const versionOf = (node: string): Promise<string> =>
    suite.kubectl(`get node ${node} -o 'jsonpath={.status.nodeInfo.kubeletVersion}'`, {
      on: controlPlane,
    });
  const signalKubelet = (signal: string): Promise<string> =>
    suite.outputOf(worker, `systemctl kill --signal=${signal} kubelet`);
  const original = await versionOf(worker);
  const nextMinor = Number((await versionOf(controlPlane)).split(".")[1]) + 1;

  // A kubelet that runs would report its own version again within seconds.
  await signalKubelet("STOP");
  try {
    await storeVersion(suite, worker, forged);
    expect(await versionOf(worker)).toBe(forged);
    const { code, stderr } = await suite.onHost(
      controlPlane,
      upgradeCheck(controlPlane, `1.${nextMinor}.0`),
    );
    expect(await suite.outputOf(controlPlane, `rm -fv ${marker}`)).toBe("");
    expect(stderr).toContain(`as their kubelet's version is no version: ${worker}\n  fix: `);
    expect(code).toBe(1);
    await meanwhile?.();
  } finally {
    await storeVersion(suite, worker, original).finally(() => signalKubelet("CONT"));
  }
}

/** Uses only the kubelet's own credential. kubectl would first read the subresource, which a kubelet may not. */
async function storeVersion(suite: Suite, worker: string, kubeletVersion: string): Promise<void> {
  await suite.outputOf(
    worker,
    `server=$(sed -n 's/^ *server: //p' /etc/kubernetes/kubelet.conf)
    curl -gsSf -m 20 --noproxy '*' -o /dev/null --cacert /etc/kubernetes/pki/ca.crt --cert /var/lib/kubelet/pki/kubelet-client-current.pem \\
      -X PATCH -H 'Content-Type: application/merge-patch+json' --data-binary @- "$server/api/v1/nodes/${worker}/status"`,
    JSON.stringify({ status: { nodeInfo: { kubeletVersion } } }),
  );
}

/**
 * Calls that check in the scripts that the host has. A whole run would first install the new kubeadm. Without a stacked etcd, the check
 * changes nothing even if it passes.
 */
function upgradeCheck(host: string, version: string): string {
  return `STEP=check-members HOST_NAME=${host} KUBERNETES_VERSION=${version} ETCD_TOPOLOGY=external IGNORED_CHECKS=''
    source ${scriptsPath}/load.sh ${scriptsPath}
    MEMBERS=$(cluster_record members)
    check_upgrade`;
}
