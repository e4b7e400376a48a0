// Reads what `kubeadm-ha adopt` needs from each control plane node: its manifests, its certificates, and the manifests that its kubeadm
// would render without any setting.
import { minor, valid } from "semver";

import type { KubeadmCluster } from "../../../../components/render/kubernetes/kubeadmCluster";
import { asFailure, failureText } from "../../../../config/common/failure";
import { staticPods } from "../../../../config/facts/ownSettings";
import { controlPlaneFilesPath } from "../../../../config/sources/controlPlaneFiles";
import type { Findings, Report } from "../findings";
import { installCommand } from "../fixes";
import type { FoundCluster, FoundHost } from "../foundCluster";
import { isStacked } from "../record";
import { certificatesOf, type CertifiedNode } from "./certificates";
import { baseKubeadmCluster, Renderer, type Rendering } from "./rendering";
import { runningManifests, type Manifest } from "./running";
import { flagOf, type Component } from "./staticPod";

/** A control plane node as it runs. */
export interface RunningControlPlaneNode extends CertifiedNode {
  readonly report: Report;
  readonly running: readonly Manifest[];
  readonly renderer: Renderer;
  /** The manifests that its kubeadm renders without any of the user's settings. */
  readonly plain: Rendering;
  /** The texts that the node has in the directory of the stack's files, by path. */
  readonly folder: ReadonlyMap<string, string>;
}

/** All control plane nodes, and the basic settings with which their manifests are always rendered. */
export interface ControlPlaneReading {
  readonly planes: readonly RunningControlPlaneNode[];
  readonly frame: KubeadmCluster;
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
  // The API server is the first component. Unless etcd is stacked, all renderings use the first node's --etcd-servers.
  const [firstNodeManifests] = manifests;
  const apiServer = firstNodeManifests?.[0];
  const servers = (apiServer && flagOf(apiServer, "etcd-servers")?.split(",")) ?? [];
  const frame = baseKubeadmCluster(cluster, stacked ? undefined : servers);
  // The basic settings depend on the first node's manifests.
  if (firstNodeManifests === undefined && manifests.length > 0) return undefined;
  const nodes = await Promise.all(
    cluster.controlPlanes.map(async (host, i) => {
      const running = manifests[i];
      if (running === undefined) return undefined;
      return readControlPlaneNode(host, running, frame, findings.about(host.name));
    }),
  );
  return nodes.every((node) => node !== undefined) ? { planes: nodes, frame } : undefined;
}

async function readControlPlaneNode(
  host: FoundHost,
  running: readonly Manifest[],
  frame: KubeadmCluster,
  report: Report,
): Promise<RunningControlPlaneNode | undefined> {
  const version = frame.kubernetesVersion;
  const fix = `run \`${installCommand(version, "kubeadm")}\` there`;
  const renderer = new Renderer(host, frame);
  const plain = await renderer.render({}).catch((error: unknown) => {
    const failure = asFailure(error);
    // A lost connection is not kubeadm's fault, so the fix below would mislead.
    if (failure.isUnreachable) throw failure;
    report("obstacle", failureText(failure.problem, failure.fix), `correct that, or ${fix}`);
  });
  if (plain === undefined) return undefined;
  const installed = plain.kubeadmVersion;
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
  const folder = await host.readFiles([`${controlPlaneFilesPath}/*`]);
  return {
    host,
    report,
    running,
    renderer,
    plain,
    folder,
    certificates: await certificatesOf(host),
  };
}
