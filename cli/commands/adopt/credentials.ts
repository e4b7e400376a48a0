import { certificatesIn } from "../../../config/sources/pem";
import type { Describer, Finding } from "./description";
import { note, obstacle, unchecked } from "./findings";
import type { FoundCluster, FoundHost } from "./foundCluster";
import { kubeletConf } from "./wayToApi";

const admins = "kubeadm:cluster-admins";
const rotated = "/var/lib/kubelet/pki/kubelet-client-current.pem";
const soonDays = 30;

/** Checks that the API will let in the stack's administrator, and each kubelet after its restart. No setting comes from it. */
export const describeCredentials: Describer = async (cluster) => {
  const nodes = [...cluster.controlPlanes, ...cluster.workers];
  const findings = await Promise.all([ofAdministrator(cluster), ...nodes.map(ofKubelet)]);
  return { settings: {}, findings: findings.flat() };
};

async function ofAdministrator(cluster: FoundCluster): Promise<Finding[]> {
  const path = `/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/${admins}`;
  try {
    if ((await cluster.get(path)) !== undefined) return [];
  } catch (error) {
    return [unchecked(`whether the ClusterRoleBinding ${admins} exists`, error)];
  }
  return [
    obstacle(
      `the ClusterRoleBinding ${admins} is missing, which gives kubeadm-ha's steps their rights`,
      `kubectl create clusterrolebinding ${admins} --clusterrole=cluster-admin --group=${admins}`,
    ),
  ];
}

/** Before 1.17, `kubeadm init` left a certificate in the file. A running kubelet uses its rotated one, but does not start if that in the file has expired. */
async function ofKubelet(host: FoundHost): Promise<Finding[]> {
  const text = (await host.readFiles([kubeletConf])).get(kubeletConf) ?? "";
  const [, data] = /^[ \t]*client-certificate-data: *["']?([\w+/=]+)/m.exec(text) ?? [];
  if (data === undefined) return [];
  const parsed = certificatesIn(Buffer.from(data, "base64").toString());
  const [certificate] = "value" in parsed ? parsed.value : [];
  const hosts = [host.name];
  const fix = `let the kubelet use the certificate that it renews: \`ls ${rotated} && sed -i -E 's#(client-(certificate|key))-data:.*#\\1: ${rotated}#' ${kubeletConf} && systemctl restart kubelet\``;
  const has = `${kubeletConf} has a certificate that nothing renews`;
  if (certificate === undefined) {
    return [note(`${has}; its end could not be read`, fix, hosts)];
  }
  const end = new Date(certificate.validTo);
  const isSoon = end.getTime() - Date.now() < soonDays * 24 * 3600 * 1000;
  const what = `${has}, and the kubelet does not start after its end, ${end.toISOString().slice(0, 10)}`;
  return [{ kind: isSoon ? "obstacle" : "note", hosts, what, fix }];
}
