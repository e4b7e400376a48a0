import type { remote } from "@pulumi/command";

import { etcdImageOf } from "../../../config/facts/kubeadmImages";
import { runStep } from "../../engine/command";
import { defaultMirror, proxyExceptions } from "../../render/hosts/preparation";
import { intermediateEtcd, type IntermediateEtcd } from "../../state/intermediateEtcd";
import type { Cluster } from "./cluster";

/** The intermediate release of a stacked etcd; `undefined` if no control plane has a step for one. */
export function stackedIntermediate({ state, spec }: Cluster): IntermediateEtcd | undefined {
  if (spec.etcd.topology !== "stacked") return undefined;
  return intermediateEtcd(state, spec);
}

/**
 * Gives one member of a stacked etcd after the other the release that it must run before the wanted one.
 *
 * @param prepared the control planes' last steps before their updates.
 * @returns the last Command, which is `checked` if no member needs such a release.
 */
export function installIntermediateEtcd(
  cluster: Cluster,
  checked: remote.Command,
  prepared: readonly remote.Command[],
): remote.Command {
  const intermediate = stackedIntermediate(cluster);
  if (intermediate === undefined) return checked;
  const { spec } = cluster;
  const { release } = intermediate;
  return intermediate.hosts.reduce((previous, name) => {
    const host = cluster.hosts.get({ name });
    return cluster.turns.take(host, "intermediate-etcd", [previous, ...prepared], (dependsOn) =>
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
  }, checked);
}
