// The line of a plan about the release that etcd needs before its next minor version.
import { intermediateEtcd, wantedEtcdRelease } from "../../state/intermediateEtcd";
import { action, onHosts, type Action } from "../plan";
import type { Situation } from "../situation";
import { ofHosts } from "../words";

/** The restarts of etcd's members for an intermediate release. */
export function intermediateEtcdActions({ state, wanted, kept, isAlone }: Situation): Action[] {
  const { spec } = wanted;
  const { release, waiting = [] } = intermediateEtcd(state, spec) ?? {};
  const hosts = waiting.filter((name) => kept.some(({ host }) => host.name === name));
  if (hosts.length === 0) return [];
  const isStacked = spec.etcd.topology === "stacked";
  const text = `first restart ${ofHosts("etcd member", hosts)}: etcd must run ${release} before ${wantedEtcdRelease(spec)}`;
  return [
    action("upgrade", text, hosts, {
      restarts: onHosts(hosts, isStacked ? ["etcd", "kube-apiserver"] : ["etcd"]),
      // The kubelet is stopped while a static pod is replaced.
      mayRestart: onHosts(isStacked ? hosts : [], ["kubelet"]),
      apiAway: isAlone.etcd,
    }),
  ];
}
