// Turns the control plane nodes of a running cluster into the section `kubernetes` of a stack file, for `kubeadm-ha adopt`. The goal is
// that kubeadm, given these settings, renders the manifests that run now. Settings that all nodes share go into that section, and the
// rest into each node's entry.
//
// Words used here:
// - An "extra" is a flag, a volume or a variable that kubeadm's `extraArgs`, `extraVolumes` or `extraEnvs` can express.
// - An "edit" is any other difference from kubeadm's default pod. It needs a patch.
import type { KubeadmCluster } from "../../../../components/render/kubernetes/kubeadmCluster";
import { merge } from "../../../../components/text/merge";
import { valueAt, type Tree } from "../../../../config/common/tree";
import type { Describer, Description } from "../description";
import { Findings, type Report } from "../findings";
import type { FoundCluster } from "../foundCluster";
import { certificateNameSettings, reportRenewals } from "./certificates";
import { checkAndRecoverEncryptionKeys, generatedFile } from "./encryption";
import { copyFilesIntoStack, reportMovedFiles, StackFiles } from "./files";
import { imageSettings, withRenderedImage } from "./images";
import { intentOf, withDerivedProbes } from "./intent";
import { reportOutcome, type Change } from "./outcome";
import {
  readControlPlaneNodes,
  type RunningControlPlaneNode,
  type ControlPlaneReading,
} from "./readNodes";
import { certificateSettings, recordedSettings, reportUnusedRecord } from "./record";
import type { Rendering } from "./rendering";
import { reportSecrets } from "./secrets";
import {
  withoutCommon,
  clusterConfigurationWithExtras,
  commonEditsOf,
  commonItems,
  extrasOf,
  withoutEmpty,
  patchesOf,
  podEditsOf,
  unknownKeysOf,
  type Extra,
} from "./settings";
import { withFilesVolume, withPortableVolumes } from "./volumes";

/**
 * Describes the static pods of the control plane, the files that they read, and their certificates. Where the manifests differ from the
 * ConfigMap kubeadm-config, the manifests win. Each host's kubeadm renders them up to three times:
 *
 * 1. without settings, to find the extras;
 * 2. with the extras, to find the differences that only a patch can express;
 * 3. with extras and patches, to check the result, and to report what restarts or is lost.
 */
export const describeControlPlanes: Describer = async (cluster) => {
  const findings = new Findings();
  const recorded = recordedSettings(cluster, findings.about());
  const reading = await readControlPlaneNodes(cluster, findings);
  // If a node could not be read, the findings say why.
  if (reading === undefined) return { settings: {}, findings: findings.all };
  const description = await describeManifests(cluster, reading, recorded, findings.about());
  return { ...description, findings: findings.all };
};

/** Runs the three renderings. */
async function describeManifests(
  cluster: FoundCluster,
  { nodes, baseSettings }: ControlPlaneReading,
  recorded: Tree,
  report: Report,
): Promise<Omit<Description, "findings">> {
  const { version } = cluster;
  const files = new StackFiles(baseSettings.encryptsSecrets ? [generatedFile] : []);
  // The nodes are read one after the other, so that the files get the same names every time.
  const nodesWithExtras: NodeWithExtras[] = [];
  for (const node of nodes) nodesWithExtras.push(await withExtras(node, baseSettings, files));
  const running = nodes.flatMap((node) => node.running);
  reportUnusedRecord(cluster, running, report);
  files.reportUnequal(report);
  const pki = checkAndRecoverEncryptionKeys(
    nodesWithExtras.flatMap(({ changes }) => changes.map(({ intent }) => intent)),
    nodes.map(({ existingStackFiles }) => existingStackFiles),
    report,
  );

  const certificateNames = certificateNameSettings(
    nodes,
    baseSettings,
    cluster.configuration,
    report,
  );
  // Only a kubeadm of the cluster's version can tell the default image of a stacked etcd. An etcd with `etcdEndpoints` is not stacked.
  const nodeWithSameVersion = nodes.find(
    ({ defaultManifests }) => defaultManifests.kubeadmVersion === version,
  );
  const images = imageSettings(
    running,
    version,
    baseSettings.etcdEndpoints ? undefined : nodeWithSameVersion?.defaultManifests.of("etcd"),
    report,
  );
  const commonExtras = commonItems(nodesWithExtras.map(({ extras }) => extras));
  const certificates = certificateSettings(cluster, report);
  // This is the section `kubernetes` so far.
  const sharedWithoutPatches = withoutEmpty({
    cluster: [
      recorded,
      images,
      certificateNames,
      clusterConfigurationWithExtras(commonExtras),
    ].reduce(merge, {}),
    allowUnknownKeys: unknownKeysOf(
      nodesWithExtras.flatMap(({ extras }) => extras),
      version,
    ),
    certificates: certificates.nonDefault,
  });

  // The second rendering shows what is left for patches.
  const nodesWithEdits = await Promise.all(
    nodesWithExtras.map((node) => withEdits(node, sharedWithoutPatches, commonExtras)),
  );
  const commonEdits = commonEditsOf(nodesWithEdits.map(({ edits }) => edits));
  const shared = {
    ...sharedWithoutPatches,
    ...withoutEmpty({ patches: patchesOf(commonEdits), files: files.ofKind("plain") }),
  };

  // The third rendering has all settings, and shows what the takeover changes on each node.
  const certSANs = (valueAt(certificateNames, "apiServer.certSANs") ?? []) as readonly string[];
  const entries = await Promise.all(
    nodesWithEdits.map(async (node) => {
      const ownSettings = {
        ...node.ownClusterSetting,
        ...withoutEmpty({ patches: patchesOf(withoutCommon(commonEdits, node.edits)) }),
      };
      const rendering = await node.renderer.render(shared, ownSettings);
      const renewed = reportRenewals(node, baseSettings, certSANs, certificates.all, node.report);
      const getsFiles = files.reportReplacing(node.existingStackFiles, node.report);
      reportOutcome(
        node.changes,
        rendering,
        { renewed, getsFiles, isAlone: nodes.length === 1 },
        node.report,
      );
      if (Object.keys(ownSettings).length > 0) {
        node.report(
          "note",
          "the manifests differ from those of other control planes; one that is added later does not get the `cluster` and `patches` of an entry",
        );
      }
      return [node.host.name, ownSettings] as const;
    }),
  );
  return {
    settings: withoutEmpty({
      kubernetes: {
        ...shared,
        // safeDefaults.ts settles this, together with the kubelets' settings.
        ...(baseSettings.verifiesKubelets && { kubeletServingCertificates: true }),
      },
    }),
    entries: withoutEmpty(Object.fromEntries(entries)),
    secrets: withoutEmpty({ secretFiles: files.ofKind("secret"), pki }),
  };
}

