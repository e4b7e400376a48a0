// Makes setting the stack file back a way out (docs/develop/design.md#setting-the-stack-file-back). Pulumi keeps the inputs of a step's last
// success. A step that has failed halfway would therefore not run for the former file, and its changes would stay.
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
  /** The parts that such a run may have changed halfway. */
  readonly parts: ReadonlySet<string>;
  /** The parts whose steps run once more, because that run has asked for something else than this one. */
  readonly repeated: ReadonlySet<string>;
  /** The repeated parts of which this run asks what the last successful run has asked. */
  readonly setBack: ReadonlySet<string>;
  /** What this run records. */
  readonly next: { readonly begun: RunRecord; readonly ended: RunRecord };
}

/**
 * Finds the parts that have to run once more.
 *
 * @param asked see {@link askedOf}.
 * @param postponed parts that cannot run now. They stay unfinished for a later run.
 */
export function unfinishedOf(
  { begun, ended }: Runs,
  asked: RunRecord["asked"],
  postponed: readonly string[] = [],
): Unfinished {
  const before = begun ?? { asked: {}, repeats: {}, count: 0 };
  const isPending = (part: string): boolean => before.repeats[part] !== ended?.repeats[part];
  const parts = Object.keys(asked).filter(
    (part) => begun !== undefined && (before.asked[part] !== ended?.asked[part] || isPending(part)),
  );
  const newlyRepeated = parts.filter(
    (part) => before.asked[part] !== asked[part] && !postponed.includes(part),
  );
  const count = before.count + (newlyRepeated.length > 0 ? 1 : 0);
  const repeats = Object.fromEntries([
    ...Object.entries(before.repeats).filter(([part]) => part in asked),
    ...newlyRepeated.map((part) => [part, count] as const),
  ]);
  const recordWith = (mark: string): RunRecord => ({
    asked: { ...asked, ...Object.fromEntries(postponed.map((part) => [part, mark])) },
    repeats,
    count,
  });
  const repeated = [...newlyRepeated, ...parts.filter(isPending)];
  return {
    parts: new Set(parts),
    repeated: new Set(repeated),
    setBack: new Set(repeated.filter((part) => asked[part] === ended?.asked[part])),
    next: { begun: recordWith("postponed"), ended: recordWith("unknown") },
  };
}

/** The digests of what a stack file asks of each part. A setting counts for every part, unless it is known not to concern it. */
export function askedOf(wanted: Wanted): RunRecord["asked"] {
  const { cniManifest, secretFiles } = wanted;
  const none = undefined;
  // The conditions of turns leave nothing on a host, and editing them is how a user goes on after a stop. The digests of
  // earlier releases have `drainSeconds`, so its default stays in them.
  const rollout = {
    workersAtOnce: wanted.spec.kubernetes.rollout.workersAtOnce,
    drainSeconds: 300,
  };
  // Nor does the list of what a rollback may lose leave anything on a host.
  const rollback = wanted.spec.kubernetes.rollback && {
    ...wanted.spec.kubernetes.rollback,
    accept: [],
  };
  const kubernetes = { ...wanted.spec.kubernetes, rollout, rollback };
  const spec = { ...wanted.spec, kubernetes };
  const clusterSettings = {
    ...spec,
    addons: none,
    addonsMayDelete: none,
    metricsServer: none,
    ingress: none,
    localStorage: none,
    protect: none,
    // The workers' entries have the settings of their pools.
    pools: none,
    workers: spec.workers.map((worker) => ({ ...worker, pool: none })),
  };
  const addresses = (hosts: readonly HostEntry["host"][]): string[] =>
    hosts.map(({ name, address }) => `${name} ${address}`);
  const hostSettings = {
    ...clusterSettings,
    restore: none,
    adopt: none,
    controlPlanes: none,
    workers: none,
    hostsFile: spec.network.hostsEntries && addresses(nodesOf(spec)),
  };
  const { version, cluster } = spec.kubernetes;
  const workerDigest = digest({
    ...hostSettings,
    loadBalancer: none,
    etcd: none,
    backup: none,
    staticPods: none,
    kubernetes: {
      ...spec.kubernetes,
      cluster: imagesConfiguration(version, cluster),
      files: none,
      patches: none,
      kubeProxy: none,
    },
  });
  const ports = forwardedPortsOf(wanted.spec).map((port) => ({
    ...port,
    nodes: addresses(port.nodes),
  }));
  const balancerDigest = digest([
    { ...hostSettings, kubernetes: none, containerd: none, nodes: none, staticPods: none },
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
  return {
    [clusterPart]: digest([clusterSettings, cniManifest]),
    [addonsPart]: digest([summariesOf(wanted), spec.addonsMayDelete, spec.metricsServer]),
    ...Object.fromEntries(
      hostEntriesOf(spec).map(({ host, role }) => [
        host.name,
        digest([
          digestByRole[role],
          { ...host, labels: none, taints: none, zone: none, schedulable: none, pool: none },
        ]),
      ]),
    ),
  };
}

function digest(value: unknown): string {
  return sha256Of(JSON.stringify(value)).slice(0, 12);
}
