// Chooses the hosts that `kubeadm-ha status` asks a second time. A cluster in trouble is slow, so a single timeout proves nothing.
import { Failure } from "../../../config/common/failure";
import { factsOf, isSlowHost, isUp } from "./cluster";
import type { ClusterProblem } from "./clusterProblems";
import type { Answers } from "./facts";
import { serversOutIn } from "./guardProblems";
import type { Status } from "./status";

/** The problems that a slow answer or a lost packet can cause. */
const doubtfulProblems: readonly ClusterProblem[] = [
  "StatusIncomplete",
  "ApiServerDown",
  "KubeletUnreachable",
  "PodsUnreachable",
];

/** The hosts to ask again after a first look. There are none if the cluster is healthy, or if its problems are certain. */
export function hostsInDoubt(
  { problems, nodes, etcd }: Status,
  answers: Answers,
): readonly string[] {
  const isDoubtful =
    problems.some(({ name }) => doubtfulProblems.includes(name)) ||
    // `etcd` is empty if the user manages etcd. A member of such an etcd counts as down as soon as one read has timed out.
    (etcd.length === 0 && problems.some(({ name }) => name === "EtcdMemberDown")) ||
    // An unavailable API is doubtful if no other problem explains it.
    (problems.length > 0 && problems.every(({ name }) => name === "ApiUnavailable"));
  const reached = [...answers].flatMap(([name, answer]) =>
    !(answer instanceof Failure) || isSlowHost(answer) ? [name] : [],
  );
  // If no host has answered, all of them have already had the longest time limit.
  if (reached.length === 0) return [];
  // A host is known to be down if etcd has lost quorum, if its Node is not Ready, or if no API server reaches its kubelet.
  // The last sign only counts if the answers are not in doubt themselves.
  const isKnownDown = (host: string): boolean => {
    const kubeletStatuses = reached.flatMap(
      (name) => factsOf(answers, name).kubelets?.[host] ?? [],
    );
    return (
      problems.some(({ name }) => name === "EtcdNoMajority") ||
      nodes.some(({ name, state }) => name === host && state === "down") ||
      (!isDoubtful && kubeletStatuses.length > 0 && !kubeletStatuses.includes(200))
    );
  };
  // The code "silent" means that a host has not accepted the login in time. It gets a second chance unless it is known to be down.
  const silent = [...answers].flatMap(([name, answer]) =>
    answer instanceof Failure && answer.code === "silent" && !isKnownDown(name) ? [name] : [],
  );
  return [...(isDoubtful ? reached : []), ...silent];
}

/**
 * A guard is our service that keeps requests away from a server that hangs. This is how many milliseconds a guard may need to take back a
 * server that has recovered: two good answers, a second apart, and a margin.
 */
export const guardRecoveryTime = 3000;

/** Returns the hosts whose guard has taken out a server that works. The server may just have recovered, so they are asked again later. */
export function guardsInDoubt(status: Status, answers: Answers): readonly string[] {
  const working = serversOutIn(answers, status).filter(({ server }) => isUp(server));
  return [...new Set(working.flatMap(({ reports }) => reports.map(({ name }) => name)))];
}
