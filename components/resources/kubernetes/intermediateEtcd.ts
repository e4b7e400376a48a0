// Some upgrades of etcd to the next minor version are only safe from a late patch release of the present version. The members then run that
// "intermediate" release first (docs/develop/design.md#etcd-between-minor-versions). This file registers the steps for a stacked etcd.
import type { remote } from "@pulumi/command";

import { etcdImageOf } from "../../../config/facts/kubeadmImages";
import { runStep } from "../../engine/command";
import { defaultMirror, proxyExceptions } from "../../render/hosts/preparation";
import { intermediateEtcd, type IntermediateEtcd } from "../../state/intermediateEtcd";
import type { Cluster } from "./cluster";

/** Returns the intermediate release of a stacked etcd, with the members that need it or have had it; `undefined` if there are none. */
export function stackedIntermediate({ state, spec }: Cluster): IntermediateEtcd | undefined {
  if (spec.etcd.topology !== "stacked") return undefined;
  return intermediateEtcd(state, spec);
}

/**
 * Installs the intermediate release on one member after the other.
 *
 * @param previous the step that the first member waits for.
 * @param prepared the steps that must end before any control plane node changes, such as the installation of its secrets.
 * @returns the last Command, which is `previous` if no member needs such a release.
 */
export function installIntermediateEtcd(
  cluster: Cluster,
  previous: remote.Command,
  prepared: readonly remote.Command[],
): remote.Command {
  const intermediate = stackedIntermediate(cluster);
  if (intermediate === undefined) return previous;
  const { spec } = cluster;
  const { release } = intermediate;
  let last = previous;
  for (const name of intermediate.hosts) {
    const host = cluster.hosts.get({ name });
    // The step stops the kubelet, so it needs a turn.
    last = cluster.turns.take(host, "intermediate-etcd", [last, ...prepared], (dependsOn) =>
      runStep(host, "intermediate-etcd", {
        parameters: {
          ADDRESS: host.address,
          ETCD_TOPOLOGY: "stacked",
          INTERMEDIATE_ETCD: release,
          IMAGE: etcdImageOf(release, spec.kubernetes.version, spec.kubernetes.cluster),
          REGISTRY_MIRROR: defaultMirror(spec),
          PROXY_EXCEPTIONS: proxyExceptions(spec).join(","),
        },
        parent: cluster.beforeJoins,
        dependsOn,
      }),
    );
  }
  return last;
}
