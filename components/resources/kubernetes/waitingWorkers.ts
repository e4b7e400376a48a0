// A restore leaves the workers alone until the control plane is back, because a worker that is down must not interrupt the restore.
import type { remote } from "@pulumi/command";

import type { Cluster } from "./cluster";
import { moveWaitingWorkers } from "./endpoint";
import { checkMembers } from "./members";

/** How far a run has come when it gets to the workers. */
export interface BeforeWorkers {
  /** The step `check-members`, which has compared the stack file with the running cluster. */
  readonly membersChecked: remote.Command;
  /** After this Command, the cluster's records have the wanted settings and the present keys, so a worker can join. */
  readonly readyForJoins: remote.Command;
  /** After this Command, kube-proxy, CoreDNS and the pod network are installed. */
  readonly networkInstalled: remote.Command;
}

/** The workers are prepared and checked, and may join. */
export interface AdmittedWorkers {
  /** The cluster, whose `hosts` now include all workers. */
  readonly cluster: Cluster;
  /** The last check of the members. */
  readonly membersChecked: remote.Command;
  /** What the workers' joins wait for. */
  readonly joinsAfter: remote.Command;
}

/** Prepares and checks the workers that have waited for a restore. In any other run, it registers nothing. */
export async function admitWorkersIfWaiting(
  cluster: Cluster,
  { membersChecked, readyForJoins, networkInstalled }: BeforeWorkers,
): Promise<AdmittedWorkers> {
  if (!cluster.hosts.hasWaitingWorkers) {
    // Some restores prepare the workers with all other hosts, as during a takeover. The joins must still wait for the control plane.
    const joinsAfter = cluster.spec.restore ? networkInstalled : readyForJoins;
    return { cluster, membersChecked, joinsAfter };
  }
  const withWorkers = { ...cluster, hosts: await cluster.hosts.withWorkers(networkInstalled) };
  // The workers have missed two earlier parts of the run: a move of the endpoint, and the check for replaced machines.
  const moved = moveWaitingWorkers(withWorkers, networkInstalled);
  const checkedAgain = checkMembers(withWorkers, [networkInstalled, ...moved], "workers");
  return { cluster: withWorkers, membersChecked: checkedAgain, joinsAfter: checkedAgain };
}
