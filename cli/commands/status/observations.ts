// The input of the rules with which `kubeadm-ha status` finds problems.
import type { NamedSpec } from "../../../config/schema/spec";
import type { Cluster } from "./cluster";
import type { Finding } from "./diagnosis";
import type { Answers, KubeletCrashes } from "./facts";
import type { LastRun } from "./lastRun";
import type { SmokeTestResult } from "./probe";
import type { Readings } from "./readings";
import type { WaitingAnswers } from "./waiting";

/** Why a part of a host does not work, and what to do. */
export interface Cause extends Finding {
  readonly host: string;
  /** What the user has to do first; `null` if the command is enough. */
  readonly fix: string | null;
  /** The command line that repairs the host; `null` if no command of kubeadm-ha helps. */
  readonly command: string | null;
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
  /** Why the failing hosts do not work. The list is empty until they have been asked for a diagnosis. */
  readonly causes: readonly Cause[];
  readonly now: Date;
}
