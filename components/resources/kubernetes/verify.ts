import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { hasEntries, ownSettingsOf } from "../../../config/facts/ownSettings";
import { allPodsOf } from "../../../config/facts/staticPods";
import { nodesOf } from "../../../config/facts/topology";
import { runStep, type After } from "../../engine/command";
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
import { membershipOf, type Members } from "./members";

/**
 * Proves that the cluster works. The run fails if it does not. The Command prints what `parseHealth` reads.
 *
 * @param etcdReconciled the step that reconciles the members of an external etcd, and prints their ids.
 */
export function verifyCluster(
  cluster: Cluster,
  members: Members,
  dependsOn: After,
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
      ...membershipOf(cluster, members),
      ...keysParameters(cluster.pki.keys),
      CONFIGURATION: configurationDigest(cluster),
    },
    dependsOn: [...dependsOn, etcdReconciled],
    publicOutput: true,
  });
}

/**
 * Registers the resource that carries the setting `protect`. Pulumi deletes it first, because it depends on all hosts. So where it
 * is protected, no host is cleaned, not even by a run without a preview.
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

/** Changes with every setting that could keep the cluster from working. */
function configurationDigest({ spec, config, kubeadm, first }: Cluster): string {
  const texts = [
    containerdConfig(spec.containerd.settings),
    spec.containerd.package,
    // The digest is plain text in the state, and a chart's secret values could be guessed from it.
    podNetworkOf(spec).manifest(config.charts?.network?.shown.manifest ?? config.cniManifest) ?? "",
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
