// Reads what `kubeadm-ha adopt` needs from each control plane node: its static pod manifests, its certificates, and the default manifests
// that its kubeadm would write ("render"). The differences between the running and the default manifests show the user's settings.
import { minor, valid } from "semver";

import {
  kubeletVerification,
  type KubeadmCluster,
} from "../../../../components/render/kubernetes/kubeadmCluster";
import { asFailure, failureText } from "../../../../config/common/failure";
import { staticPods } from "../../../../config/facts/ownSettings";
import { controlPlaneFilesPath } from "../../../../config/sources/controlPlaneFiles";
import type { Findings, Report } from "../findings";
import { installCommand } from "../fixes";
import type { FoundCluster, FoundHost } from "../foundCluster";
import { isStacked } from "../record";
import { certificatesOf, type CertifiedNode } from "./certificates";
import { usesGeneratedFile } from "./encryption";
import { baseKubeadmCluster, Renderer, type Rendering } from "./rendering";
import { runningManifests, type Manifest } from "./running";
import { flagOf, type Component } from "./staticPod";

/** What has been read from one control plane node. */
export interface RunningControlPlaneNode extends CertifiedNode {
  readonly report: Report;
  /** The manifests of the static pods that run there now. */
  readonly running: readonly Manifest[];
  /** Lets the node's kubeadm render manifests for any settings. */
  readonly renderer: Renderer;
  /** The manifests that its kubeadm renders without any of the user's settings. */
  readonly defaultManifests: Rendering;
  /** The contents of the files that are already in /etc/kubernetes/files, where a stack puts its own files, by path. */
  readonly existingStackFiles: ReadonlyMap<string, string>;
}

/** All control plane nodes, and the settings that every rendering needs, such as the version, the endpoint and the networks. */
export interface ControlPlaneReading {
  readonly nodes: readonly RunningControlPlaneNode[];
  readonly baseSettings: KubeadmCluster;
}

/**
 * Reads all control plane nodes. If one cannot be read, it reports an obstacle and returns `undefined`, because without that node nobody
 * can tell which settings are common to all.
 */
export async function readControlPlaneNodes(
  cluster: FoundCluster,
  findings: Findings,
): Promise<ControlPlaneReading | undefined> {
  const stacked = isStacked(cluster.configuration);
  const components = (Object.keys(staticPods) as Component[]).filter(
    (component) => stacked || component !== "etcd",
  );
  const manifests = await Promise.all(
    cluster.controlPlanes.map((host) =>
      runningManifests(host, components, findings.about(host.name)),
    ),
  );
  // If etcd is not stacked, kubeadm needs etcd's addresses to render. They come from --etcd-servers of the first node's API server, whose
  // manifest is the first in that node's list.
  const [firstNodeManifests] = manifests;
  const apiServer = firstNodeManifests?.[0];
  const etcdServers = (apiServer && flagOf(apiServer, "etcd-servers")?.split(",")) ?? [];
  const apiServers = manifests.flatMap((running) => running?.[0] ?? []);
  const baseSettings = {
    ...baseKubeadmCluster(cluster, stacked ? undefined : etcdServers),
    // A stack adds the arguments for these two by itself, so they do not become the user's.
    verifiesKubelets: Object.entries(kubeletVerification).every(([name, value]) =>
      apiServers.every((pod) => flagOf(pod, name) === value),
    ),
    encryptsSecrets: await usesGeneratedFile(cluster.controlPlanes, apiServers),
  };
  const nodes = await Promise.all(
    cluster.controlPlanes.map(async (host, i) => {
      const running = manifests[i];
      // `runningManifests` has already reported a node that it could not read. If that is the first node, `baseSettings` is incomplete.
      if (running === undefined || firstNodeManifests === undefined) return undefined;
      return readControlPlaneNode(host, running, baseSettings, findings.about(host.name));
    }),
  );
  return nodes.every((node) => node !== undefined) ? { nodes, baseSettings } : undefined;
}

async function readControlPlaneNode(
  host: FoundHost,
  running: readonly Manifest[],
  baseSettings: KubeadmCluster,
  report: Report,
): Promise<RunningControlPlaneNode | undefined> {
  const version = baseSettings.kubernetesVersion;
  const fix = `run \`${installCommand(version, "kubeadm")}\` there`;
  const renderer = new Renderer(host, baseSettings);
  const defaultManifests = await renderer.render({}).catch((error: unknown) => {
    const failure = asFailure(error);
    // A lost connection is not kubeadm's fault, so the advice to install kubeadm would mislead.
    if (failure.isUnreachable) throw failure;
    report("obstacle", failureText(failure.problem, failure.fix), `correct that, or ${fix}`);
  });
  if (defaultManifests === undefined) return undefined;
  const installed = defaultManifests.kubeadmVersion;
  if (!valid(installed) || minor(installed) !== minor(version)) {
    report(
      "obstacle",
      `kubeadm has the version ${installed}, and the cluster ${version}`,
      `finish the upgrade, or ${fix}`,
    );
    return undefined;
  }
  if (installed !== version) {
    report(
      "note",
      `the manifests were compared with those of kubeadm ${installed}; the takeover installs ${version}, which may restart further components`,
    );
  }
  const existingStackFiles = await host.readFiles([`${controlPlaneFilesPath}/*`]);
  return {
    host,
    report,
    running,
    renderer,
    defaultManifests,
    existingStackFiles,
    certificates: await certificatesOf(host),
  };
}
