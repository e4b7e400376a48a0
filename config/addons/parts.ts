// What the manifests of the built-in add-ons share.

/** The namespace of the built-in add-ons. The hardened profile exempts it from Pod Security, which forbids host ports and host paths. */
export const namespace = "kube-system";

/** These labels mark our IngressClass and StorageClass, even after `kubeadm-ha release` has removed the annotation that names the owner. */
export const classLabels = { "app.kubernetes.io/managed-by": "kubeadm-ha" };

/** The verbs of a rule that only reads. */
export const read = ["get", "list", "watch"];

/** The security context of a container without any privilege. */
export const unprivileged = {
  runAsNonRoot: true,
  runAsUser: 65_532,
  runAsGroup: 65_532,
  readOnlyRootFilesystem: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  seccompProfile: { type: "RuntimeDefault" },
};

/** A role with these rules, and its binding to a ServiceAccount of {@link namespace}. */
export function grant(
  kind: "Role" | "ClusterRole",
  account: string,
  rules: readonly object[],
): object[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const apiVersion = `${apiGroup}/v1`;
  const metadata = { name: `kubeadm-ha:${account}`, ...(kind === "Role" && { namespace }) };
  const roleRef = { apiGroup, kind, name: metadata.name };
  const subjects = [{ kind: "ServiceAccount", name: account, namespace }];
  return [
    { apiVersion, kind, metadata, rules },
    { apiVersion, kind: `${kind}Binding`, metadata, roleRef, subjects },
  ];
}
