import type { remote } from "@pulumi/command";

import { hasSecretData, readManifest } from "../../../config/sources/manifest";
import { runStep } from "../../engine/command";
import { Part } from "../../engine/part";
import { previewOf } from "../../render/addons/parameters";
import { addonParameters } from "../../render/kubernetes/addonParameters";
import { firstAvailable } from "../hosts/host";
import type { Cluster } from "./cluster";
import type { JoinedNode } from "./join";

/**
 * Registers the step `addons`, which installs kube-proxy, CoreDNS and the pod network. It follows the members' check, which refuses settings
 * that would break the network of a running cluster. The setting `addons` belongs to `components/addons/`.
 */
export function installClusterNetwork(
  cluster: Cluster,
  controlPlanes: readonly JoinedNode[],
): remote.Command {
  const { name, spec, config } = cluster;
  const { host, joined } = firstAvailable(controlPlanes);
  const parameters = addonParameters(cluster.settings, config, host);
  const chart = config.charts?.network;
  const installed = runStep(host.forCluster, "addons", {
    parameters,
    parent: cluster.beforeJoins,
    // A host runs one step at a time, and the add-ons must not hold up this join, for which the next control plane waits.
    // In a restore they wait for all joins, so that their failure leaves no control plane behind.
    dependsOn: spec.restore ? controlPlanes.map((node) => node.joined) : [joined],
    secret: chart !== undefined || hasSecretData(readManifest(parameters.CNI_MANIFEST).objects),
    publicOutput: true,
    runsAgainFor: { RESTORED: cluster.restoreId },
  });
  // With a chart the step's input is secret, so this shows the changes in a preview.
  const options = { parent: cluster.beforeJoins, dependsOn: [installed], protect: false };
  const shown = chart && previewOf(chart.contents, chart.shown.namespace);
  if (shown) new Part("PodNetwork", `${name}-pod-network`, shown, options);
  return installed;
}
