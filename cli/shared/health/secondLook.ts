// Chooses the hosts that `kubeadm-ha status` asks a second time. A cluster in trouble is slow, so a single timeout proves nothing.
import { Failure } from "../../../config/common/failure";
import { factsOf, isFailedHost, isUp, type Cluster } from "./cluster";
import type { ClusterProblem } from "./clusterProblems";
import type { Answers } from "./facts";
import { serversOutIn } from "./guardProblems";
import type { Status } from "./status";

/** The problems that a slow answer or a lost packet can cause. */
const doubtfulProblems: readonly ClusterProblem[] = [
  "StatusIncomplete",
  "VirtualIpMissing",
  "ApiServerDown",
  "KubeletUnreachable",
  "PodsUnreachable",
  "LinkLossy",
];

/**
 * Returns the hosts to ask again. A host whose login timed out is asked again unless it is known to be down. The hosts that did answer are
 * only asked again if a problem is doubtful, which means that slowness alone may have caused it.
 *
 * @param status the cluster's status after the first round of questions.
 */
export function hostsInDoubt(status: Status, answers: Answers): readonly string[] {
  const reachedHosts = [...answers.keys()].filter((name) => !isFailedHost(answers.get(name)));
  // The first round only shortens its time limits after an answer. If no host has answered, all have had enough time already.
  if (reachedHosts.length === 0) return [];
  const isProblemInDoubt = hasDoubtfulProblem(status);

  const isKnownDown = (host: string): boolean => {
    // The loss of etcd's quorum counts as certain, and then no silent host gets a second chance.
    if (hasProblem(status, "EtcdNoMajority")) return true;
    if (status.nodes.some(({ name, state }) => name === host && state === "down")) return true;
    const httpStatuses = reachedHosts.flatMap(
      (name) => factsOf(answers, name).kubelets?.[host] ?? [],
    );
    const nobodyReachesKubelet = httpStatuses.length > 0 && !httpStatuses.includes(200);
    // While a problem is doubtful, these requests may have failed from slowness too.
    return nobodyReachesKubelet && !isProblemInDoubt;
  };
  const silentHosts = [...answers].flatMap(([name, answer]) =>
    answer instanceof Failure && answer.code === "silent" ? [name] : [],
  );
  const maybeAlive = silentHosts.filter((name) => !isKnownDown(name));
  return isProblemInDoubt ? [...reachedHosts, ...maybeAlive] : maybeAlive;
}

function hasDoubtfulProblem(status: Status): boolean {
  if (doubtfulProblems.some((problem) => hasProblem(status, problem))) return true;
  // A member of an etcd that the user manages counts as down after a single timeout.
  const userManagesEtcd = status.etcd.length === 0;
  if (userManagesEtcd && hasProblem(status, "EtcdMemberDown")) return true;
  // An unavailable API is doubtful if no other problem explains it.
  const { problems } = status;
  return problems.length > 0 && problems.every(({ name }) => name === "ApiUnavailable");
}

function hasProblem({ problems }: Status, problem: ClusterProblem): boolean {
  return problems.some(({ name }) => name === problem);
}

/**
 * How many milliseconds a guard may need to let requests through again to a server that has recovered. The guard waits for two good
 * answers, a second apart, and the rest is a margin.
 */
export const guardRecoveryTime = 3000;

/** Returns the hosts whose guard blocks a server although that server works. It may just have recovered, so these hosts are asked again. */
export function hostsWithGuardInDoubt(cluster: Cluster, answers: Answers): readonly string[] {
  const working = serversOutIn(answers, cluster).filter(({ server }) => isUp(server));
  return [...new Set(working.flatMap(({ reports }) => reports.map(({ name }) => name)))];
}
