// Builds the Kubernetes objects of the built-in add-on for the setting `localStorage`: Rancher's local-path-provisioner. For each volume,
// it starts a "helper pod" on the node, which creates or deletes the volume's directory.
import {
  localPathHelperImage,
  localPathImage,
  localPathProvisioner,
} from "../constants/builtInAddons";
import type { Spec } from "../schema/spec";
import { controlPlaneAffinity, ownTaintTolerations } from "./onControlPlanes";
import { classLabels, grant, namespace, read, unprivileged } from "./parts";

const name = "local-path-provisioner";
const labels = { "k8s-app": name };
const metadata = { name, namespace, labels };
/**
 * The helper pods' ServiceAccount, which has no rights. Helper pods run on any node, and a node's kubelet can get a token for the account
 * of each of its pods, even if the pod mounts no token.
 */
const helperAccount = "local-path-helper";
const write = ["create", "update", "patch", "delete"];

/**
 * The objects of the setting `localStorage`. No volume is among them, so deleting them loses no data.
 *
 * @param directory the directory on each node that has a subdirectory for each volume.
 */
export function localStorageObjects(spec: Spec, directory: string): object[] {
  const annotations = {
    "storageclass.kubernetes.io/is-default-class": "true",
    // Unlike a hostPath volume, a local volume honors fsGroup, and backup tools read it.
    defaultVolumeType: "local",
  };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    {
      apiVersion: "v1",
      kind: "ServiceAccount",
      metadata: { ...metadata, name: helperAccount },
      automountServiceAccountToken: false,
    },
    ...grant("Role", name, [
      { apiGroups: [""], resources: ["pods"], verbs: [...read, ...write] },
      { apiGroups: [""], resources: ["configmaps", "pods/log"], verbs: read },
    ]),
    ...grant("ClusterRole", name, [
      { apiGroups: [""], resources: ["nodes"], verbs: read },
      { apiGroups: [""], resources: ["persistentvolumeclaims"], verbs: [...read, "update"] },
      { apiGroups: [""], resources: ["persistentvolumes"], verbs: [...read, ...write] },
      { apiGroups: ["", "events.k8s.io"], resources: ["events"], verbs: ["create", "patch"] },
      { apiGroups: ["storage.k8s.io"], resources: ["storageclasses"], verbs: read },
    ]),
    { apiVersion: "v1", kind: "ConfigMap", metadata, data: configFiles(directory) },
    deployment(spec, directory),
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "local-path", labels: classLabels, annotations },
      provisioner: localPathProvisioner,
      volumeBindingMode: "WaitForFirstConsumer",
      reclaimPolicy: "Delete",
    },
  ];
}

/**
 * The first lines of the helper pod's scripts, which get the volume's directory as `VOL_DIR`. If the volumes have a disk of their own, the
 * scripts must fail while it is not mounted. The file `.not-mounted` shows that: it lies in the mount point, so the mounted disk hides it
 * (components/scripts/host/local-volumes.sh).
 */
const requireDisk = `marker="\${VOL_DIR%/*}/.not-mounted"
if [ -e "$marker" ]; then cat "$marker" >&2; exit 1; fi
`;

/**
 * Creates a volume's directory, writable for all, because a pod may run as any user. To keep the host's other accounts out, the script then
 * takes their access to the parent directory away. It skips that if the parent has anything but volumes (`pvc-*`), because those accounts
 * may need the other contents. The preflight warns of such a parent.
 */
const setupScript = `set -e
${requireDisk}mkdir -p -m 0777 "\${VOL_DIR:?}"
cd "$VOL_DIR/.."
for entry in *; do
  case $entry in pvc-* | lost+found) ;; *) exit 0 ;; esac
done
chmod o-rwx .
`;

/** The files of the provisioner's ConfigMap. The helper pod runs `setup` to create a volume, and `teardown` to delete it. */
function configFiles(directory: string): Record<string, string> {
  const helperPod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "helper-pod" },
    spec: {
      // The helper pod must also be able to delete a volume on a node whose disk is full.
      priorityClassName: "system-node-critical",
      tolerations: [{ operator: "Exists" }],
      containers: [{ name: "helper-pod", image: localPathHelperImage }],
    },
  };
  return {
    "config.json": JSON.stringify({
      nodePathMap: [{ node: "DEFAULT_PATH_FOR_NON_LISTED_NODES", paths: [directory] }],
    }),
    "helperPod.yaml": JSON.stringify(helperPod),
    setup: setupScript,
    teardown: `${requireDisk}rm -rf "\${VOL_DIR:?}"\n`,
  };
}

const tolerations = [
  { key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" },
  // A cloud's controller manager removes this taint. It would be one of the user's add-ons, which are only applied after this add-on.
  { key: "node.cloudprovider.kubernetes.io/uninitialized", effect: "NoSchedule" },
  // By default, the provisioner's only pod would stay on a dead node for five minutes. That would use up the time that a run waits for it.
  { key: "node.kubernetes.io/unreachable", effect: "NoExecute", tolerationSeconds: 30 },
  { key: "node.kubernetes.io/not-ready", effect: "NoExecute", tolerationSeconds: 30 },
].map((toleration) => ({ ...toleration, operator: "Exists" }));

function deployment(spec: Spec, directory: string): object {
  const container = {
    name,
    image: localPathImage,
    command: [
      name,
      "start",
      "--config=/config/config.json",
      // The provisioner only uses this account for its helper pods. Its own account is `serviceAccountName` below.
      `--service-account-name=${helperAccount}`,
      `--configmap-name=${name}`,
      `--helper-image=${localPathHelperImage}`,
    ],
    env: [{ name: "POD_NAMESPACE", value: namespace }],
    resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "512Mi" } },
    readinessProbe: {
      httpGet: { port: 8080, path: "/ready" },
      periodSeconds: 5,
      timeoutSeconds: 5,
    },
    securityContext: unprivileged,
    volumeMounts: [{ name: "config", mountPath: "/config", readOnly: true }],
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata,
    spec: {
      // The provisioner has no leader election. Existing volumes work while it is down.
      replicas: 1,
      selector: { matchLabels: labels },
      template: {
        // The annotation restarts the pod when the directory changes. A running pod would need minutes to notice that.
        metadata: { labels, annotations: { "kubeadm-ha/directory": directory } },
        spec: {
          serviceAccountName: name,
          priorityClassName: "system-cluster-critical",
          nodeSelector: { "kubernetes.io/os": "linux" },
          // The provisioner's token amounts to an administrator's rights, so its pod stays off the workers.
          affinity: controlPlaneAffinity,
          tolerations: [...tolerations, ...ownTaintTolerations(spec)],
          containers: [container],
          volumes: [{ name: "config", configMap: { name } }],
        },
      },
    },
  };
}
