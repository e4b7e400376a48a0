// Pieces of advice that several findings of `kubeadm-ha adopt` print after "fix:". They say NODE in place of a host's name, so that equal
// findings of several hosts can be merged.
import { shellQuote } from "../../../components/text/assignments";

/**
 * The advice to run `kubeadm-ha convert` first, which changes a cluster so that it can be adopted.
 *
 * @param section the heading in the manual that explains the case.
 * @param options further options for that command, such as `withEndpoint`.
 */
export function converting(section: string, ...options: readonly string[]): string {
  const command = ["kubeadm-ha convert USER@CONTROL-PLANE", ...options].join(" ");
  return `read ${JSON.stringify(section)} in kubeadm-ha/docs/start/adopting.md, and run \`${command}\``;
}

/** The option of `kubeadm-ha convert` that points the cluster to a load balancer. */
export const withEndpoint = "--endpoint LOAD-BALANCER:PORT";

/** The advice for a cluster that cannot be adopted in place. */
export const moveWorkloads =
  "create a new cluster on other machines with `kubeadm-ha init USER@ADDRESS...`, and move the workloads there";

const drain = "`kubectl drain NODE --ignore-daemonsets --delete-emptydir-data`";

/** How to take a running node out of the cluster. On a control plane node, the reset also removes the etcd member. */
export const howToRemoveNode = `run ${drain}, then \`kubeadm reset\` on the node, and \`kubectl delete node NODE\``;

/** How to join a machine as a control plane node. */
export const howToJoinControlPlane =
  "run `kubeadm init phase upload-certs --upload-certs` and `kubeadm token create --print-join-command` on a control plane, and then that join command on the machine, with `--control-plane --certificate-key KEY`";

/** How to change something that must not change under running pods. @param change what to do on the node. */
export function whileDrained(change: string): string {
  return `on one node at a time: run ${drain}; on the node, ${change}, and \`reboot\`; then \`kubectl uncordon NODE\``;
}

/** The command that installs Kubernetes' packages. apt must have the source of that minor version. */
export function installCommand(version: string, ...names: readonly string[]): string {
  const packages = names.map((name) => `'${name}=${version}-*'`).join(" ");
  return `apt-get install --allow-change-held-packages --allow-downgrades ${packages}`;
}

/** How to give a kubelet an argument, in place of the value that its files may have. */
export function setKubeletArgument(name: string, value: string): string {
  const files = "/var/lib/kubelet/kubeadm-flags.env /etc/default/kubelet";
  // The value may come from the node, so the characters that are special in sed's replacement text are escaped.
  const replacement = value.replaceAll(/[\\/&\n]/g, "\\$&");
  // sed deletes the argument wherever it stands, and then inserts it at the start of KUBELET_KUBEADM_ARGS.
  const edit = `s/--${name}=[^ "]* ?//g; s/^KUBELET_KUBEADM_ARGS="/&--${name}=${replacement} /`;
  return `on the node, run \`sed -i -E ${shellQuote(edit)} ${files}; systemctl restart kubelet\``;
}

/** The command that edits kubeadm's ClusterConfiguration in the cluster. */
export const editKubeadmConfig = "`kubectl -n kube-system edit configmap kubeadm-config`";
