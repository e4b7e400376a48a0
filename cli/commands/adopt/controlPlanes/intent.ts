// Works out the "intent" of a control plane's static pod for `kubeadm-ha adopt`: the pod as it should be after the first `pulumi up`.
// That is the running pod, with the few changes that kubeadm-ha makes on purpose or cannot avoid.
import { isDeepStrictEqual } from "node:util";

import { merge } from "../../../../components/text/merge";
import type { Tree } from "../../../../config/common/tree";
import type { Report } from "../findings";
import { editKubeadmConfig, howToJoinControlPlane, howToRemoveNode } from "../fixes";
import {
  containerOf,
  flagOf,
  hostMountsOf,
  hostLocationOf,
  treeAt,
  type Component,
  type StaticPod,
} from "./staticPod";

/** A static pod as it should be after the adoption. */
export interface Intent extends StaticPod {
  /** Why it differs from the running pod. The report gives these as the reasons for its restart. */
  readonly reasons: readonly string[];
}

/** The flags with which an API server reaches etcd. */
const etcdFlags = ["etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile"];

/** The flags that must keep kubeadm's values, because our scripts on the hosts rely on them. */
const requiredFlags: Partial<Record<Component, readonly string[]>> = {
  "kube-apiserver": ["secure-port", "tls-cert-file", "tls-private-key-file"],
  "kube-controller-manager": ["secure-port"],
  "kube-scheduler": ["secure-port"],
  etcd: [
    "name",
    "data-dir",
    "wal-dir",
    "config-file",
    "force-new-cluster",
    "initial-advertise-peer-urls",
    "trusted-ca-file",
    "peer-trusted-ca-file",
  ],
};

/** Values of `requiredFlags` that mean the same as leaving the flag out. */
const redundantFlagValues = ["secure-port=10257", "secure-port=10259", "force-new-cluster=false"];

/**
 * The components' own defaults for flags that kubeadm sets, and cannot leave out. If a running pod lacks such a flag, the intent gets the
 * flag with this value, so that the component behaves as before.
 */
const componentDefaults: Readonly<Record<string, string>> = {
  "allocate-node-cidrs": "false",
  "allow-privileged": "false",
  "bind-address": "0.0.0.0",
  "cluster-name": "kubernetes",
  controllers: "*",
  "enable-admission-plugins": "",
  "enable-bootstrap-token-auth": "false",
  "leader-elect": "true",
  "use-service-account-credentials": "false",
};

/**
 * Returns the intended form of a running pod, and reports the flags and volumes that prevent the adoption.
 *
 * @param defaultPod the pod that kubeadm renders for this host without any setting for the component.
 * @param isStacked whether etcd is stacked. If not, the stack file's section `etcd` decides how the API server reaches etcd.
 */
