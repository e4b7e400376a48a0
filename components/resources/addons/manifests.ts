// Registers the step that applies add-ons, which are the user's manifests and charts, at the end of a run.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { nodesOf } from "../../../config/facts/topology";
import { readContents } from "../../../config/sources/addonContents";
import { runStep, type Dependencies } from "../../engine/command";
import { hooksOption } from "../../engine/hooks";
import { Part } from "../../engine/part";
import { deliveryOf } from "../../render/addons/delivery";
import { dueAddons } from "../../render/addons/due";
import { metricsServerHost, metricsServerManifest } from "../../render/addons/metricsServer";
import {
  manifestParameters,
  metricsServerWithoutKeys,
  previewOf,
} from "../../render/addons/parameters";
import { appliedAddons, contentsOf, summariesOf } from "../../state/addonSummaries";
import { issuedHoursOf } from "../../state/certificateLifetime";
import { certificateSuffix, keysInUse } from "../../state/keyState";
import type { Cluster } from "../kubernetes/cluster";
import { Certificates } from "../pki/certificates";
import { sendingHooks } from "./send";

/**
 * Applies metrics-server and the user's add-ons, and deletes the objects of removed add-ons.
 *
 * The step is left out (`undefined`) only if the stack has never had metrics-server or an add-on. After the last one is removed, the step
 * stays, because objects may be left to delete, for example after a failed first run or a restore.
 *
 * @param dependsOn all other steps at the end of a run.
 */
export function applyManifestsIfAny(
  cluster: Cluster,
  dependsOn: Dependencies,
): remote.Command | undefined {
  const { name, spec, state, config } = cluster;
  const firstControlPlane = cluster.first.host;
  const wantsManifests = spec.metricsServer || config.addons.length > 0;
  const hadManifests = state.has("manifests");
  if (!wantsManifests && !hadManifests) return undefined;
  const parent = new Part("Manifests", `${name}-manifests`, {}, { parent: cluster.parent });
  const wanted = summariesOf(config);
  // The manifests can be large and secret, so the step's parameters only have a summary of each add-on (`wanted`). The manifests travel in
  // a separate text, the delivery, which a Pulumi hook (send.ts) copies to the host right before the step.
  // The delivery marks which add-ons are `due`, that is, must be applied. If Pulumi creates or replaces the step (`isNew`), all are due.
  // Otherwise only the changed ones are, unless `allBecause` names a reason to apply all, such as a restore.
  const buildDelivery = (isNew: boolean): string => {
    const { addons, allBecause } = dueAddons(state, spec, wanted);
    return deliveryOf(config.addons, {
      wanted,
      former: appliedAddons(state).summaries,
      due: isNew ? wanted : addons,
      isMetricsDue: isNew || allBecause !== undefined,
      formerMetrics: state.applied("apply-manifests")?.METRICS_SERVER ?? "",
    });
  };
  const applied = runStep(firstControlPlane.forCluster, "apply-manifests", {
    parameters: manifestParameters(spec, wanted, (nodes) =>
      createMetricsServerManifest(cluster, nodes, parent),
    ),
    parent,
    dependsOn,
    secret: true,
    publicOutput: true,
    options: hooksOption(parent, () =>
      sendingHooks(name, config, firstControlPlane.target.host.name, buildDelivery),
    ),
    // The step runs again after a restore of etcd, and after an upgrade.
    runsAgainFor: { RESTORED: cluster.restoreId, KUBERNETES_VERSION: spec.kubernetes.version },
  });

  // The step's input is secret, so a preview cannot show its changes. Instead, each add-on gets a Part whose inputs are the add-on's
  // objects. The Parts depend on the step. If the step fails, Pulumi does not update them, and the next preview still shows the changes.
  const showInPreview = (type: string, suffix: string, shown: pulumi.Inputs): void => {
    new Part(type, `${name}-${suffix}`, shown, { parent, dependsOn: [applied], protect: false });
  };
  if (spec.metricsServer) {
    const manifest = metricsServerWithoutKeys(nodesOf(spec).length);
    showInPreview(
      "MetricsServer",
      "metrics-server",
      previewOf(readContents({ name: "", manifest })),
    );
  }
  for (const addon of config.addons) {
    showInPreview(
      "Addon",
      `addon-${addon.name}`,
      previewOf(contentsOf(addon, config.charts), addon.namespace),
    );
  }
  return applied;
}

/**
 * Returns the manifest of metrics-server, with its certificate. metrics-server has a CA of its own, because Kubernetes would accept a
 * certificate of the cluster's CA as a user's login.
 *
 * The API server's connection to metrics-server is secured by this CA, and by the front proxy's CA. So whenever the front proxy's CA is
 * rotated or extended, metrics-server gets a new CA too, which lasts at least as long.
 */
function createMetricsServerManifest(
  { name: prefix, pki }: Cluster,
  nodeCount: number,
  parent: pulumi.Resource,
): pulumi.Output<string> {
  const certificates = new Certificates({ parent, prefix, isDeletable: true });
  // The suffix changes with the front proxy's CA. Pulumi then sees resources with new names, and generates new keys and certificates.
  const { signer } = keysInUse(pki.keys, "front-proxy-ca");
  const suffix = certificateSuffix(signer);
  const caName = `metrics-server-ca${suffix}`;
  const ca = certificates.authority(caName, "metrics-server-ca", caName, issuedHoursOf(signer));
  const leaf = certificates.leaf(`metrics-server${suffix}`, ca, {
    commonName: metricsServerHost,
    dnsNames: [metricsServerHost],
    use: "both",
  });
  return pulumi
    .output({ ...leaf, caCertificate: ca.certificate })
    .apply((tls) => metricsServerManifest(nodeCount, tls));
}
