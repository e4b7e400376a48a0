// Builds the role bindings of the stack's kubeconfig and of the credential with which nodes join. Certificates cannot be revoked, so each
// has a numbered group, such as `kubeadm-ha:admins:2`. Moving the bindings to the next number takes all rights from the old certificate.
import { yamlDocuments } from "../../text/yaml";

/**
 * The group in the join credential's certificate. It is not kubeadm's bootstrap-token group, so bootstrap tokens still work when the join
 * credential is revoked (docs/develop/design.md#keys).
 *
 * @param credentials the setting `keys.credentials`: the number of the current certificates, from 1. The first group has no number.
 */
export function joinGroup(credentials: number): string {
  return credentials === 1 ? "kubeadm-ha:joiners" : `kubeadm-ha:joiners:${credentials}`;
}

/** The group in the certificate of the stack's kubeconfig. */
export function adminGroup(credentials: number): string {
  return `kubeadm-ha:admins:${credentials}`;
}

const rbac = "rbac.authorization.k8s.io";

/**
 * Builds the bindings that `kubeadm join` needs with a discovery file. kubeadm grants the same permissions to bootstrap tokens
 * (kubernetes/cmd/kubeadm/app/phases/bootstraptoken, and the kubelet and kubeconfig phases of `kubeadm init`).
 */
export function joinRbac(credentials = 1): string {
  return yamlDocuments(joinBindings(credentials));
}

/**
 * Builds the bindings that the step `check-members` applies each time. Those of the first join credential are left out: they were created
 * with the cluster, and a user who has deleted them has revoked that credential.
 */
export function accessRbac(credentials: number): string {
  const name = "kubeadm-ha:admins";
  return yamlDocuments([
    binding("ClusterRoleBinding", name, "cluster-admin", adminGroup(credentials)),
    ...(credentials === 1 ? [] : joinBindings(credentials)),
  ]);
}

type BindingKind = "RoleBinding" | "ClusterRoleBinding";

function joinBindings(credentials: number): object[] {
  // A binding is named after the last part of its role, without the number. So a new number replaces the group in the same binding.
  const bindingTo = (kind: BindingKind, role: string): object =>
    binding(kind, `kubeadm-ha:joiners:${role.replace(/^.*:/, "")}`, role, joinGroup(credentials));
  return [
    ...["kubeadm:nodes-kubeadm-config", "kubeadm:kubelet-config", "kube-proxy"].map((role) =>
      bindingTo("RoleBinding", role),
    ),
    ...[
      "kubeadm:get-nodes",
      "system:node-bootstrapper",
      "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
    ].map((role) => bindingTo("ClusterRoleBinding", role)),
  ];
}

function binding(kind: BindingKind, name: string, role: string, group: string): object {
  return {
    apiVersion: `${rbac}/v1`,
    kind,
    metadata: { name, ...(kind === "RoleBinding" && { namespace: "kube-system" }) },
    roleRef: { apiGroup: rbac, kind: kind === "RoleBinding" ? "Role" : "ClusterRole", name: role },
    subjects: [{ kind: "Group", name: group, apiGroup: rbac }],
  };
}
