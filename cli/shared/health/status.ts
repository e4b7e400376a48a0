// Computes a cluster's status from what the hosts have answered. No host is contacted here: waitForHealth.ts collects the answers.
import { hasEndedHere, withSafeCharacters, type HeldLock } from "../../../components/lock/holder";
import { versionWarnings } from "../../../config/checks/versionWarnings";
import type { Objection } from "../../../config/common/failure";
import { endpointText } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import { newestBackupOf } from "./backupProblems";
import { behindOf, type Behind } from "./behind";
import { clusterOf, factsOf, isApiDown, namesOf, type Cluster } from "./cluster";
import { slowDisksIn, type SlowDisk } from "./diskProblems";
import type { Answers, KubeletCrashes } from "./facts";
import type { GoneHost } from "./goneHosts";
import { expiringCertificatesIn, type ExpiringCertificate } from "./ingressCertificates";
import { keyReplacementOf, type KeyReplacement } from "./keyReplacement";
import type { LastRun } from "./lastRun";
import { otherWorkersOf, singlePointsOf } from "./memberProblems";
import type { Cause, Observations } from "./observations";
import { pastEventsIn, type PastEvent } from "./pastEvents";
import { portsOf, type PortStatus } from "./ports";
import type { SmokeTestResult } from "./probe";
import { problemsIn, type PrintedProblem } from "./problems";
import { readingsOf } from "./readings";
import type { Waiting, WaitingAnswers } from "./waiting";

/** What `kubeadm-ha status` shows, and prints with `--json`. */
export interface Status extends Cluster {
  /** The version of this format. It changes when something is removed or gets another meaning. */
  readonly version: 1;
  readonly name: string;
  /** `unavailable` means that the API does not answer. */
  readonly state: "healthy" | "degraded" | "unavailable";
  readonly endpoint: string;
  readonly problems: readonly PrintedProblem[];
  /** Why parts are down, as their hosts say. Only there if a host has named a cause. */
  readonly causes?: readonly Cause[];
  /** Only there if a command helps, and the causes were asked for. */
  readonly next?: NextStep;
  /** Only there if the load balancers forward ports to the nodes. */
  readonly ports?: readonly PortStatus[];
  /** The time of etcd's newest backup, in ISO 8601. This field and the next two are `null` if there is no such value, or it is unknown. */
  readonly newestBackup: string | null;
  /** When the first certificate expires. */
  readonly certificatesExpire: string | null;
  /** A newer patch release of Kubernetes. */
  readonly newerPatch: string | null;
  /** The hosts that a run, a backup, `kubeadm-ha maintenance` or `kubeadm-ha drill` is changing. */
  readonly changing: readonly string[];
  /** Who holds the cluster's lock, and since when. Only there while the lock is held, which does not count as a problem. */
  readonly operation?: HeldLock;
  /** What could not be read although the API answers. Faults in these parts go unnoticed, so the problem StatusIncomplete is reported. */
  readonly unchecked: readonly string[];
  /** The result of the smoke test; `null` without `--probe`, or if the API is unavailable. */
  readonly probe: SmokeTestResult | null;
  /** Pending updates and reboots, which wait for `kubeadm-ha maintenance` and are not problems. Only `kubeadm-ha status` asks for them. */
  readonly waiting?: Waiting;
  /** Only there while the stack file has `keys.replace`. This field and the following ones are information, and not problems. */
  readonly keyReplacement?: KeyReplacement;
  /** The hosts with `gone: true`. Only there if there are any. */
  readonly goneHosts?: readonly GoneHost[];
  /** The working workers that the stack file does not have. Only there if there are any. */
  readonly otherWorkers?: readonly string[];
  /** The hosts without which the API fails, because the stack file has no redundancy for them. Only there if there are any. */
  readonly singlePoints?: readonly string[];
  /** Only there while kubelets of workers are older than those of the control plane nodes. */
  readonly behind?: readonly Behind[];
  /** Only there while a version or a setting is at or near its end of support, has a known fault, or is unknown. */
  readonly warnings?: readonly Objection[];
  /** Only there while the disk of an etcd member is slow. A moment's load can cause that, so it is not listed in `problems`. */
  readonly slowDisks?: readonly SlowDisk[];
  /** Only there if a host has come and gone in the last hour. */
  readonly pastEvents?: readonly PastEvent[];
  /** Only there while the certificate of an Ingress is about to expire. An application's certificate is no problem of the cluster. */
  readonly expiringCertificates?: readonly ExpiringCertificate[];
  /** Only there while Ingresses with `tls` lack their redirect to HTTPS. As a problem, that would hold up the upgrade that adds it. */
  readonly plainIngresses?: readonly string[];
}

/** What the user should do now. `advice` says what comes before the command, and whether the command is needed then. */
export interface NextStep {
  readonly advice: string;
  readonly command: string;
}

/** Formats problems for an error message, one on each line. */
export function problemLines(problems: readonly PrintedProblem[]): string {
  return problems.map(({ name, text }) => `  ${name}: ${text}`).join("\n");
}