/** A node with its intended pods, and with the extras that these pods have beyond kubeadm's defaults. */
type NodeWithExtras = Awaited<ReturnType<typeof withExtras>>;

/** Compares a node's intended pods with the first rendering, which has no settings. The differences are the node's extras. */
async function withExtras(
  node: RunningControlPlaneNode,
  baseSettings: KubeadmCluster,
  files: StackFiles,
) {
  const changes = await intendedChanges(node, baseSettings, files);
  const extras = changes.flatMap(({ intent }) =>
    extrasOf(intent, node.defaultManifests.of(intent.component), baseSettings.api),
  );
  return { ...node, changes, extras };
}

/** Renders a node's pods a second time, with the extras. What still differs from the intended pods are the edits, which need a patch. */
async function withEdits(
  node: NodeWithExtras,
  sharedWithoutPatches: Tree,
  commonExtras: readonly Extra[],
) {
  const ownExtras = withoutCommon(commonExtras, node.extras);
  const ownSettings = withoutEmpty({ cluster: clusterConfigurationWithExtras(ownExtras) });
  const rendering = await node.renderer.render(sharedWithoutPatches, ownSettings);
  const changes = node.changes.map((change) => withDerivedFields(change, node, rendering));
  const edits = changes.flatMap(({ intent }) => podEditsOf(intent, rendering.of(intent.component)));
  reportSecrets(node.extras, edits, node.report);
  return { ...node, ownClusterSetting: ownSettings, changes, edits };
}

/** Pairs each running static pod of a node with its intended form, as far as that form does not depend on other settings. */
async function intendedChanges(
  { host, running, defaultManifests, report }: RunningControlPlaneNode,
  baseSettings: KubeadmCluster,
  files: StackFiles,
): Promise<readonly Change[]> {
  const changes: Change[] = [];
  const originalPaths: string[] = [];
  const isEtcdStacked = baseSettings.etcdEndpoints === undefined;
  for (const manifest of running) {
    const defaultPod = defaultManifests.of(manifest.component);
    const intent = intentOf(manifest, defaultPod, isEtcdStacked, report);
    const moved = await copyFilesIntoStack(host, intent, files, report);
    originalPaths.push(...moved.sources);
    changes.push({
      running: manifest,
      intent: withPortableVolumes(moved, manifest, defaultPod, report),
    });
  }
  reportMovedFiles(originalPaths, report);
  return changes;
}

/** Gives the intended pod the fields that kubeadm and kubeadm-ha derive from other settings: probes, the files' volume and the image. */
function withDerivedFields(
  { running, intent }: Change,
  { defaultManifests, report }: RunningControlPlaneNode,
  rendering: Rendering,
): Change {
  const defaultPod = defaultManifests.of(intent.component);
  const rendered = rendering.of(intent.component);
  const derived = withDerivedProbes(withFilesVolume(intent, rendered), defaultPod, rendered);
  return { running, intent: withRenderedImage(derived, rendered, report) };
}
