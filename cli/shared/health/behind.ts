// Finds the workers whose kubelets are older than those of the control plane nodes. `kubeadm-ha status` shows them, but not as a problem:
// either their pool holds them back, or an upgrade has not reached them yet.
import { compare, lt, valid } from "semver";

import { poolOf } from "../../../config/facts/pools";
import type { Spec } from "../../../config/schema/spec";
import { namesOf, type NodePart } from "./cluster";

/** Workers whose kubelets have the same older version for the same reason. */
export interface Behind {
  /** The pool of workers whose setting `kubeletVersion` holds them at this version; `null` if they are only waiting for their upgrade. */
  readonly pool: string | null;
  readonly kubeletVersion: string;
  readonly hosts: readonly string[];
}

/** Groups the workers that are behind the newest control plane node. @param nodes the cluster's Nodes, each with its kubelet's version. */
export function behindOf(spec: Spec, nodes: readonly NodePart[]): Behind[] {
  const versions = new Map(nodes.map(({ name, version }) => [name, valid(version)]));
  const newest = spec.controlPlanes
    .flatMap(({ name }) => versions.get(name) ?? [])
    .sort(compare)
    .at(-1);
  const groups = new Map<string, Behind & { hosts: string[] }>();
  for (const worker of spec.workers) {
    const kubeletVersion = versions.get(worker.name);
    if (!newest || !kubeletVersion || !lt(kubeletVersion, newest)) continue;
    const ownPool = poolOf(spec, worker);
    const pool = ownPool?.kubeletVersion === kubeletVersion ? ownPool.name : null;
    const key = `${kubeletVersion} ${pool ?? ""}`;
    groups.getOrInsert(key, { pool, kubeletVersion, hosts: [] }).hosts.push(worker.name);
  }
  return [...groups.values()];
}

/** Returns a line for each group, such as `w1, w2: 1.36.4, held by the pool gpu`. */
export function behindLines(behind: readonly Behind[]): string[] {
  return behind.map(({ pool, kubeletVersion, hosts }) => {
    const why = pool === null ? "not upgraded yet" : `held by the pool ${pool}`;
    return `${namesOf(hosts.map((name) => ({ name })))}: ${kubeletVersion}, ${why}`;
  });
}
