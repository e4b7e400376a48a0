import type { remote } from "@pulumi/command";

import { hasSecretData, readManifest } from "../../../config/sources/manifest";
import { runStep, type Dependencies } from "../../engine/command";
import { Part } from "../../engine/part";
import { previewOf } from "../../render/addons/parameters";
import { addonParameters } from "../../render/kubernetes/addonParameters";
import type { Cluster } from "./cluster";

/**
 * Registers the step that installs kube-proxy, CoreDNS and the pod network. It follows `check-members`, which refuses settings that would
 * break the network of a running cluster.
 *
 * Although the step is called `addons`, the user's add-ons are applied in ../addons/manifests.ts.
 */
export function installClusterNetwork(cluster: Cluster, dependsOn: Dependencies): remote.Command {
  const { name, config } = cluster;
  const { host } = cluster.first;
  const parameters = addonParameters(cluster.settings, config, host);
  const chart = config.charts?.network;
  const installed = runStep(host.forCluster, "addons", {
    parameters,
    parent: cluster.beforeJoins,
    dependsOn,
    secret: chart !== undefined || hasSecretData(readManifest(parameters.CNI_MANIFEST).objects),
    publicOutput: true,
    runsAgainFor: { RESTORED: cluster.restoreId },
  });
  // With a chart, the step's input is secret, so a preview cannot show what changes in it. An otherwise empty component therefore gets
  // the chart's objects, without their secrets, as its inputs.
  const options = { parent: cluster.beforeJoins, dependsOn: [installed], protect: false };
  const preview = chart && previewOf(chart.contents, chart.shown.namespace);
  if (preview) new Part("PodNetwork", `${name}-pod-network`, preview, options);
  return installed;
}
