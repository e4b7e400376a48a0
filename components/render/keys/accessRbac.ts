// Builds the role bindings for two client certificates: the one in the stack's kubeconfig, and the join credential. Kubernetes cannot
// revoke a certificate, so each names a numbered group, such as `kubeadm-ha:admins:2`. When the user raises the setting `keys.credentials`,
// the bindings move to the group with the new number, and the old certificates lose all rights.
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
 * Builds the bindings with which a new or adopted cluster lets `kubeadm join` use the join credential. kubeadm grants the same permissions
 * to bootstrap tokens (kubernetes/cmd/kubeadm/app/phases/bootstraptoken, and the kubelet and kubeconfig phases of `kubeadm init`).
 */
export function joinRbac(credentials = 1): string {
  return yamlDocuments(joinBindings(credentials));
}

/**
 * Builds the bindings that the step `check-members` applies whenever it runs. The bindings of the first join credential are left out.
 * They were created with the cluster, and if the user has deleted them to revoke that credential, they must not come back.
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
  // A binding's name ends with the last part of its role's name, such as `get-nodes`, and does not contain the group's number. So after
  // the number is raised, the same binding is overwritten, and the old group is gone from it.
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