export function intentOf(
  running: StaticPod,
  defaultPod: StaticPod,
  isStacked: boolean,
  report: Report,
): Intent {
  const { component } = running;
  const flags = new Map(running.flags);
  const reasons: string[] = [];
  // Gives a flag the value that it has in the default pod, or removes the flag if that pod lacks it.
  // If that changes the flag, `reason` is added to the reasons for the restart.
  const useKubeadmValue = (name: string, reason?: string): void => {
    const values = defaultPod.flags.get(name);
    if (reason !== undefined && !isDeepStrictEqual(values, flags.get(name))) reasons.push(reason);
    if (values === undefined) flags.delete(name);
    else flags.set(name, values);
  };

  for (const name of requiredFlags[component] ?? []) {
    const actual = flagOf(running, name);
    const required = flagOf(defaultPod, name);
    const isRedundant = required === undefined && redundantFlagValues.includes(`${name}=${actual}`);
    if (actual === required || isRedundant) continue;
    const actualText = actual === undefined ? `no --${name}` : `--${name}=${actual}`;
    const requiredText = required === undefined ? "it without this flag" : `--${name}=${required}`;
    const what = `${component} has ${actualText}, and kubeadm-ha needs ${requiredText}`;
    report("obstacle", what, fixOf(component, name));
    // Later comparisons then do not report the same flag again.
    useKubeadmValue(name);
  }
  for (const [name, value] of Object.entries(componentDefaults)) {
    if (flags.has(name) || !defaultPod.flags.has(name)) continue;
    flags.set(name, [value]);
    reasons.push(`--${name} is written out with its default`);
  }
  if (component === "kube-apiserver") {
    const grace = "shutdown-watch-termination-grace-period";
    if (!flags.has(grace))
      useKubeadmValue(grace, `it gets --${grace}, with which it ends in seconds`);
    if (isStacked) {
      reportOtherEtcd(running, defaultPod, report);
    } else {
      for (const name of etcdFlags)
        useKubeadmValue(name, `--${name} follows the stack file's etcd`);
    }
    // The API server reads 0, f and false as false.
    const refusesAnonymous = /^(0|f|false)$/i.test(flagOf(running, "anonymous-auth") ?? "");
    if (refusesAnonymous) {
      report(
        "loss",
        "kube-apiserver loses --anonymous-auth=false, because health checks ask for /readyz without a client certificate",
        "check that RBAC gives system:anonymous and system:unauthenticated no more than Kubernetes' defaults",
      );
      useKubeadmValue("anonymous-auth", "it loses --anonymous-auth");
    }
  }
  // A controller manager that gives nodes no pod networks ignores these two flags, so it can take kubeadm's values.
  if (
    component === "kube-controller-manager" &&
    flags.get("allocate-node-cidrs")?.at(-1) === "false"
  ) {
    for (const name of ["cluster-cidr", "service-cluster-ip-range"]) {
      if (!flags.has(name)) useKubeadmValue(name, `it gets --${name}, which it does not use`);
    }
  }
  if (component === "etcd") {
    // These three flags do not matter to a member that has data.
    // The first gives no reason for a restart, because `pulumi up` keeps each member's `initial-cluster` as it is.
    useKubeadmValue("initial-cluster");
    useKubeadmValue(
      "initial-cluster-state",
      "it gets --initial-cluster-state=existing, so that it never starts a second cluster",
    );
    useKubeadmValue(
      "initial-cluster-token",
      "it loses --initial-cluster-token, which only a new cluster reads",
    );
  }
  reportRedirectedDirectories(running, defaultPod, report);
  return withSystemCaMounts({ component, flags, pod: running.pod, reasons }, defaultPod);
}

/** Advises how to correct one of `requiredFlags`. */
function fixOf(component: Component, flag: string): string {
  if (component !== "etcd")
    return `change it in ${component}.yaml, and whatever depends on it, on one control plane node at a time`;
  if (flag === "force-new-cluster")
    return "remove it, because it drops all other members at each restart: `cd /etc/kubernetes && sed /--force-new-cluster/d manifests/etcd.yaml >etcd.new && mv etcd.new manifests/etcd.yaml`";
  if (flag === "name" || flag === "initial-advertise-peer-urls") {
    return `let this control plane join again with its Node's name and address: ${howToRemoveNode}; then ${howToJoinControlPlane}`;
  }
  return flag.endsWith("-dir")
    ? moveDataFix
    : "change it in etcd.yaml, on one control plane node at a time";
}

/** The fix for an etcd whose data are not in /var/lib/etcd. */
const moveDataFix =
  "on one control plane node at a time: run `mv /etc/kubernetes/manifests/etcd.yaml /root`, and wait until `pgrep -x etcd` prints nothing; move its data to /var/lib/etcd or mount their disk there; correct the paths in /root/etcd.yaml, and run `mv /root/etcd.yaml /etc/kubernetes/manifests`";

/** Reports other `--etcd-servers` than kubeadm's. Backups and restores assume that an API server uses the member on its own host. */
function reportOtherEtcd(running: StaticPod, defaultPod: StaticPod, report: Report): void {
  const servers = flagOf(running, "etcd-servers") ?? "";
  const usual = flagOf(defaultPod, "etcd-servers");
  if (servers === usual) return;
  const localUrls = ["127.0.0.1", "localhost", flagOf(defaultPod, "advertise-address")].map(
    (host) => `https://${host}:2379`,
  );
  // A list that has the local member among others is accepted.
  if (servers.split(",").some((server) => localUrls.includes(server))) {
    report(
      "note",
      "kube-apiserver keeps its own --etcd-servers: correct that list when you replace a control plane",
    );
    return;
  }
  report(
    "obstacle",
    "kube-apiserver does not use the etcd on its host, although the ConfigMap kubeadm-config has a stacked etcd",
    `add ${usual} to --etcd-servers, or describe your etcd as etcd.external with ${editKubeadmConfig}`,
  );
}

