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

/** The directory of the audit log. It is below our own logs, so that a teardown deletes it without touching a directory of the user's. */
export const auditDirectory = "/var/log/kubeadm-ha/audit";

/** What load balancers and the kubelet's probes ask for without a credential. */
export const healthPaths: readonly string[] = ["/healthz", "/livez", "/readyz"];

/** The first minor version of Kubernetes that can limit anonymous access to some paths. */
export const limitsAnonymousFrom = 32;

/** The namespaces of the cluster's own pods, to which Pod Security does not apply. */
export function exemptNamespaces({ network }: Pick<Spec, "network">): readonly string[] {
  const { cni } = network;
  if (cni.plugin === "flannel") return ["kube-system", "kube-flannel"];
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

/** The first rule that matches decides. Only changes of RBAC are logged with their contents: any other object may have a password. */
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
      {
        level: "Metadata",
        resources: [{ group: "", resources: ["secrets", "serviceaccounts/token"] }],
      },
      // Health checks, heartbeats and what the components read would soon push everything else out of the log.
      { level: "None", nonResourceURLs: healthPaths },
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

/** `enforce` only refuses pods. With `warn`, whoever applies a Deployment learns at once that its pods will be refused. */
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

function authenticationConfiguration(version: string): Tree {
  return {
    apiVersion: `apiserver.config.k8s.io/${minorOf(version) < 34 ? "v1beta1" : "v1"}`,
    kind: "AuthenticationConfiguration",
    anonymous: { enabled: true, conditions: healthPaths.map((path) => ({ path })) },
  };
}
