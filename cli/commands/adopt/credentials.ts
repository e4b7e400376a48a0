// Two checks of `kubeadm-ha adopt`: the API must accept the stack's administrator, and each kubelet must still have a valid certificate
// when the takeover restarts it.
import { certificatesIn } from "../../../config/sources/pem";
import type { Describer, Finding } from "./description";
import { note, obstacle, unchecked } from "./findings";
import type { FoundCluster, FoundHost } from "./foundCluster";
import { kubeletConf } from "./wayToApi";

const adminsGroup = "kubeadm:cluster-admins";
const rotatedCertificate = "/var/lib/kubelet/pki/kubelet-client-current.pem";
/** A certificate that expires within this many days is an obstacle. One that expires later only gets a note. */
const soonDays = 30;

/** Runs both checks. */
export const describeCredentials: Describer = async (cluster) => {
  const nodes = [...cluster.controlPlanes, ...cluster.workers];
  const findings = await Promise.all([
    administratorFindings(cluster),
    ...nodes.map(kubeletFindings),
  ]);
  return { settings: {}, findings: findings.flat() };
};

/** Checks that the administrators' group is bound to a role. kubeadm gives the ClusterRoleBinding the same name as the group. */
async function administratorFindings(cluster: FoundCluster): Promise<Finding[]> {
  const path = `/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/${adminsGroup}`;
  try {
    if ((await cluster.get(path)) !== undefined) return [];
  } catch (error) {
    return [unchecked(`whether the ClusterRoleBinding ${adminsGroup} exists`, error)];
  }
  return [
    obstacle(
      `the ClusterRoleBinding ${adminsGroup} is missing, which gives kubeadm-ha's steps their rights`,
      `kubectl create clusterrolebinding ${adminsGroup} --clusterrole=cluster-admin --group=${adminsGroup}`,
    ),
  ];
}

/**
 * Reports a client certificate that is embedded in kubelet.conf, as `kubeadm init` wrote it before Kubernetes 1.17. Nothing renews that
 * certificate. A running kubelet uses its rotated certificate instead, but cannot start again once the embedded one has expired.
 */
async function kubeletFindings(host: FoundHost): Promise<Finding[]> {
  const text = (await host.readFiles([kubeletConf])).get(kubeletConf) ?? "";
  const [, base64Certificate] =
    /^[ \t]*client-certificate-data: *["']?([\w+/=]+)/m.exec(text) ?? [];
  // Without an embedded certificate, kubelet.conf names a file, and there is nothing to check.
  if (base64Certificate === undefined) return [];
  const parsed = certificatesIn(Buffer.from(base64Certificate, "base64").toString());
  const [certificate] = "value" in parsed ? parsed.value : [];
  const hosts = [host.name];
  const fix = `let the kubelet use the certificate that it renews: \`ls ${rotatedCertificate} && sed -i -E 's#(client-(certificate|key))-data:.*#\\1: ${rotatedCertificate}#' ${kubeletConf} && systemctl restart kubelet\``;
  const unrenewed = `${kubeletConf} has a certificate that nothing renews`;
  if (certificate === undefined) {
    return [note(`${unrenewed}; its end could not be read`, fix, hosts)];
  }
  const expiry = new Date(certificate.validTo);
  const isSoon = expiry.getTime() - Date.now() < soonDays * 24 * 3600 * 1000;
  const problem = `${unrenewed}, and the kubelet does not start after its end, ${expiry.toISOString().slice(0, 10)}`;
  return [{ kind: isSoon ? "obstacle" : "note", hosts, problem, fix }];
}
