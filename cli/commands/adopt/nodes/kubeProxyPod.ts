// Finds hand edits of kube-proxy's DaemonSet. `kubeadm-ha adopt` reports them, because kubeadm replaces the DaemonSet afterwards.
import { isDeepStrictEqual } from "node:util";

import { isTree, valueAt, type Tree } from "../../../../config/common/tree";
import { isAmong, isZero, leavesOf, leafPathOf, type Leaf } from "./leaves";

/** The `spec` of the DaemonSet as kubeadm creates it, with the defaults that the API adds. */
function kubeadmSpec(image: string): Tree {
  const labels = { "k8s-app": "kube-proxy" };
  const container = {
    name: "kube-proxy",
    image,
    imagePullPolicy: "IfNotPresent",
    command: [
      "/usr/local/bin/kube-proxy",
      "--config=/var/lib/kube-proxy/config.conf",
      "--hostname-override=$(NODE_NAME)",
    ],
    env: [
      {
        name: "NODE_NAME",
        valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "spec.nodeName" } },
      },
    ],
    securityContext: { privileged: true },
    terminationMessagePath: "/dev/termination-log",
    terminationMessagePolicy: "File",
    volumeMounts: [
      { name: "kube-proxy", mountPath: "/var/lib/kube-proxy" },
      { name: "xtables-lock", mountPath: "/run/xtables.lock" },
      { name: "lib-modules", mountPath: "/lib/modules", readOnly: true },
    ],
  };
  const spec = {
    containers: [container],
    dnsPolicy: "ClusterFirst",
    hostNetwork: true,
    nodeSelector: { "kubernetes.io/os": "linux" },
    priorityClassName: "system-node-critical",
    restartPolicy: "Always",
    schedulerName: "default-scheduler",
    serviceAccount: "kube-proxy",
    serviceAccountName: "kube-proxy",
    terminationGracePeriodSeconds: 30,
    tolerations: [{ operator: "Exists" }],
    volumes: [
      { name: "kube-proxy", configMap: { name: "kube-proxy", defaultMode: 0o644 } },
      { name: "xtables-lock", hostPath: { path: "/run/xtables.lock", type: "FileOrCreate" } },
      { name: "lib-modules", hostPath: { path: "/lib/modules" } },
    ],
  };
  return {
    revisionHistoryLimit: 10,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
    updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 1 } },
  };
}

/** Returns the paths of the fields that differ from kubeadm's. The values are left out, because an environment variable may be secret. */
export function editsOf(daemonSet: Tree, image: string): string[] {
  // Empty fields, and those with 0 or false, count as missing.
  const fieldsOf = (spec: unknown): Leaf[] =>
    leavesOf(byNames(spec) as Tree).filter((leaf) => !isZero(leaf.value) && !isRestart(leaf));
  const actual = fieldsOf(valueAt(daemonSet, "spec"));
  const expected = fieldsOf(kubeadmSpec(image));
  // The first list has the fields that were added or changed, and the second those that were removed or changed.
  return [
    ...actual.filter((leaf) => !isAmong(leaf, expected)),
    ...expected.filter((leaf) => !isAmong(leaf, actual)),
  ].map((leaf) => leafPathOf(leaf).replace(/^template\.(spec\.)?/, ""));
}

/** Turns each list of named items into a map, at any depth: `[{name: "a", x: 1}]` becomes `{a: {x: 1}}`. A path then names the item. */
function byNames(value: unknown): unknown {
  const mapOf = (entries: readonly (readonly [string, unknown])[]): Tree =>
    Object.fromEntries(entries.map(([key, inner]) => [key, byNames(inner)]));
  const isNamedList =
    Array.isArray(value) && value.length > 0 && value.every((item) => valueAt(item, "name"));
  if (isNamedList)
    return mapOf((value as Tree[]).map(({ name, ...rest }) => [String(name), rest] as const));
  return isTree(value) ? mapOf(Object.entries(value)) : value;
}

/** Whether a field is the annotation that `kubectl rollout restart` leaves. */
function isRestart({ keys }: Leaf): boolean {
  return isDeepStrictEqual(keys.slice(-2), ["annotations", "kubectl.kubernetes.io/restartedAt"]);
}