/** What has been collected about a cluster so far. */
export interface StatusInput {
  readonly spec: NamedSpec;
  /** What each host has reported, or why it has not answered. */
  readonly answers: Answers;
  readonly newerPatch: string | undefined;
  /** The names of the DaemonSets in the user's manifest of the pod network. */
  readonly ownNetwork?: readonly string[];
  readonly kubeletCrashes?: KubeletCrashes;
  /** The last run of Pulumi; `unknown` if it could not be read. It is missing if there is none, or if the caller does not care. */
  readonly lastRun?: LastRun | "unknown" | undefined;
  /** The result of the smoke test, if it has run. */
  readonly probe?: SmokeTestResult | undefined;
  /** The hosts' answers about pending updates and reboots. */
  readonly waiting?: WaitingAnswers | undefined;
  readonly causes?: readonly Cause[] | undefined;
  readonly goneHosts?: Observations["goneHosts"];
  readonly now: Date;
}

/** Prepares the collected answers for the rules that find problems. */
export function observationsOf(input: StatusInput): Observations {
  const { spec, answers, ownNetwork = [], probe, waiting, causes = [], now } = input;
  const cluster = clusterOf(spec, answers);
  const readings = readingsOf(spec, answers, cluster);
  // These workers have answered, but with nothing valid.
  const mute = [...(waiting?.facts ?? [])].flatMap(([name, facts]) =>
    Object.keys(facts).length > 0 || answers.has(name) || waiting?.failures?.has(name)
      ? []
      : [{ name }],
  );
  return {
    spec,
    answers,
    cluster,
    readings,
    kubeletCrashes: input.kubeletCrashes ?? new Map(),
    ownNetwork,
    lastRun: input.lastRun === "unknown" ? undefined : input.lastRun,
    unchecked: [
      ...readings.unchecked,
      ...(mute.length > 0 ? [`the disks and the firewall of ${namesOf(mute)}`] : []),
      ...(input.lastRun === "unknown" ? ["the last run"] : []),
    ],
    goneHosts: input.goneHosts,
    probe,
    waiting,
    causes,
    now,
  };
}

/** Evaluates what the hosts have answered. */
export function statusOf(input: StatusInput): Status {
  const observations = observationsOf(input);
  const { spec, answers, cluster, readings, unchecked, probe, waiting, causes, now } = observations;
  const problems = problemsIn(observations);
  const keyReplacement = keyReplacementOf(spec, readings.keyReplacement);
  const behind = behindOf(spec, cluster.nodes);
  const { goneHosts = [] } = input;
  const otherWorkers = otherWorkersOf(observations);
  const singlePoints = singlePointsOf(observations);
  const ports = portsOf(spec, answers);
  const warnings = versionWarnings(spec, now);
  const slowDisks = slowDisksIn(answers);
  const pastEvents = pastEventsIn(observations);
  const expiringCertificates = expiringCertificatesIn(readings.ingressCertificates, now);
  const { plainIngresses = [] } = readings;
  const operation = heldLockOf(answers);
  const expiryTimes = [...answers.keys()].flatMap(
    (name) => factsOf(answers, name).certificatesExpire ?? [],
  );
  const stateWithApi = problems.length > 0 ? "degraded" : "healthy";
  return {
    version: 1,
    name: spec.name,
    state: isApiDown(cluster) ? "unavailable" : stateWithApi,
    endpoint: `https://${endpointText(spec)}`,
    problems,
    ...(problems.length > 0 && causes.length > 0 && { causes }),
    ...cluster,
    ...(ports.length > 0 && { ports }),
    newestBackup: newestBackupOf(answers, now)?.toISOString() ?? null,
    certificatesExpire:
      expiryTimes.length === 0 ? null : new Date(Math.min(...expiryTimes) * 1000).toISOString(),
    newerPatch: input.newerPatch ?? null,
    changing: [...answers.keys()].filter((name) => factsOf(answers, name).changing),
    ...(operation && { operation }),
    unchecked,
    probe: probe ?? null,
    ...(waiting && {
      waiting: { hosts: waiting.hosts, unchecked: waiting.unchecked, skipped: waiting.skipped },
    }),
    ...(keyReplacement && { keyReplacement }),
    ...(goneHosts.length > 0 && { goneHosts }),
    ...(otherWorkers.length > 0 && { otherWorkers }),
    ...(singlePoints.length > 0 && { singlePoints }),
    ...(behind.length > 0 && { behind }),
    ...(warnings.length > 0 && { warnings }),
    ...(slowDisks.length > 0 && { slowDisks }),
    ...(pastEvents.length > 0 && { pastEvents }),
    ...(expiringCertificates.length > 0 && { expiringCertificates }),
    ...(plainIngresses.length > 0 && { plainIngresses }),
  };
}

/** Finds the cluster's lock among the leases that the control plane nodes have read; `undefined` if the lock is free. */
function heldLockOf(answers: Answers): HeldLock | undefined {
  const leases = [...answers.keys()].flatMap((name) => factsOf(answers, name).leases ?? []);
  const lock = leases.find(({ holder, age, seconds }) => {
    // The age is negative if the holder's clock is ahead.
    const isValid = Math.abs(age ?? Infinity) < (seconds ?? 0);
    // The list has all leases of kube-system, but the hosts report a `holder` only for the lease that is the cluster's lock.
    return holder && isValid && !hasEndedHere(holder);
  });
  const { holder, since } = lock ?? {};
  return holder && since ? { holder: withSafeCharacters(holder), since } : undefined;
}
