import { yamlDocuments } from "../../text/yaml";

const rbac = "rbac.authorization.k8s.io";
const name = "kubeadm-ha:drain";

/**
 * What a kubelet must read to drain its own node, beside what Kubernetes allows it: which PodDisruptionBudget prevents an eviction.
 */
export function drainRbac(): string {
  return yamlDocuments([
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name },
      rules: [{ apiGroups: ["policy"], resources: ["poddisruptionbudgets"], verbs: ["list"] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
      subjects: [{ kind: "Group", name: "system:nodes", apiGroup: rbac }],
    },
  ]);
}
