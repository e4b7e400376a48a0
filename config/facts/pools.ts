// A pool is a group of workers with shared settings. These are merged into the workers' entries when the stack file is read, so other code
// sees ordinary workers. No step on a worker gets the pool's name. So moving a worker to a pool with equal settings changes nothing on it.
import { isTree, type Tree } from "../common/tree";
import type { NodeNeeds } from "../schema/nodeNeeds";
import type { HostAddress, PoolSpec, Spec, WorkerSpec } from "../schema/spec";
import { hasEntries } from "./ownSettings";

type Pools = Pick<Spec, "pools">;

/** The entry of any host. Only a worker's entry can name a pool. */
type PoolCandidate = HostAddress & Pick<WorkerSpec, "pool">;

/** The label that a Node gets for the `zone` in its entry. */
export const zoneLabel = "topology.kubernetes.io/zone";

/** The name of the pool in an entry; `undefined` if it has none. */
export function poolNameOf({ pool }: PoolCandidate): string | undefined {
  return pool;
}

/** The pool that an entry names; `undefined` if it names none, or one that does not exist. */
export function poolOf({ pools }: Pools, entry: PoolCandidate): PoolSpec | undefined {
  return pools?.find(({ name }) => name === entry.pool);
}

/** The pools, each with its path in the stack file. */
export function poolEntriesOf({ pools = [] }: Pools): { path: string; pool: PoolSpec }[] {
  return pools.map((pool, i) => ({ path: `pools[${i}]`, pool }));
}

/** A pool whose kubelets are held at an older version than the cluster's. Plans print these fields, so do not change them. */
export interface HeldPool {
  readonly pool: string;
  readonly kubeletVersion: string;
  /** The names of the pool's workers. */
  readonly hosts: readonly string[];
}

/** The pools that have workers and an older `kubeletVersion`. A pool whose version equals the cluster's is not held back. */
export function heldPoolsOf(spec: Pick<Spec, "pools" | "workers" | "kubernetes">): HeldPool[] {
  const { version } = spec.kubernetes;
  return (spec.pools ?? []).flatMap(({ name: pool, kubeletVersion = version }) => {
    const hosts = workersIn(spec, pool);
    const isHeld = kubeletVersion !== version && hosts.length > 0;
    return isHeld ? [{ pool, kubeletVersion, hosts }] : [];
  });
}

/** Merges each pool's settings into its workers' entries. A worker only gets `kubeletVersion` while it is held back. */
export function withPoolsApplied(spec: Spec): Spec {
  const held = heldPoolsOf(spec);
  const workers = spec.workers.map((worker) => {
    const kubeletVersion = held.find(({ pool }) => pool === worker.pool)?.kubeletVersion;
    return { ...withPool(worker, poolOf(spec, worker)), ...(kubeletVersion && { kubeletVersion }) };
  });
  return { ...spec, workers };
}

/**
 * Returns a worker's entry as if the user had written the pool's settings into it. Even the order of the keys must be the same, because
 * steps and digests get the entry as text, and another text would run steps again.
 */
function withPool(worker: WorkerSpec, pool: PoolSpec | undefined): WorkerSpec & NodeNeeds {
  if (pool === undefined) return worker;
  const { labels, taints, kubelet, kubeletArguments, containerdSettings, ...host } = worker;
  // On a Node, a zone label in `labels` wins over the entry's `zone`. The pool's label must not beat a worker's `zone`, so it is dropped.
  const inheritedLabels = Object.entries(pool.labels).filter(
    ([key]) => key !== zoneLabel || host.zone === undefined,
  );
  const inheritedTaints = pool.taints.filter(
    ({ key, effect }) => !taints.some((own) => own.key === key && own.effect === effect),
  );
  return {
    ...host,
    labels: mergedSettings(Object.fromEntries(inheritedLabels), labels),
    taints: [...inheritedTaints, ...taints],
    // Each of the next three keys is only added if the pool or the worker has it.
    ...((pool.kubelet ?? kubelet) && { kubelet: mergedSettings(pool.kubelet, kubelet) }),
    ...((pool.kubeletArguments ?? kubeletArguments) && {
      kubeletArguments: mergedSettings(pool.kubeletArguments, kubeletArguments),
    }),
    ...((pool.containerdSettings ?? containerdSettings) && {
      containerdSettings: mergedSettings(pool.containerdSettings, containerdSettings),
    }),
    ...(pool.packages && { packages: pool.packages }),
    ...(pool.kernelModules && { kernelModules: pool.kernelModules }),
    ...(pool.sysctls && { sysctls: pool.sysctls }),
  };
}

/**
 * Merges a worker's own settings over its pool's. Maps are merged key by key, and any other value of the worker replaces the pool's.
 *
 * Pulumi sorts the keys of each map in the stack file. A merged map is sorted too, so that it equals the same map written into one entry.
 * If only one side has keys, their order stays.
 */
function mergedSettings<T extends Tree>(poolSettings: T | undefined, own: T | undefined): T {
  if (!hasEntries(poolSettings) || !hasEntries(own)) return { ...poolSettings, ...own } as T;
  const entries = Object.entries({ ...poolSettings, ...own }).map(([key, value]) => {
    const poolValue = poolSettings[key];
    const ownValue = own[key];
    return [
      key,
      isTree(poolValue) && isTree(ownValue) ? mergedSettings(poolValue, ownValue) : value,
    ] as const;
  });
  return Object.fromEntries(entries.sort(([left], [right]) => (left < right ? -1 : 1))) as T;
}

/** The pools whose `workersAtOnce` is lower than the limit for all workers, each with that number and the names of its workers. */
export function limitingPoolsOf(
  spec: Spec,
): { readonly name: string; readonly limit: number; readonly workers: readonly string[] }[] {
  // A pool's limit can only be stricter than the shared limit. Otherwise each new pool would raise the number of workers drained together.
  const sharedLimit = spec.kubernetes.rollout.workersAtOnce;
  return (spec.pools ?? []).flatMap(({ name, workersAtOnce: limit = sharedLimit }) =>
    limit < sharedLimit ? [{ name, limit, workers: workersIn(spec, name) }] : [],
  );
}

/** The names of a pool's workers, in the order of the stack file. */
export function workersIn({ workers }: Pick<Spec, "workers">, pool: string): string[] {
  return workers.filter((worker) => worker.pool === pool).map(({ name }) => name);
}

/**
 * Enforces the pools' `workersAtOnce`: maps a worker's name to the name of the worker whose turn must end before its own begins. With the
 * limit 2 and the workers a, b, c and d, c waits for a, and d waits for b.
 *
 * @param hosts the hosts that have a turn. Other workers are left out of the queue.
 */
export function poolPredecessorsOf(
  spec: Spec,
  hosts: readonly HostAddress[],
): ReadonlyMap<string, string> {
  const names = new Set(hosts.map(({ name }) => name));
  return new Map(
    limitingPoolsOf(spec).flatMap(({ limit, workers }) => {
      const queue = workers.filter((name) => names.has(name));
      return queue.slice(limit).map((name, i) => [name, queue[i] ?? ""] as const);
    }),
  );
}
