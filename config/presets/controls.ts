// The controls of the CIS Kubernetes Benchmark that `profile: hardened` meets through settings. A control has a demand, which is a test of
// a setting (./demands.ts), and may have a value that the profile sets. For example, `control("1.2.15", "profiling", must.off, false)`
// demands that `profiling` is off, and makes the profile set it to false.
// withProfile.ts applies the values, and weakenedControls.ts warns where the user's settings fail a demand.
//
// The controls for file permissions are not here. A node's step `update` sets those permissions. The earlier step `prepare` would be too
// soon, because the cluster's check (`check-members`) runs after it, and may still refuse the profile.
import { controlPlaneFilesPath } from "../sources/controlPlaneFiles";
import * as must from "./demands";
import { auditDirectory, profileFiles } from "./files";

/** A control of the hardened profile that depends on one setting. */
export interface Control {
  /** The control's number in the CIS Kubernetes Benchmark 1.12, or a name if it has no number. */
  readonly id: string;
  /** The setting: the name of an argument, or the path of a key in `kubeletControls` and `otherControls`. */
  readonly name: string;
  readonly demand: must.Demand;
  /** What the profile sets. Without it, the default of kubeadm or of the component meets the demand. */
  readonly value?: string | number | boolean | readonly string[];
}

/** kubeadm's components with arguments, by their paths in `kubernetes.cluster`. */
export type Component = "apiServer" | "controllerManager" | "scheduler" | "etcd.local";

function control(id: string, name: string, demand: must.Demand, value?: Control["value"]): Control {
  return { id, name, demand, ...(value !== undefined && { value }) };
}

/** The TLS cipher suites that the profile sets for the API server and the kubelet. */
const cipherSuites = ["ECDSA", "RSA"].flatMap((key) =>
  ["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305"].map(
    (cipher) => `TLS_ECDHE_${key}_WITH_${cipher}`,
  ),
);

/** Our `enable-admission-plugins` replaces kubeadm's, so it must repeat NodeRestriction. */
const admissionPlugins = ["NodeRestriction", "DenyServiceExternalIPs"];
/** The path, on a control plane node, of a configuration file that the profile brings, such as its audit policy. */
const profileFilePath = (kind: keyof typeof profileFiles): string =>
  `${controlPlaneFilesPath}/${profileFiles[kind]}`;
/** Controls that only demand that each of these arguments has a value. */
const allGiven = (id: string, ...names: readonly string[]): Control[] =>
  names.map((name) => control(id, name, must.given));

