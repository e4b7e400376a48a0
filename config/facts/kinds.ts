// Tells Kubernetes' built-in kinds from custom resources without asking a cluster, for the checks and plans of add-ons.

/** The kind of an object of Kubernetes. */
export interface GroupKind {
  readonly kind: string;
  /** Its API group; empty for the core group. */
  readonly group: string;
}

/** Kubernetes' own API groups that end in `.k8s.io`, without that ending. `components/scripts/addons/prune.sh` has the same list. */
export const builtInGroups: readonly string[] = [
  "admissionregistration",
  "apiextensions",
  "apiregistration",
  "authentication",
  "authorization",
  "certificates",
  "coordination",
  "discovery",
  "events",
  "flowcontrol.apiserver",
  "internal.apiserver",
  "networking",
  "node",
  "rbac.authorization",
  "resource",
  "scheduling",
  "storage",
  "storagemigration",
];

/** Kubernetes' own kinds that have no namespace. Kinds that the API never stores, such as TokenReview, are left out. */
export const clusterScopedKinds: readonly string[] = [
  "APIService",
  "CertificateSigningRequest",
  "ClusterRole",
  "ClusterRoleBinding",
  "ClusterTrustBundle",
  "CSIDriver",
  "CSINode",
  "CustomResourceDefinition",
  "DeviceClass",
  "DeviceTaintRule",
  "FlowSchema",
  "IngressClass",
  "IPAddress",
  "MutatingAdmissionPolicy",
  "MutatingAdmissionPolicyBinding",
  "MutatingWebhookConfiguration",
  "Namespace",
  "Node",
  "PersistentVolume",
  "PriorityClass",
  "PriorityLevelConfiguration",
  "ResourceSlice",
  "RuntimeClass",
  "ServiceCIDR",
  "StorageClass",
  "StorageVersionMigration",
  "ValidatingAdmissionPolicy",
  "ValidatingAdmissionPolicyBinding",
  "ValidatingWebhookConfiguration",
  "VolumeAttachment",
  "VolumeAttributesClass",
];

/** Whether a kind is a custom resource, and not built in. Groups without a dot, such as `apps`, are always Kubernetes' own. */
export function isCustom({ group }: GroupKind): boolean {
  return group.includes(".") && !builtInGroups.some((builtIn) => group === `${builtIn}.k8s.io`);
}

/** The API group of an `apiVersion`; empty for the core group. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(apiVersion.indexOf("/"), 0));
}
