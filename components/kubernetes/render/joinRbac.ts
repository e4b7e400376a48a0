import { yamlDocuments } from "../../text/yaml";

/**
 * The group in the join credential's certificate. It is not kubeadm's bootstrap-token group, so deleting these bindings revokes the
 * join credential, and bootstrap tokens still work (docs/design.md#keys).
 */
export const joinGroup = "kubeadm-ha:joiners";

const rbac = "rbac.authorization.k8s.io";

/**
 * The permissions that `kubeadm join` needs with a discovery file. kubeadm grants the same ones to bootstrap tokens
 * (kubernetes/cmd/kubeadm/app/phases/bootstraptoken, and the kubelet and kubeconfig phases of `kubeadm init`).
 */
export function joinRbac(): string {
  return yamlDocuments([
    ...["kubeadm:nodes-kubeadm-config", "kubeadm:kubelet-config", "kube-proxy"].map((role) =>
      binding("RoleBinding", role),
    ),
    ...[
      "kubeadm:get-nodes",
      "system:node-bootstrapper",
      "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
    ].map((role) => binding("ClusterRoleBinding", role)),
  ]);
}

function binding(kind: "RoleBinding" | "ClusterRoleBinding", role: string): object {
  return {
    apiVersion: `${rbac}/v1`,
    kind,
    metadata: {
      name: `kubeadm-ha:joiners:${role.replace(/^.*:/, "")}`,
      ...(kind === "RoleBinding" && { namespace: "kube-system" }),
    },
    roleRef: {
      apiGroup: rbac,
      kind: kind === "RoleBinding" ? "Role" : "ClusterRole",
      name: role,
    },
    subjects: [{ kind: "Group", name: joinGroup, apiGroup: rbac }],
  };
}
