// The input of the rules with which `kubeadm-ha status` finds problems.
import type { Objection } from "../../../config/common/failure";
import type { NamedSpec } from "../../../config/schema/spec";
import type { Cluster } from "./cluster";
import type { ClusterProblem } from "./clusterProblems";
import type { PartFault } from "./diagnosis";
import type { Answers, KubeletCrashes } from "./facts";
import type { GoneHost } from "./goneHosts";
import type { LastRun } from "./lastRun";
import type { SmokeTestResult } from "./probe";
import type { Readings } from "./readings";
import type { WaitingAnswers } from "./waiting";

/** Why a part of a host does not work, and what to do. */
export interface Cause extends PartFault {
  readonly host: string;
  /** What the user has to do first; `null` if the command is enough. */
  readonly fix: string | null;
  /** The command line that repairs the host; `null` if no command of kubeadm-ha helps. */
  readonly command: string | null;
}

/** What a rule says of one occurrence of its problem. Without a fix of its own, it gets the one in fixes.ts. */
export interface Occurrence extends Objection {
  /** Only there if the fault is these hosts' own, and not the cluster's. */
  readonly culprits?: readonly string[];
}

/** An occurrence. A plain string stands for `{ problem }`. */
export type Message = string | Occurrence;

/** The rule of a problem. It returns one message for each occurrence, and none if the cluster does not have the problem. */
export type ProblemRule = (seen: Observations) => readonly Message[];

/** The rules of some problems. */
export type ProblemRules = Partial<Record<ClusterProblem, ProblemRule>>;

/** Returns the message about a host's own fault, which begins with the host's name. */
export function hostMessage(host: string, problem: string, fix?: string): Message {
  return { problem, fix, hosts: [host], culprits: [host] };
}

/** Everything that `kubeadm-ha status` has learned about a cluster. */
export interface Observations {
  readonly spec: NamedSpec;
  /** What each host has reported in the health check, which asks all hosts except the workers. */
  readonly answers: Answers;
  /** Whether each load balancer, API server, etcd member and node works. */
  readonly cluster: Cluster;
  /** What the control plane nodes have read from the Kubernetes API. */
  readonly readings: Readings;
  readonly kubeletCrashes: KubeletCrashes;
  /** The names of the DaemonSets in the user's manifest of the pod network. */
  readonly ownNetwork: readonly string[];
  readonly lastRun: LastRun | undefined;
  /** What could not be read, in words. */
  readonly unchecked: readonly string[];
  /** The result of the smoke test, if it has run. */
  readonly probe: SmokeTestResult | undefined;
  /** The hosts' pending updates and reboots, if the hosts were asked for them. */
  readonly waiting: WaitingAnswers | undefined;
  /** The hosts with `gone: true`; `undefined` for a caller that also works without the cluster's full redundancy, such as a drill. */
  readonly goneHosts?: readonly GoneHost[] | undefined;
  /** Why the failing hosts do not work. The list is empty until they have been asked for a diagnosis. */
  readonly causes: readonly Cause[];
  readonly now: Date;
}
