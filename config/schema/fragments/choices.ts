// The user's settings for kubeadm, the kubelet, kube-proxy and containerd are checked against keys.json, which is generated from the Go
// types of these programs. This file has the restrictions that those types do not show. readFragment.ts applies them.
import { isQuantity } from "./scalars";

/** The allowed values of some keys whose Go type is `string`. The empty text is allowed too. In a path, `*` is any item of a list. */
export const choices: Readonly<Record<string, readonly string[]>> = {
  "kubernetes.cluster.encryptionAlgorithm": [
    "RSA-2048",
    "RSA-3072",
    "RSA-4096",
    "ECDSA-P256",
    "ECDSA-P384",
  ],
  ...Object.fromEntries(
    ["apiServer", "controllerManager", "scheduler"].map((component) => [
      `kubernetes.cluster.${component}.extraVolumes.*.pathType`,
      [
        "Directory",
        "DirectoryOrCreate",
        "File",
        "FileOrCreate",
        "Socket",
        "CharDevice",
        "BlockDevice",
      ],
    ]),
  ),
  "kubernetes.kubelet.authorization.mode": ["Webhook", "AlwaysAllow"],
  "kubernetes.kubelet.cpuManagerPolicy": ["none", "static"],
  "kubernetes.kubelet.memoryManagerPolicy": ["None", "Static"],
  "kubernetes.kubelet.topologyManagerPolicy": [
    "none",
    "best-effort",
    "restricted",
    "single-numa-node",
  ],
  "kubernetes.kubelet.topologyManagerScope": ["container", "pod"],
  "kubernetes.kubelet.hairpinMode": ["promiscuous-bridge", "hairpin-veth", "none"],
  "kubernetes.kubeProxy.mode": ["iptables", "ipvs", "nftables"],
};

/** The keys whose Go type is `string`, but whose value must be a duration, such as `5m`. */
export const durations: readonly string[] = [
  "stream_idle_timeout",
  "image_pull_progress_timeout",
  "drain_exec_sync_io_timeout",
].map((key) => `containerd.settings.${key}`);

/** The keys and values that a map allows. */
interface LimitedMap {
  readonly keys: readonly string[];
  /** A description of the valid values for messages, and a test for them. Without this field, the values are not restricted here. */
  readonly values?: readonly [wanted: string, isRight: (value: string) => boolean];
}

const resources: LimitedMap = {
  keys: ["cpu", "memory", "ephemeral-storage", "pid"],
  values: ["an amount such as 500m or 1Gi", isQuantity],
};

const evictionSignals = [
  "memory.available",
  "allocatableMemory.available",
  "pid.available",
  ...["nodefs", "imagefs", "containerfs"].flatMap((filesystem) => [
    `${filesystem}.available`,
    `${filesystem}.inodesFree`,
  ]),
];

const thresholds: LimitedMap = {
  keys: evictionSignals,
  values: [
    "an amount such as 1Gi or 10%",
    (value: string): boolean => isQuantity(value) || /^[\d.]+%$/.test(value),
  ],
};

/** The settings whose Go type is `map[string]string`, but which allow only certain keys. */
export const limitedMaps: Readonly<Record<string, LimitedMap>> = {
  "kubernetes.kubelet.systemReserved": resources,
  "kubernetes.kubelet.kubeReserved": resources,
  "kubernetes.kubelet.evictionHard": thresholds,
  "kubernetes.kubelet.evictionSoft": thresholds,
  "kubernetes.kubelet.evictionMinimumReclaim": thresholds,
  "kubernetes.kubelet.evictionSoftGracePeriod": { keys: evictionSignals },
};

/** The keys that an entry of a list cannot do without, by the name of the list. */
export const requiredKeys: Readonly<Record<string, readonly string[]>> = {
  extraVolumes: ["name", "hostPath", "mountPath"],
  extraEnvs: ["name"],
};

/** The options of containerd's runc shim, with their types. containerd does not check these names, and the shim ignores an unknown one. */
export const runcOptions: Readonly<Record<string, string>> = {
  SystemdCgroup: "boolean",
  NoPivotRoot: "boolean",
  NoNewKeyring: "boolean",
  BinaryName: "text",
  Root: "text",
  ShimCgroup: "text",
  TaskApiAddress: "text",
  CriuPath: "text",
  CriuImagePath: "text",
  CriuWorkPath: "text",
  IoUid: "integer",
  IoGid: "integer",
  TaskApiVersion: "integer",
};