/** The controls that depend on arguments of the control plane. */
export const argumentControls: Readonly<Record<Component, readonly Control[]>> = {
  apiServer: [
    control(
      "1.2.1",
      "authentication-config",
      must.anonymousHealthOnly,
      profileFilePath("authentication"),
    ),
    control("1.2.2", "token-auth-file", must.absent),
    control(
      "1.2.3",
      "enable-admission-plugins",
      must.having("DenyServiceExternalIPs"),
      admissionPlugins,
    ),
    ...allGiven("1.2.4", "kubelet-client-certificate", "kubelet-client-key"),
    ...allGiven("1.2.5", "kubelet-certificate-authority"),
    control("1.2.6", "authorization-mode", must.lacking("AlwaysAllow")),
    control("1.2.7", "authorization-mode", must.having("Node")),
    control("1.2.8", "authorization-mode", must.having("RBAC")),
    control("1.2.6 to 1.2.8", "authorization-config", must.nodeAndRbac),
    control("1.2.10", "enable-admission-plugins", must.lacking("AlwaysAdmit")),
    control("1.2.12", "disable-admission-plugins", must.lacking("ServiceAccount")),
    control("1.2.13", "disable-admission-plugins", must.lacking("NamespaceLifecycle")),
    control("1.2.14", "enable-admission-plugins", must.having("NodeRestriction")),
    control("1.2.15", "profiling", must.off, false),
    control("1.2.16", "audit-log-path", must.given, `${auditDirectory}/audit.log`),
    control("1.2.17", "audit-log-maxage", must.keeping(30), 30),
    control("1.2.18", "audit-log-maxbackup", must.keeping(10), 10),
    control("1.2.19", "audit-log-maxsize", must.keeping(100), 100),
    control("1.2.21", "service-account-lookup", must.on),
    ...allGiven("1.2.22", "service-account-key-file"),
    ...allGiven("1.2.23", "etcd-certfile", "etcd-keyfile"),
    ...allGiven("1.2.24", "tls-cert-file", "tls-private-key-file"),
    ...allGiven("1.2.25", "client-ca-file"),
    ...allGiven("1.2.26", "etcd-cafile"),
    control("1.2.28", "encryption-provider-config", must.encryptedSecrets),
    control("1.2.29", "tls-cipher-suites", must.strongCiphers, cipherSuites),
    control("1.2.30", "service-account-extend-token-expiration", must.off, false),
    control("3.2.2", "audit-policy-file", must.auditedSecrets, profileFilePath("audit")),
    control(
      "Pod Security",
      "admission-control-config-file",
      must.restrictedPods,
      profileFilePath("admission"),
    ),
    control("Pod Security", "disable-admission-plugins", must.lacking("PodSecurity")),
  ],
  controllerManager: [
    control("1.3.1", "terminated-pod-gc-threshold", must.atLeast(1), 1000),
    control("1.3.2", "profiling", must.off, false),
    control("1.3.3", "use-service-account-credentials", must.on),
    ...allGiven("1.3.4", "service-account-private-key-file"),
    ...allGiven("1.3.5", "root-ca-file"),
    control("1.3.6", "feature-gates", must.lacking("RotateKubeletServerCertificate=false")),
    control("1.3.7", "bind-address", must.loopback),
  ],
  scheduler: [
    control("1.4.1", "profiling", must.off, false),
    control("1.4.2", "bind-address", must.loopback),
  ],
  "etcd.local": [
    ...allGiven("2.1", "cert-file", "key-file"),
    control("2.2", "client-cert-auth", must.on),
    control("2.3", "auto-tls", must.off),
    ...allGiven("2.4", "peer-cert-file", "peer-key-file"),
    control("2.5", "peer-client-cert-auth", must.on),
    control("2.6", "peer-auto-tls", must.off),
  ],
};

/** The controls that depend on the KubeletConfiguration, each with the kubelet's argument that overrides its key. */
export const kubeletControls: readonly (readonly [Control, argument?: string])[] = [
  [control("4.2.1", "authentication.anonymous.enabled", must.off), "anonymous-auth"],
  [control("4.2.2", "authorization.mode", must.lacking("AlwaysAllow")), "authorization-mode"],
  [control("4.2.4", "readOnlyPort", must.exactly("0")), "read-only-port"],
  [control("4.2.6", "makeIPTablesUtilChains", must.on), "make-iptables-util-chains"],
  [control("4.2.10", "rotateCertificates", must.on), "rotate-certificates"],
  [control("4.2.11", "featureGates.RotateKubeletServerCertificate", must.on)],
  [control("4.2.12", "tlsCipherSuites", must.strongCiphers, cipherSuites), "tls-cipher-suites"],
  [control("4.2.13", "podPidsLimit", must.atLeast(1), 4096), "pod-max-pids"],
  [control("4.2.14", "seccompDefault", must.on, true), "seccomp-default"],
];

/** The other controls, whose names are whole paths in the stack file. The profile sets none of them. */
export const otherControls: readonly Control[] = [
  control("1.1.11", "etcd.service.StateDirectoryMode", must.exactly("0700")),
  control("1.1.12", "etcd.service.User", must.exactly("etcd")),
  control("1.1.12", "etcd.service.Group", must.exactly("etcd")),
  // Only the argument is checked: there 0 turns the timeout off, while in the KubeletConfiguration it means the default.
  control("4.2.5", "kubernetes.kubeletArguments.streaming-connection-idle-timeout", must.notZero),
  control("4.3.1", "kubernetes.kubeProxy.metricsBindAddress", must.loopback),
];
