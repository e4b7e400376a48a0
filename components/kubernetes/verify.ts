import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { hasEntries, ownSettingsOf } from "../../config/facts/ownSettings";
import { allPodsOf } from "../../config/facts/staticPods";
import { nodesOf } from "../../config/facts/topology";
import { runStep } from "../engine/command";
import { outputOf } from "../engine/printed";
import { digestOf } from "../engine/standIns";
import type { Host } from "../hosts/host";
import { podNetworkOf } from "../network/podNetwork";
import { joinedNodeLines } from "../steps/records";
import type { Cluster } from "./cluster";
import { keysParameters } from "../pki/parameters";
import { membershipOf, type Members } from "./members";
import { clusterProofParameters, dualStackParameter } from "./render/clusterProof";
import { containerdConfig } from "./render/containerd";
import { initConfiguration, kubeletArguments } from "./render/kubeadm";
import { heldKubeletsParameter } from "./render/versions";

/** What the verification waits for. */
export interface Reconciled {
  /** See `reconcileMembers`, and `ControlPlanes.applyOwnSettings`, which follows it. */
  readonly nodes: remote.Command;
  /** The step that reconciles the members of an external etcd, and prints their ids. */
  readonly etcd: remote.Command | undefined;
  /** See `ControlPlanes.verifyKubelets`. */
  readonly kubelets: remote.Command | undefined;
}

/** Proves that the cluster works. The run fails if it does not. The Command prints what `parseHealth` reads. */
export function verifyCluster(
  cluster: Cluster,
  members: Members,
  reconciled: Reconciled,
): remote.Command {
  const { name, spec } = cluster;
  const { first, nodes } = members;
  const { ENDPOINT, DNS_ADDRESS, DNS_DOMAIN, POD_NETWORK, POD_NETWORK_HELP } =
    clusterProofParameters(spec);
  return runStep(
    `${name}-verify`,
    "verify",
    first.target,
    {
      KUBERNETES_VERSION: spec.kubernetes.version,
      ENDPOINT,
      DNS_ADDRESS,
      DNS_DOMAIN,
      POD_NETWORK,
      POD_NETWORK_HELP,
      ...dualStackParameter(spec),
      NODES: pulumi
        .output(
          nodes.map(({ host: { name, address, role, mode }, uid }) => ({
            name,
            address,
            role,
            uid,
            mode,
          })),
        )
        .apply(joinedNodeLines),
      ...heldKubeletsParameter(spec),
      ETCD_MEMBERS: reconciled.etcd ? outputOf(reconciled.etcd) : "",
      ...(spec.etcd.topology === "existing" && { EXISTING_ETCD: "yes" as const }),
    },
    {
      parent: cluster.afterJoins,
      runsAgainFor: {
        ...membershipOf(cluster, members),
        ...keysParameters(cluster.pki.keys),
        CONFIGURATION: configurationDigest(cluster, first),
      },
      dependsOn: [reconciled.nodes, reconciled.etcd, reconciled.kubelets],
      publicOutput: true,
    },
  );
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
function configurationDigest({ spec, config, kubeadm }: Cluster, first: Host): string {
  const texts = [
    containerdConfig(spec.containerd.settings),
    spec.containerd.package,
    // The digest is plain text in the state, and a chart's secret values could be guessed from it.
    podNetworkOf(spec).manifest(config.charts?.network?.shown.manifest ?? config.cniManifest) ?? "",
    initConfiguration(kubeadm, first),
    kubeletArguments(spec.kubernetes.kubeletArguments),
    ...(hasEntries(spec.kubernetes.patches) ? [JSON.stringify(spec.kubernetes.patches)] : []),
    ...allPodsOf(spec).map((pod) => JSON.stringify(pod)),
    ...nodesOf(spec).flatMap((node) => {
      const own = ownSettingsOf(node);
      return hasEntries(own) ? [JSON.stringify([node.name, own])] : [];
    }),
  ];
  return digestOf(texts.join(""));
}
