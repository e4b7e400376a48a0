// Lets the first control plane node issue credentials for the workers that may have to join in this run (docs/develop/design.md#keys).
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { adoptionDigestOf } from "../../../config/facts/topology";
import type { NodeSpec } from "../../../config/schema/spec";
import { onlyIfDue, runStep } from "../../engine/command";
import { outputOf } from "../../engine/printed";
import { isAnotherMachine } from "../../plan/members";
import { joinCredentialParameters, joinCredentialsIn } from "../../render/keys/issuedKubeconfigs";
import { runParameters } from "../../steps/repeats";
import type { Cluster } from "./cluster";
import { afterMaintenance } from "./join";

/** The join credentials of a run. */
export interface JoinCredentials {
  /** The step that issues them. The list is empty as long as no worker has needed one. */
  readonly issued: readonly remote.Command[];
  /** Returns a worker's kubeconfig (secret). Unless the worker is due, it is that of its last join, so the join does not repeat. */
  of(worker: NodeSpec): pulumi.Input<string | undefined>;
}

/** Registers the step `join-credentials`. It runs right before the workers' joins, which wait for `joinsAfter` too. */
export function issueJoinCredentials(
  cluster: Cluster,
  joinsAfter: remote.Command,
): JoinCredentials {
  const { spec, state, config, kubeadm, first } = cluster;
  const due = new Set(spec.workers.filter((one) => mayJoin(cluster, one)).map(({ name }) => name));
  const ofLastJoin = ({ name }: NodeSpec): string | undefined =>
    state.registered(`${name}-join`)?.JOIN_KUBECONFIG;
  if (due.size === 0 && !state.has("join-credentials")) return { issued: [], of: ofLastJoin };

  const issued = runStep(first.host.forCluster, "issue-kubeconfig", {
    parameters: joinCredentialParameters([...due], {
      address: first.host.address,
      version: spec.kubernetes.version,
      clusterName: config.spec.name,
      endpoint: kubeadm.endpoint,
    }),
    // A join that has failed is due again for the same worker, whose credential may have expired by then.
    runsAgainFor: { ROUND: String(Number(state.applied("join-credentials")?.ROUND ?? 0) + 1) },
    parent: cluster.beforeJoins,
    dependsOn: [first.secretsInstalled, joinsAfter],
    options: onlyIfDue(due.size > 0),
  });
  const fresh = outputOf(issued).apply(joinCredentialsIn);
  return {
    issued: [issued],
    of: (worker) =>
      due.has(worker.name) ? fresh.apply((all) => all.get(worker.name)) : ofLastJoin(worker),
  };
}

/** Whether the worker may have no Node, or no valid certificate, for a reason that this run knows of. */
function mayJoin(cluster: Cluster, worker: NodeSpec): boolean {
  const { spec, state, config, restoreId } = cluster;
  const host = cluster.hosts.get(worker);
  if (host.mode === "maintenance") return false;
  const last = state.applied(`${worker.name}-join`);
  const before = state.hosts.find(({ name }) => name === worker.name);
  // A worker that is taken over is a member already, although its step `join` has never run.
  const isNewMachine =
    before === undefined || last === undefined
      ? adoptionDigestOf(spec, worker.name) === undefined
      : isAnotherMachine(before, { host: worker, role: "worker" }, config);
  return (
    isNewMachine ||
    (last?.RESTORED ?? "") !== restoreId ||
    last?.AFTER_MAINTENANCE !== afterMaintenance(cluster, host) ||
    // A failed run may have deleted the Node of a worker that the stack file now wants again.
    last?.REPEATED !== runParameters("join", worker.name, config.repeats)["REPEATED"]
  );
}
