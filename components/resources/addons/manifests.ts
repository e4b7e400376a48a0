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
import { certificateSuffix, keysInUse } from "../../state/keyState";
import type { Cluster } from "../kubernetes/cluster";
import { caValidityHours, Certificates } from "../pki/certificates";
import { sendingHooks } from "./send";

/**
 * Applies metrics-server and the user's add-ons, and deletes the objects of removed add-ons.
 *
 * A stack that has never had metrics-server or an add-on gets no resource. Any other stack keeps the step, because objects may be left to
 * delete, for example after a failed first run or a restore.
 *
 * @param dependsOn all other steps at the end of a run.
 */
export function applyManifests(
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
  // The delivery is the text with the manifests, which a hook of send.ts copies to the host right before the step. A new or replaced step
  // gets all add-ons. An update only gets the changed ones, unless `allBecause` has a reason for all, such as a restore.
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
  // `forCluster` names the Command after the cluster, so that another control plane node can take the step over.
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
    runsAgainFor: { RESTORED: cluster.restoreId, KUBERNETES_VERSION: spec.kubernetes.version },
  });

  // The step's input is secret, so a preview cannot show its changes. Instead, an empty component for each add-on has the add-on's objects
  // as its inputs. These components depend on the step, so after a failure of the step the next preview still shows the changes.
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
 * certificate of the cluster's CA as a user. The front proxy's CA secures the same connection, so whenever the front proxy's CA is rotated
 * or extended, metrics-server gets a new CA too.
 */
function createMetricsServerManifest(
  { name: prefix, pki }: Cluster,
  nodeCount: number,
  parent: pulumi.Resource,
): pulumi.Output<string> {
  const certificates = new Certificates({ parent, prefix, isDeletable: true });
  // The suffix changes with the front proxy's CA, and resources with new names are new keys and certificates.
  const suffix = certificateSuffix(keysInUse(pki.keys, "front-proxy-ca").signer);
  const ca = certificates.authority(`metrics-server-ca${suffix}`, "metrics-server-ca");
  const leaf = certificates.leaf(`metrics-server${suffix}`, ca, {
    commonName: metricsServerHost,
    dnsNames: [metricsServerHost],
    use: "both",
    validityHours: caValidityHours,
  });
  return pulumi
    .output({ ...leaf, caCertificate: ca.certificate })
    .apply((tls) => metricsServerManifest(nodeCount, tls));
}
