import type { Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";
import { sandboxImage } from "./sandboxImage";

/** Switches the hardened profile on. */
export const hardened: Edit = ({ config }) => {
  config["kubeadm-ha:profile"] = "hardened";
};

/** The API servers' audit log. */
export const auditLog = "/var/log/kubeadm-ha/audit/audit.log";

/** Creates a privileged pod, with the one image that every node has. @throws if it is refused. */
export async function runPrivileged(suite: Suite, namespace: string, name: string): Promise<void> {
  const image = await sandboxImage(suite);
  await suite.kubectl(`-n ${namespace} run ${name} --image=${image} --privileged`);
}

/** The status with which a control plane's API server answers a request without a credential. */
export async function anonymousStatus(suite: Suite, host: string, path: string): Promise<number> {
  const curl = "curl -ks -m 10 -o /dev/null -w '%{http_code}'";
  return Number(await suite.outputOf(host, `${curl} 'https://127.0.0.1:6443${path}'`));
}

/** A Secret as the etcd member on a host has stored it, with dots for the bytes that are no text. */
export function storedSecret(
  suite: Suite,
  host: string,
  namespace: string,
  name: string,
): Promise<string> {
  const pki = "/var/lib/kubeadm-ha/pki/etcd";
  const access = `--cacert=${pki}/ca.crt --cert=${pki}/client.crt --key=${pki}/client.key`;
  const get = `get --print-value-only /registry/secrets/${namespace}/${name}`;
  return suite.outputOf(
    host,
    `/usr/local/lib/kubeadm-ha/etcdctl --endpoints=https://127.0.0.1:2379 ${access} ${get} | tr -c '[:print:]' .`,
  );
}
