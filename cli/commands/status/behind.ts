// Finds the kubelets that are older than the control planes'. That is no problem: a pool holds them back, or an upgrade has not reached them.
import { compare, lt, valid } from "semver";

import { groupBy } from "../../../components/plan/groupBy";
import { poolOf } from "../../../config/facts/pools";
import type { Spec } from "../../../config/schema/spec";
import { namesOf, type NodePart } from "./cluster";

/** Workers whose kubelets have the same older version for the same reason. */
export interface Behind {
  /** The pool that holds them at this version; `null` if the stack file asks for another one. */
  readonly pool: string | null;
  readonly kubeletVersion: string;
  readonly hosts: readonly string[];
}

/** The workers that are behind, by the versions that the Nodes report. */
export function behindOf(spec: Spec, nodes: readonly NodePart[]): Behind[] {
  const versions = new Map(nodes.map(({ name, version }) => [name, valid(version)]));
  const newest = spec.controlPlanes
    .flatMap(({ name }) => versions.get(name) ?? [])
    .sort(compare)
    .at(-1);
  const workers = spec.workers.flatMap((worker) => {
    const kubeletVersion = versions.get(worker.name);
    if (!newest || !kubeletVersion || !lt(kubeletVersion, newest)) return [];
    const pool = poolOf(spec, worker);
    const holder = pool?.kubeletVersion === kubeletVersion ? pool.name : null;
    return [{ name: worker.name, pool: holder, kubeletVersion }];
  });
  return groupBy(workers, (one) => `${one.kubeletVersion} ${one.pool ?? ""}`).flatMap(([, all]) =>
    all.slice(0, 1).map(({ pool, kubeletVersion }) => ({
      pool,
      kubeletVersion,
      hosts: all.map(({ name }) => name),
    })),
  );
}

/** A line for each group. */
export function behindLines(behind: readonly Behind[]): string[] {
  return behind.map(({ pool, kubeletVersion, hosts }) => {
    const why = pool === null ? "not upgraded yet" : `held by the pool ${pool}`;
    return `${namesOf(hosts.map((name) => ({ name })))}: ${kubeletVersion}, ${why}`;
  });
}
