// The configuration files that `profile: hardened` gives to the API servers: an audit policy, Pod Security, and limited anonymous access.
import { minor as minorOf } from "semver";

import type { Tree } from "../common/tree";
import type { Spec } from "../schema/spec";

/** The names of the profile's files on the control plane nodes. */
export const profileFiles = {
  audit: "hardened-audit-policy.yaml",
  admission: "hardened-admission.yaml",
  authentication: "hardened-authentication.yaml",
} as const;

/** The directory of the audit log. It is inside kubeadm-ha's log directory, so a teardown deletes it without touching the user's logs. */
export const auditDirectory = "/var/log/kubeadm-ha/audit";

/** The paths of the API server that load balancers and the kubelet's probes request without a credential. */
export const healthPaths: readonly string[] = ["/healthz", "/livez", "/readyz"];

/** The path of the roster, which hosts read without a credential. It has only digests, and the API's addresses. */
export const rosterPath = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-roster";

/** The first minor version of Kubernetes (1.32) that can limit anonymous access to some paths. */
export const limitsAnonymousFrom = 32;

/** The namespaces of the cluster's own pods, to which Pod Security does not apply. */
export function exemptNamespaces({ network }: Pick<Spec, "network">): readonly string[] {
  const { cni } = network;
  if (cni.plugin === "flannel") return ["kube-system", "kube-flannel"];
  // A pod network from the user's Helm chart may have a namespace of its own.
  const hasOwnNamespace = cni.plugin === "chart" && cni.namespace !== "kube-system";
  return hasOwnNamespace ? ["kube-system", cni.namespace] : ["kube-system"];
}

/** The contents of the profile's files, by name. */
export function profileFileContents(spec: Spec): Readonly<Record<string, Tree>> {
  return {
    [profileFiles.audit]: auditPolicy(),
    [profileFiles.admission]: admissionConfiguration(exemptNamespaces(spec)),
    [profileFiles.authentication]: authenticationConfiguration(spec.kubernetes.version),
  };
}

/**
 * Builds the audit policy, in which the first rule that matches a request decides. The level `Metadata` logs who has done what, and
 * `Request` adds the contents. Only changes of RBAC are logged with their contents, because any other object may have a password.
 */
function auditPolicy(): Tree {
  const components = [
    { users: ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"] },
    { userGroups: ["system:nodes"] },
  ];
  return {
    apiVersion: "audit.k8s.io/v1",
    kind: "Policy",
    omitStages: ["RequestReceived"],
    rules: [
      // This rule comes first, so that access to Secrets and tokens is logged even for the components, whose reads are left out below.
      {
        level: "Metadata",
        resources: [{ group: "", resources: ["secrets", "serviceaccounts/token"] }],
      },
      // These are not logged: health checks, reads of the roster, the components' reads, and their Leases. They would soon fill the log.
      { level: "None", nonResourceURLs: healthPaths },
      {
        level: "None",
        verbs: ["get"],
        namespaces: ["kube-system"],
        resources: [{ group: "", resources: ["configmaps"], resourceNames: ["kubeadm-ha-roster"] }],
      },
      ...components.flatMap((requester) => [
        { level: "None", ...requester, verbs: ["get", "list", "watch"] },
        { level: "None", ...requester, resources: [{ group: "coordination.k8s.io" }] },
      ]),
      {
        level: "Request",
        verbs: ["create", "update", "patch"],
        resources: [{ group: "rbac.authorization.k8s.io" }],
      },
      { level: "Metadata" },
    ],
  };
}

/**
 * Applies the Pod Security level `restricted` to all but these namespaces. `enforce` only refuses pods, and not the Deployments that create
 * them. With `warn` in addition, whoever applies a Deployment learns at once that its pods will be refused.
 */
function admissionConfiguration(namespaces: readonly string[]): Tree {
  const configuration = {
    apiVersion: "pod-security.admission.config.k8s.io/v1",
    kind: "PodSecurityConfiguration",
    defaults: { enforce: "restricted", warn: "restricted" },
    exemptions: { namespaces },
  };
  return {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "AdmissionConfiguration",
    plugins: [{ name: "PodSecurity", configuration }],
  };
}

/** Allows requests without a credential only for the health paths and the roster. This file's format is `v1` since Kubernetes 1.34. */
function authenticationConfiguration(version: string): Tree {
  return {
    apiVersion: `apiserver.config.k8s.io/${minorOf(version) < 34 ? "v1beta1" : "v1"}`,
    kind: "AuthenticationConfiguration",
    anonymous: {
      enabled: true,
      conditions: [...healthPaths, rosterPath].map((path) => ({ path })),
    },
  };
}
