// Lets the user undo a failed run by reverting the stack file (docs/develop/design.md#setting-the-stack-file-back).
//
// Pulumi keeps the inputs of a step's last success. If an update from A to B fails halfway and the user goes back to A, Pulumi sees no
// change, and the half-made B would stay. So each run records a digest of what it asks of each part (a host, the cluster or the add-ons),
// once when it begins and once when it ends. Where the two records differ, a later run that asks for something else repeats the part's
// steps.
//
//   run 1 asks for A, and succeeds:   begun = A, ended = A
//   run 2 asks for B, and fails:      begun = B, ended = A   (the part is unfinished)
//   run 3 asks for A again:           the part gets a new number in `repeats`, which its steps have as an input, so they run again
import { sha256Of } from "../../config/common/sha256";
import { forwardedPortsOf } from "../../config/facts/forwardedPorts";
import {
  hostEntriesOf,
  loadBalancerOnControlPlanes,
  nodesOf,
  type HostEntry,
} from "../../config/facts/topology";
import { imagesConfiguration } from "../render/kubernetes/kubeadm";
import { summariesOf } from "../state/addonSummaries";
import type { RunRecord, Runs } from "../state/state";
import { addonsPart, clusterPart } from "../steps/repeats";
import type { Wanted } from "./wanted";

/** What the runs since the last successful one mean for this run. */
export interface Unfinished {
  /** The parts that an unfinished run may have changed halfway. */
  readonly parts: ReadonlySet<string>;
  /** The parts whose steps run again, because the unfinished run asked for something other than this run does. */
  readonly repeated: ReadonlySet<string>;
  /** The repeated parts for which the stack file is back at what the last successful run asked. */
  readonly setBack: ReadonlySet<string>;
  /** What this run records. */
  readonly next: { readonly begun: RunRecord; readonly ended: RunRecord };
}

/**
 * Finds the parts whose steps have to run again.
 *
 * @param asked the digest of what this run asks of each part: see {@link askedOf}.
 * @param postponed the parts that cannot run now. They stay unfinished for a later run.
 */
export function unfinishedOf(
  { begun, ended }: Runs,
  asked: RunRecord["asked"],
  postponed: readonly string[] = [],
): Unfinished {
  const lastBegun = begun ?? { asked: {}, repeats: {}, count: 0 };
  // A repetition is pending if a run has begun it, and no run has ended since.
  const hasPendingRepetition = (part: string): boolean =>
    lastBegun.repeats[part] !== ended?.repeats[part];
  const isUnfinished = (part: string): boolean =>
    lastBegun.asked[part] !== ended?.asked[part] || hasPendingRepetition(part);
  // A state without a record, such as that of a new cluster, has nothing unfinished.
  const parts = begun === undefined ? [] : Object.keys(asked).filter(isUnfinished);

  // If this run asks for the same as the unfinished run, Pulumi retries the failed steps by itself.
  const newlyRepeated = parts.filter(
    (part) => lastBegun.asked[part] !== asked[part] && !postponed.includes(part),
  );
  // The parts that are repeated now share the next number. The other parts keep their numbers, because a change would run their steps.
  const count = lastBegun.count + (newlyRepeated.length > 0 ? 1 : 0);
  const keptRepeats = Object.entries(lastBegun.repeats).filter(([part]) => part in asked);
  const newRepeats = newlyRepeated.map((part) => [part, count] as const);
  const repeats = Object.fromEntries([...keptRepeats, ...newRepeats]);

  // A postponed part gets two different words in place of its digest, one in each record, so that the next run still finds it unfinished.
  const recordWith = (postponedDigest: string): RunRecord => ({
    asked: { ...asked, ...Object.fromEntries(postponed.map((part) => [part, postponedDigest])) },
    repeats,
    count,
  });
  const repeated = [...newlyRepeated, ...parts.filter(hasPendingRepetition)];
  return {
    parts: new Set(parts),
    repeated: new Set(repeated),
    setBack: new Set(repeated.filter((part) => asked[part] === ended?.asked[part])),
    next: { begun: recordWith("postponed"), ended: recordWith("unknown") },
  };
}

/** Leaves a setting out of a digest, because JSON drops a key with this value. */
const omitted = undefined;

