// Lets the user undo a failed run by reverting the stack file (docs/develop/design.md#setting-the-stack-file-back).
//
// Pulumi keeps the inputs of a step's last success. If an update from A to B fails halfway and the user goes back to A, Pulumi sees no
// change, and the half-made B would stay. So each run records a digest of the settings that it asks of each part. A part is one host, the
// cluster or the add-ons. The run writes one record when it begins, and one when it ends. A part whose two records differ is unfinished.
// If a later run asks for other settings than the failed run did, it repeats the steps of that part.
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
  /** The two records that this run writes, at its beginning and at its end. */
  readonly next: { readonly begun: RunRecord; readonly ended: RunRecord };
}

/**
 * Finds the parts whose steps have to run again.
 *
 * @param asked the digest of what this run asks of each part: see {@link askedOf}.
 * @param postponed the hosts whose steps should be repeated, but that do not answer now. They stay unfinished for a later run.
 */
export function unfinishedOf(
  { begun, ended }: Runs,
  asked: RunRecord["asked"],
  postponed: readonly string[] = [],
): Unfinished {
  const lastBegun = begun ?? { asked: {}, repeats: {}, count: 0 };
  // A repetition is pending if the run that was to repeat the part has failed too.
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
  // Pulumi runs a step again when one of its inputs changes. So to repeat a part, its entry in `repeats` gets a number that was never used
  // before. All other parts keep their numbers, or their steps would run again too.
  const count = lastBegun.count + (newlyRepeated.length > 0 ? 1 : 0);
  const keptRepeats = Object.entries(lastBegun.repeats).filter(([part]) => part in asked);
  const newRepeats = newlyRepeated.map((part) => [part, count] as const);
  const repeats = Object.fromEntries([...keptRepeats, ...newRepeats]);

  // A postponed part must look unfinished to the next run, even if this run succeeds. So its two records get different values in place of
  // a digest, "postponed" and "unknown". Only the difference matters.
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

/** Returns the stack file without the settings that only say when a run may go on. They leave nothing on a host. */
function withoutRunConditions(spec: Wanted["spec"]) {
  // Most of `rollout` says when a node may be disturbed. A user edits that after a run has stopped, and such an edit must repeat no step.
  // `drainSeconds` stays, with its default as a constant, only so that the digests equal those that earlier releases have recorded.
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
  // Existing stacks have these digests in their states, so a change to this function makes unchanged settings look changed.
  const spec = withoutRunConditions(wanted.spec);
  const clusterSettings = {
    ...spec,
    addons: omitted,
    addonsMayDelete: omitted,
    metricsServer: omitted,
    ingress: omitted,
    localStorage: omitted,
    protect: omitted,
    // The settings of a pool are already merged into its workers' entries, so neither the pools nor their names count.
    pools: omitted,
    workers: spec.workers.map((worker) => ({ ...worker, pool: omitted })),
  };
  const addresses = (hosts: readonly HostEntry["host"][]): string[] =>
    hosts.map(({ name, address }) => `${name} ${address}`);

  // The settings that count for all hosts. Each role below omits or adds some more.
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
  // An etcd host has no digest of its own, and counts the same settings as a control plane node.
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
