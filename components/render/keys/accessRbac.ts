// Builds the role binding for the client certificate in the stack's kubeconfig. Kubernetes cannot revoke a certificate, so it names a
// numbered group, such as `kubeadm-ha:admins:2`. When the user raises the setting `keys.credentials`, the binding moves to the group with
// the new number, and the old certificate loses all rights.
import { yamlDocuments } from "../../text/yaml";

/** The group in the certificate of the stack's kubeconfig. */
export function adminGroup(credentials: number): string {
  return `kubeadm-ha:admins:${credentials}`;
}

const rbac = "rbac.authorization.k8s.io";

/** Builds the binding that the step `check-members` applies whenever it runs. */
export function accessRbac(credentials: number): string {
  return yamlDocuments([
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: "kubeadm-ha:admins" },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "cluster-admin" },
      subjects: [{ kind: "Group", name: adminGroup(credentials), apiGroup: rbac }],
    },
  ]);
}