/**
 * Reports a volume that mounts another directory of the host at the usual path of etcd's data or of the keys. Guides to restoring etcd
 * set that up. Backups and renewals of certificates use the usual path on the host, and would miss the real directory.
 */
function reportRedirectedDirectories(
  running: StaticPod,
  defaultPod: StaticPod,
  report: Report,
): void {
  for (const { name, mountPath } of hostMountsOf(defaultPod)) {
    // These are kubeadm's volumes for etcd's data and for the keys.
    if (!["etcd-data", "etcd-certs", "k8s-certs"].includes(name)) continue;
    const isData = name === "etcd-data";
    // Another --data-dir has been reported already, as one of `requiredFlags`.
    if (isData && flagOf(running, "data-dir") !== mountPath) continue;
    const path = hostLocationOf(running, mountPath)?.path;
    if (path === mountPath) continue;
    report(
      "obstacle",
      `${running.component} does not see the host's ${mountPath} at that path${path === undefined ? "" : `, but ${path}`}`,
      isData
        ? moveDataFix
        : `run \`cp -aT ${path ?? "FOLDER"} ${mountPath}\`, and correct the volume in /etc/kubernetes/manifests/${running.component}.yaml`,
    );
  }
}

/** Adds missing mounts of the system's CA directories. kubeadm mounts each such directory that exists when it renders the pod. */
function withSystemCaMounts(intent: Intent, defaultPod: StaticPod): Intent {
  let result = intent;
  for (const { name, mountPath } of hostMountsOf(defaultPod)) {
    const isCaDirectory = /ca-cert|^etc-pki/.test(name);
    const hasVolume = name in treeAt(intent.pod, "spec.volumes");
    const hasMount = mountPath in treeAt(containerOf(intent), "volumeMounts");
    if (!isCaDirectory || hasVolume || hasMount) continue;
    const volume = treeAt(defaultPod.pod, "spec.volumes")[name];
    const mount = treeAt(containerOf(defaultPod), "volumeMounts")[mountPath];
    const added = withPodChanges(
      result,
      { volumeMounts: { [mountPath]: mount } },
      { [name]: volume },
    );
    result = { ...added, reasons: [...result.reasons, `kubeadm mounts ${mountPath}`] };
  }
  return result;
}

/** Merges fields into the component's container, and volumes into its pod. `null` removes a field or a volume. */
export function withPodChanges(intent: Intent, container: Tree, volumes: Tree = {}): Intent {
  const spec = { containers: { [intent.component]: container }, volumes };
  return { ...intent, pod: merge(intent.pod, { spec }) };
}

/**
 * kubeadm derives the probes' address from a flag such as --bind-address. If somebody has edited that flag in the manifest, and has left
 * the probes alone, the intent gets the address that kubeadm now derives. Keeping the old address would not be worth a kubeadm patch.
 *
 * @param defaultPod the pod that kubeadm renders without any setting. A probe with this pod's address counts as unedited.
 * @param rendered the pod that kubeadm renders with the user's flags.
 */
export function withDerivedProbes(
  intent: Intent,
  defaultPod: StaticPod,
  rendered: StaticPod,
): Intent {
  const derived = ["livenessProbe", "readinessProbe", "startupProbe"].flatMap((probe) => {
    const httpGetOf = (pod: StaticPod): Tree => treeAt(containerOf(pod), `${probe}.httpGet`);
    const presentHost = httpGetOf(intent)["host"];
    const renderedHost = httpGetOf(rendered)["host"];
    const isHttpProbe = "httpGet" in treeAt(containerOf(intent), probe);
    const isUnedited = presentHost === httpGetOf(defaultPod)["host"];
    if (!isHttpProbe || !isUnedited || presentHost === renderedHost) return [];
    return [[probe, { httpGet: { host: renderedHost ?? null } }] as const];
  });
  if (derived.length === 0) return intent;
  const reasons = [...intent.reasons, "its probes ask at the address that its flags name"];
  return { ...withPodChanges(intent, Object.fromEntries(derived)), reasons };
}
