// Some minor versions of etcd can only be reached from a late patch release of the version before. This file finds the members that must
// run such an intermediate release first (docs/develop/design.md#etcd-between-minor-versions). For example, a member with 3.5.21 must run
// 3.5.32 before it gets 3.6. The step `intermediate-etcd` installs that release on a member.
import { isTree } from "../../config/common/tree";
import { loadYamlDocuments } from "../../config/common/yaml";
import { requiredIntermediateEtcd, intermediateBetween } from "../../config/facts/etcdReleases";
import { stackedEtcdRelease } from "../../config/facts/kubeadmImages";
import { etcdMembersOf, etcdVersionOf } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { StackState } from "./state";

/** An intermediate release, and the members that have a step for it. */
export interface IntermediateEtcd {
  readonly release: string;
  /** The members that still need the release. */
  readonly waiting: readonly string[];
  /**
   * The members that get the step `intermediate-etcd`: the waiting ones, and those that have run it. The latter keep the step, because
   * Pulumi would otherwise show its deletion as a change in the run after the upgrade.
   */
  readonly hosts: readonly string[];
}

/** Returns the etcd release that a stack file asks for; `undefined` for an existing etcd, and for an image whose tag is not a version. */
export function wantedEtcdRelease(spec: Spec): string | undefined {
  const { etcd, kubernetes } = spec;
  if (etcd.topology === "existing") return undefined;
  return etcd.topology === "external"
    ? etcdVersionOf(spec, etcd)
    : stackedEtcdRelease(kubernetes.version, kubernetes.cluster);
}

/** Finds the members that need an intermediate release, or have had it; `undefined` if there are none. */
export function intermediateEtcd(state: StackState, spec: Spec): IntermediateEtcd | undefined {
  const wanted = wantedEtcdRelease(spec);
  const release = wanted === undefined ? undefined : requiredIntermediateEtcd(wanted);
  if (wanted === undefined || release === undefined) return undefined;
  const hasRun = (host: string): boolean =>
    state.applied(`${host}-intermediate-etcd`)?.INTERMEDIATE_ETCD === release;
  // A member is behind if its release is too old to go to the wanted one directly.
  const isBehind = (host: string): boolean => {
    const applied = appliedRelease(state, spec, host);
    return applied !== undefined && intermediateBetween(applied, wanted) !== undefined;
  };
  const members = etcdMembersOf(spec).map(({ name }) => name);
  const hosts = members.filter((host) => hasRun(host) || isBehind(host));
  if (hosts.length === 0) return undefined;
  return { release, hosts, waiting: hosts.filter((host) => !hasRun(host)) };
}

/** Returns the intermediate release that the next run with these settings installs; `undefined` if there is none. */
export function pendingIntermediate(state: StackState, spec: Spec): string | undefined {
  const { release, waiting = [] } = intermediateEtcd(state, spec) ?? {};
  return waiting.length > 0 ? release : undefined;
}

/** Returns the etcd release that a member got in its last update or join. */
export function appliedRelease(
  state: StackState,
  { etcd }: Spec,
  host: string,
): string | undefined {
  // An external member is installed and also updated by its step `join`.
  if (etcd.topology === "external") return state.applied(`${host}-join`)?.ETCD_VERSION;
  // A stacked member has the release that kubeadm chooses for the Kubernetes version, unless the ClusterConfiguration names another.
  const { KUBERNETES_VERSION: version, KUBEADM_CONFIG = "" } =
    state.applied(`${host}-update`) ?? {};
  if (version === undefined) return undefined;
  const documents = loadYamlDocuments(KUBEADM_CONFIG).filter(isTree);
  const cluster = documents.find(({ kind }) => kind === "ClusterConfiguration");
  return stackedEtcdRelease(version, cluster ?? {});
}
