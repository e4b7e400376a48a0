// A host's diagnosis cannot see all that `kubeadm-ha status` sees, such as an ingress that no load balancer reaches. So a repair ends with
// status's judgement. This file picks the problems of the repaired host, and says which actions may mend them.
import { setTimeout as pause } from "node:timers/promises";

import { printableLine } from "../../../components/text/printable";
import { Failure } from "../../../config/common/failure";
import { ingressNodesOf } from "../../../config/facts/forwardedPorts";
import type { ClusterProblem } from "../../shared/health/clusterProblems";
import type { PrintedProblem } from "../../shared/health/problems";
import type { Status } from "../../shared/health/status";
import { withProgress } from "../../shared/terminal/progress";
import type { Action } from "./actions";
import type { RepairContext } from "./context";

/** How long a problem may outlast its repair, in seconds. A kubelet waits up to five minutes before it starts a crashed pod again. */
function recoverySecondsOf({ name }: PrintedProblem): number {
  return name === "PodRestarting" ? 360 : 120;
}

const actionsForProblem: Readonly<Partial<Record<ClusterProblem, readonly Action[]>>> = {
  LoadBalancerDown: ["step:configure"],
  ForwardedPortDown: ["restart:ingress"],
  IngressNodeDown: ["restart:ingress"],
  GuardDown: ["step:configure", "step:etcd-guard"],
  NodeNetworkDown: ["pod-network"],
  PodsUnreachable: ["pod-network"],
  FirewallDown: ["step:firewall"],
};

/** These problems may name a host, but are the whole cluster's, or an application's. */
const sharedProblems: readonly ClusterProblem[] = [
  "ApiUnavailable",
  "VirtualIpDuplicate",
  "EtcdNoMajority",
  "NoNodeForPods",
  "IngressUnsafe",
  "VolumeMoveUnfinished",
  "BackupTooOld",
];

/** Returns the actions that may mend these problems. */
export function actionsForProblems(problems: readonly PrintedProblem[]): readonly Action[] {
  return problems.flatMap(({ name }) => actionsForProblem[name] ?? []);
}

/** Returns the host's problems that remain, and shows them. After an action, they get time to pass. */
export async function lastingProblems(context: RepairContext): Promise<readonly PrintedProblem[]> {
  const { patient, report, say } = context;
  const begin = Date.now();
  const mayPass = (problem: PrintedProblem): boolean =>
    report.actions.length > 0 && Date.now() - begin < recoverySecondsOf(problem) * 1000;
  const awaitRecovery = async (): Promise<readonly PrintedProblem[]> => {
    for (;;) {
      const status = await context.status();
      const own = status.problems.filter((problem) => isOwn(context, status, problem));
      if (!own.some(mayPass)) return own;
      await pause(5000);
    }
  };
  const problems = await withProgress(`checking the status of ${patient.name}`, awaitRecovery());
  for (const { name, summary } of problems) say(`${name}: ${printableLine(summary)}`);
  report.problems = problems;
  return problems;
}

/** Returns the failure for a problem that no action mends. */
export function problemFailure(
  { patient }: RepairContext,
  { name, summary, fix }: PrintedProblem,
): Failure {
  const problem = `${patient.name} still has the problem ${name}: ${summary}`;
  return new Failure(printableLine(problem), printableLine(fix));
}

/** Not every rule of `status` lists its `hosts`. Such a problem counts if it names the host, unless that only reports another's fault. */
function isOwn({ spec, patient }: RepairContext, status: Status, problem: PrintedProblem): boolean {
  const host = patient.name;
  if (problem.hosts !== undefined) return problem.hosts.includes(host);
  const isNamedIn = (text: string): boolean => text.split(/[^\w./-]+/).includes(host);
  const isDownAmong = (parts: Status["etcd" | "apiServers"]): boolean =>
    parts.some(({ name, state }) => name === host && state === "down");
  const { name, text, summary, fix } = problem;
  if (name === "ApiServerDown") return isDownAmong(status.apiServers);
  if (name === "EtcdMemberDown") return isDownAmong(status.etcd);
  if (name === "ServerTakenOut" || name === "PodsUnreachable") return isNamedIn(fix);
  // Control plane nodes are also named as the callers. The smoke test checks their kubelets.
  if (name === "KubeletUnreachable") return patient.values.ROLE === "worker" && isNamedIn(text);
  if (name === "ForwardedPortDown") {
    // If no node's ingress answers, `status` names only the load balancers. The two ports of the ingress come first.
    const ports = ingressNodesOf(spec).length > 0 ? (status.ports ?? []).slice(0, 2) : [];
    return ports.some(({ up, down }) => up.length === 0 && down.includes(host));
  }
  return !sharedProblems.includes(name) && isNamedIn(summary);
}
