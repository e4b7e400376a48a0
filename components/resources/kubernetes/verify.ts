// The smoke test at the end of a run, and the resource that protects a working cluster from `pulumi destroy`.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { hasEntries, ownSettingsOf } from "../../../config/facts/ownSettings";
import { allPodsOf } from "../../../config/facts/staticPods";
import { nodesOf } from "../../../config/facts/topology";
import { runStep, type Dependencies } from "../../engine/command";
import { digestOf } from "../../engine/placeholders";
import { outputOf } from "../../engine/printed";
import { podNetworkOf } from "../../network/podNetwork";
import { keysParameters } from "../../render/keys/parameters";
import { containerdConfig } from "../../render/kubernetes/containerd";
import { initConfiguration, kubeletArguments } from "../../render/kubernetes/kubeadm";
import { smokeTestParameters } from "../../render/kubernetes/smokeTest";
import { heldKubeletsParameter } from "../../render/kubernetes/versions";
import { yesIf } from "../../steps/definition";
import { joinedNodeLines } from "../../text/records";
import type { Cluster } from "./cluster";
import { rerunTriggersOf, type ClusterMembers } from "./members";
import { warnOfMissingVolumes } from "./restoredVolumes";

/**
 * Registers the smoke test, which fails the run if the cluster does not work. `parseHealth` turns its output into the stack's `health`.
 *
 * @param etcdReconciled the step that reconciles the members of an external etcd, and prints their ids; `undefined` without such an etcd.
 */
export function verifyCluster(
  cluster: Cluster,
  members: ClusterMembers,
  dependsOn: Dependencies,
  etcdReconciled: remote.Command | undefined,
): remote.Command {
  const { spec, first } = cluster;
  const nodes = members.nodes.map(({ host: { name, address, role, mode }, uid }) => {
    return { name, address, role, uid, mode };
  });
  return runStep(first.host.forCluster, "verify", {
    parameters: {
      KUBERNETES_VERSION: spec.kubernetes.version,
      ...smokeTestParameters(spec),
      NODES: pulumi.output(nodes).apply(joinedNodeLines),
      ...heldKubeletsParameter(spec),
      ETCD_MEMBERS: etcdReconciled ? outputOf(etcdReconciled) : "",
      EXISTING_ETCD: yesIf(spec.etcd.topology === "existing"),
    },
    parent: cluster.afterJoins,
    runsAgainFor: {
      ...rerunTriggersOf(cluster, members),
      ...keysParameters(cluster.pki.keys),
      CONFIGURATION: configurationDigest(cluster),
    },
    dependsOn: [...dependsOn, etcdReconciled],
    // The output becomes the stack's `health`, and so must not be a secret.
    publicOutput: true,
    options: warnOfMissingVolumes(cluster),
  });
}

/**
 * Registers the resource that carries the setting `protect`: a random id whose value is not used. Through the smoke test it depends on all
 * hosts, so Pulumi must delete it before any teardown. While it is protected, no host is erased, not even by a run without a preview.
 */
export function protectCluster(
  { name, spec, afterJoins }: Cluster,
  verified: remote.Command,
): void {
  new random.RandomId(
    `${name}-protection`,
    { byteLength: 4 },
    { parent: afterJoins, protect: spec.protect, dependsOn: [verified], ignoreChanges: ["*"] },
  );
}

/** Returns a digest of every setting that could keep the cluster from working, so that the smoke test runs again when one changes. */
function configurationDigest({ spec, config, kubeadm, first }: Cluster): string {
  // The state has the digest in plain text, so a chart's secret values must stay out of it: they could be guessed from the digest.
  const chartWithoutSecrets = config.charts?.network?.shown.manifest;
  const texts = [
    containerdConfig(spec.containerd.settings),
    spec.containerd.package,
    podNetworkOf(spec).manifest(chartWithoutSecrets ?? config.cniManifest) ?? "",
    initConfiguration(kubeadm, first.host),
    kubeletArguments(spec.kubernetes.kubeletArguments),
    ...(hasEntries(spec.kubernetes.patches) ? [JSON.stringify(spec.kubernetes.patches)] : []),
    ...allPodsOf(spec).map((pod) => JSON.stringify(pod)),
    ...nodesOf(spec).flatMap((node) => {
      const ownSettings = ownSettingsOf(node);
      return hasEntries(ownSettings) ? [JSON.stringify([node.name, ownSettings])] : [];
    }),
  ];
  return digestOf(texts.join(""));
}
