import type { NamedSpec } from "../../../config/schema/spec";
import type { Cause } from "./causes";
import type { Cluster } from "./cluster";
import type { Answers, KubeletCrashes } from "./facts";
import type { LastRun } from "./lastRun";
import type { Probe } from "./probe";
import type { Readings } from "./readings";
import type { WaitingAnswers } from "./waiting";

/** What problems are found in. */
export interface Seen {
  readonly spec: NamedSpec;
  readonly answers: Answers;
  readonly cluster: Cluster;
  readonly readings: Readings;
  readonly kubeletCrashes: KubeletCrashes;
  /** The names of the DaemonSets in the user's manifest of the pod network. */
  readonly ownNetwork: readonly string[];
  readonly lastRun: LastRun | undefined;
  /** What could not be read, in words. */
  readonly unchecked: readonly string[];
  readonly probe: Probe | undefined;
  readonly waiting: WaitingAnswers | undefined;
  /** Empty until the hosts have been asked. */
  readonly causes: readonly Cause[];
  readonly now: Date;
}