/** Returns the stack file without the settings of `kubernetes` that leave nothing on a host. */
function withoutRunConditions(spec: Wanted["spec"]) {
  // Except for `workersAtOnce`, `rollout` has the conditions for disturbing a node. A user edits those to continue after a stop, which must
  // repeat no step. `drainSeconds` is fixed at its default only because the digests of earlier releases include that key.
  const rollout = { workersAtOnce: spec.kubernetes.rollout.workersAtOnce, drainSeconds: 300 };
  // `accept` only lists what a rollback may lose, so it is left empty.
  const rollback = spec.kubernetes.rollback && { ...spec.kubernetes.rollback, accept: [] };
  return { ...spec, kubernetes: { ...spec.kubernetes, rollout, rollback } };
}

/**
 * Returns a digest of what a stack file asks of each part. A setting counts for every part, unless it is `omitted` here. For example, a
 * worker's digest has no `backup`, so reverting a failed change of `backup` repeats no step on a worker.
 */
export function askedOf(wanted: Wanted): RunRecord["asked"] {
  const { cniManifest, secretFiles } = wanted;
  const spec = withoutRunConditions(wanted.spec);
  const clusterSettings = {
    ...spec,
    addons: omitted,
    addonsMayDelete: omitted,
    metricsServer: omitted,
    ingress: omitted,
    localStorage: omitted,
    protect: omitted,
    // The workers' entries have the settings of their pools.
    pools: omitted,
    workers: spec.workers.map((worker) => ({ ...worker, pool: omitted })),
  };
  const addresses = (hosts: readonly HostEntry["host"][]): string[] =>
    hosts.map(({ name, address }) => `${name} ${address}`);

  // The hosts' digests begin with these settings, and each role blanks out or adds some more.
  const hostSettings = {
    ...clusterSettings,
    restore: omitted,
    adopt: omitted,
    controlPlanes: omitted,
    workers: omitted,
    // With `hostsEntries`, each host has all nodes in its /etc/hosts.
    hostsFile: spec.network.hostsEntries && addresses(nodesOf(spec)),
  };
  const { version, cluster } = spec.kubernetes;
  const workerDigest = digest({
    ...hostSettings,
    loadBalancer: omitted,
    etcd: omitted,
    backup: omitted,
    staticPods: omitted,
    kubernetes: {
      ...spec.kubernetes,
      // Of kubeadm's ClusterConfiguration, only the settings for images reach a worker.
      cluster: imagesConfiguration(version, cluster),
      files: omitted,
      patches: omitted,
      kubeProxy: omitted,
    },
  });
  const ports = forwardedPortsOf(wanted.spec).map((port) => ({
    ...port,
    nodes: addresses(port.nodes),
  }));
  const balancerDigest = digest([
    {
      ...hostSettings,
      kubernetes: omitted,
      containerd: omitted,
      nodes: omitted,
      staticPods: omitted,
    },
    addresses(spec.controlPlanes),
    ...ports,
  ]);
  const controlPlaneDigest = digest([
    hostSettings,
    addresses(spec.controlPlanes),
    secretFiles,
    ...(loadBalancerOnControlPlanes(spec) ? ports : []),
  ]);
  const digestByRole = {
    worker: workerDigest,
    "load-balancer": balancerDigest,
    etcd: controlPlaneDigest,
    "control-plane": controlPlaneDigest,
  };
  const hostDigests = hostEntriesOf(spec).map(({ host, role }) => {
    // Labels, taints and the like are set on the Node by a step of the cluster, and leave nothing on the host.
    const entry = {
      ...host,
      labels: omitted,
      taints: omitted,
      zone: omitted,
      schedulable: omitted,
      pool: omitted,
    };
    return [host.name, digest([digestByRole[role], entry])] as const;
  });
  return {
    [clusterPart]: digest([clusterSettings, cniManifest]),
    [addonsPart]: digest([summariesOf(wanted), spec.addonsMayDelete, spec.metricsServer]),
    ...Object.fromEntries(hostDigests),
  };
}

function digest(value: unknown): string {
  return sha256Of(JSON.stringify(value)).slice(0, 12);
}
