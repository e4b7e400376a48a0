// The checks of `kubeadm-ha status` on Kubernetes' own components: the leaders of the control plane, the kubelets, the pod network's
// DaemonSets and CoreDNS.
//
// One fault should give one message, so the checks narrow the nodes down in three stages: the nodes that are Ready (`readyNodes`), of
// these the nodes whose kubelet answers (`workingNodes`), and of these the nodes whose pod network runs (`networkedNodes`).
import { podNetworkOf } from "../../../components/network/podNetwork";
import { groupByNonEmptyKey } from "../../../components/plan/groupByNonEmptyKey";
import { Failure } from "../../../config/common/failure";
import { duration } from "../terminal/duration";
import { factsOf, isUp, namesOf, type Part } from "./cluster";
import { controllers, isKubeadmAddonEnabled, type Leader } from "./expected";
import type { PodFacts } from "./facts";
import type { Message, Observations, ProblemRules } from "./observations";
import { silencesOf } from "./pastEvents";

const limitsInSeconds = {
  /** The default duration of a leader's lease. */
  lease: 15,
  /** How long another controller manager or scheduler may take to acquire an expired lease. */
  election: 15,
  /** For how long a pod may wait for the scheduler. */
  scheduling: 60,
};

/** The rules about Kubernetes' own components. */
export const kubernetesRules = {
  ControllerManagerMissing: (observations) =>
    missingLeaderTexts(observations, "kube-controller-manager"),
  SchedulerMissing: (observations) => missingLeaderTexts(observations, "kube-scheduler"),
  // A static pod may run although the API does not list it, because an admission policy can refuse its mirror pod. So the pod is only
  // reported if `causes`, the results of the diagnosis on the hosts, names it too.
  ControllerDown: (observations) =>
    missingControllers(observations)
      .filter(({ name, pod }) =>
        observations.causes.some(({ host, part }) => host === name && part === pod),
      )
      .map(({ name, pod }) => `${pod} does not run on ${name}`),
  KubeletRestarting(observations) {
    const names = [...restartingKubelets(observations)].map((name) => ({ name }));
    return names.length === 0 ? [] : [`the kubelet starts again and again on ${namesOf(names)}`];
  },
  KubeletUnreachable: unreachableKubeletTexts,
  NodeNetworkDown: nodeNetworkTexts,
  DnsDown(observations) {
    if (!isDnsDown(observations)) return [];
    const pods = dnsPodsOf(observations);
    return [
      pods.length === 0
        ? "there is no CoreDNS pod"
        : `no CoreDNS pod is ready${waitingReasonsOf(pods)}`,
    ];
  },
  PodRestarting: restartingPodTexts,
  PodsNotScheduled(observations) {
    // If etcd is full, or no scheduler leads, another problem already says why pods wait.
    if (isEtcdFull(observations) || lacksLeader(observations, "kube-scheduler")) return [];
    const pods = (observations.readings.waitingPods ?? []).filter(
      ({ age }) => age > limitsInSeconds.scheduling,
    );
    if (pods.length === 0) return [];
    const longest = pods.reduce((most, { age }) => Math.max(most, age), 0);
    return [
      `the scheduler has not looked at pods for up to ${duration(longest * 1000)}: ${namesOf(pods)}`,
    ];
  },
} satisfies ProblemRules;

/** Reports the kubelets that an API server cannot reach. API servers that miss the same kubelets for the same reason share a message. */
function unreachableKubeletTexts(observations: Observations): readonly string[] {
  const nodes = readyNodes(observations);
  const failures = [...observations.readings.kubelets].flatMap(([server, statuses]) => {
    const nodesByReason = groupByNonEmptyKey(nodes, ({ name }) => kubeletFailureOf(statuses[name]));
    return nodesByReason.map(([reason, missed]) => ({
      name: server,
      text: `the kubelet of ${namesOf(missed)} (${reason})`,
    }));
  });
  const serversByText = Map.groupBy(failures, ({ text }) => text);
  return [...serversByText].map(
    ([text, servers]) => `the API server on ${namesOf(servers)} does not reach ${text}`,
  );
}

/** Reports the nodes without a ready pod of the pod network or of kube-proxy, and other nodes with the condition NetworkUnavailable. */
function nodeNetworkTexts(observations: Observations): readonly Message[] {
  const missing = missingDaemons(observations);
  const faultOf = ({ app, pod }: MissingDaemon): string =>
    pod === undefined ? `${app} has no pod` : `${app} is not ready${waitingReasonsOf([pod])}`;
  const faultOn = (fault: string, nodes: readonly { name: string }[]): Message => ({
    culprits: nodes.map(({ name }) => name),
    problem: `${fault} on ${namesOf(nodes)}`,
  });
  // Kubernetes marks the pods of a silent node as not ready, and those that need the API may crash meanwhile.
  const wasCutOff = ({ name, pod }: MissingDaemon): boolean =>
    pod !== undefined && silencesOf(observations, name).length > 0;
  const afterCut = (daemon: MissingDaemon): Message => ({
    culprits: [daemon.name],
    problem: `${faultOf(daemon)} on ${daemon.name}, which was cut off from the cluster in the last hour`,
    fix: `check that host's link; if the pod does not recover within five minutes, run \`kubectl -n ${daemon.pod?.name.replace("/", " delete pod ")}\``,
  });
  const others = groupByNonEmptyKey(missing, (daemon) =>
    wasCutOff(daemon) ? undefined : faultOf(daemon),
  );
  const texts = [
    ...missing.filter(wasCutOff).map(afterCut),
    ...others.map(([fault, nodes]) => faultOn(fault, nodes)),
  ];

  const saysUnavailable = ({ name }: Part): boolean =>
    observations.readings.nodes?.find((node) => node.name === name)?.networkUnavailable === true;
  const unavailable = networkedNodes(observations).filter(saysUnavailable);
  if (unavailable.length > 0)
    texts.push(faultOn("the pod network reports that it is unavailable", unavailable));
  return texts;
}

/** Reports the pods in a restart loop, unless another problem names or explains them. */
function restartingPodTexts(observations: Observations): readonly string[] {
  const { spec, cluster, readings } = observations;
  if (isEtcdFull(observations)) return [];
  const reported = new Set([
    ...missingDaemons(observations).map(({ pod }) => pod),
    ...(isDnsDown(observations) ? dnsPodsOf(observations) : []),
  ]);
  const working = new Set(workingNodes(observations).map(({ name }) => name));
  // If a control plane node's own etcd member is down, its other pods restart because of that. Such a node is left out.
  if (spec.etcd.topology === "stacked") {
    for (const member of cluster.etcd) if (!isUp(member)) working.delete(member.name);
  }
  const looping = (readings.pods ?? []).filter(
    (pod) => isPodLooping(pod) && working.has(pod.node ?? "") && !reported.has(pod),
  );
  return [...Map.groupBy(looping, ({ app, name }) => app ?? name)].map(([app, pods]) => {
    const places = pods.map(({ node, restarts }) => ({
      name: `${node ?? ""} (${restarts} restarts)`,
    }));
    return `${app} starts again and again on ${namesOf(places)}`;
  });
}

/** The names of the nodes whose kubelets are in a restart loop. Hosts that do not answer are left out: another check reports them. */
export function restartingKubelets({
  answers,
  cluster,
  readings,
  kubeletCrashes,
}: Pick<Observations, "answers" | "cluster" | "readings" | "kubeletCrashes">): ReadonlySet<string> {
  const statusesByServer = [...readings.kubelets.values()];
  const starts = new Map(Object.entries(readings.kubeletStarts ?? {}));
  const isLooping = ({ name, state }: Part): boolean => {
    if (state === "maintenance" || answers.get(name) instanceof Failure) return false;
    const answersNow = statusesByServer.every((statuses) => isKubeletFine(statuses[name]));
    return isKubeletLooping(starts.get(name) ?? [], answersNow, kubeletCrashes.get(name));
  };
  return new Set(cluster.nodes.filter(isLooping).map(({ name }) => name));
}

/** The nodes whose hosts should be asked for a diagnosis even if they are Ready, because their kubelet or a system pod fails. */
export function failingNodes(observations: Observations): readonly string[] {
  const { cluster, readings } = observations;
  const statusesByServer = [...readings.kubelets.values()];
  const isInTrouble = ({ name }: Part): boolean => {
    const failsRequests = statusesByServer.some((statuses) => !isKubeletFine(statuses[name]));
    const pressure = readings.nodes?.find((node) => node.name === name)?.pressure;
    return failsRequests || pressure !== undefined;
  };
  const loopingControllers = (readings.pods ?? []).filter(
    (pod) => controllers.some((controller) => controller === pod.app) && isPodLooping(pod),
  );
  const names = [
    ...restartingKubelets(observations),
    ...cluster.nodes.filter(isInTrouble).map(({ name }) => name),
    ...missingControllers(observations).map(({ name }) => name),
    // A node stays Ready if containerd can start no container, as with a damaged snapshotter. Only its pods show that.
    ...missingDaemons(observations).map(({ name }) => name),
    ...loopingControllers.flatMap(({ node }) => node ?? []),
  ];
  // If a component has no leader, any control plane node may be at fault.
  if (controllers.some((controller) => lacksLeader(observations, controller)))
    names.push(...cluster.apiServers.map(({ name }) => name));
  return names;
}

/** Returns the controller managers and schedulers of working control plane nodes for which the API has no pod. */
function missingControllers(observations: Observations): readonly { name: string; pod: Leader }[] {
  const { pods } = observations.readings;
  if (pods === undefined) return [];
  return observations.cluster.apiServers
    .filter(isUp)
    .flatMap(({ name }) => controllers.map((pod) => ({ name, pod })))
    .filter(({ name, pod }) => !pods.some(({ app, node }) => app === pod && node === name));
}

/** Returns the message about kubelets that get no new serving certificate, so that their certificate is missing or will expire. */
export function unapprovedKubelets({ cluster, readings }: Observations): readonly string[] {
  const nodes = cluster.nodes.filter(
    ({ name, state }) => state !== "maintenance" && readings.unapprovedKubelets?.includes(name),
  );
  if (nodes.length === 0) return [];
  return [
    `the kubelet of ${namesOf(nodes)} gets no new serving certificate (\`kubectl describe csr\` says why)`,
  ];
}

function missingLeaderTexts(observations: Observations, leader: Leader): readonly string[] {
  const lease = observations.readings.leases.get(leader);
  const age = lease?.age ?? null;
  // A leader that shuts down sets the lease's duration to one second. That should not cause an early alarm, so the default is the minimum.
  const leaseDuration = Math.max(lease?.seconds ?? 0, limitsInSeconds.lease);
  const hasLapsed = age !== null && age > leaseDuration + limitsInSeconds.election;
  if (!hasLapsed || isEtcdFull(observations)) return [];
  return [
    `no ${leader} has renewed the leader's lease for ${age < 120 ? `${age} s` : duration(age * 1000)}`,
  ];
}

function lacksLeader(observations: Observations, leader: Leader): boolean {
  return missingLeaderTexts(observations, leader).length > 0;
}

/** Whether etcd has reached its quota. It then refuses writes, so no lease is renewed, and no pod is scheduled. */
function isEtcdFull({ answers, cluster }: Observations): boolean {
  return cluster.etcd.some(({ name }) =>
    factsOf(answers, name).etcd?.errors.some((text) => text.includes("NOSPACE")),
  );
}

/** The nodes that are Ready, except for those with a kubelet in a restart loop, and control plane nodes whose API server is not up. */
function readyNodes(observations: Observations): readonly Part[] {
  const { apiServers, nodes } = observations.cluster;
  const restarting = restartingKubelets(observations);
  // The kubelet of a control plane node uses the API server on the same node, and so fails together with it.
  const troubled = new Set(apiServers.filter((server) => !isUp(server)).map(({ name }) => name));
  return nodes.filter(
    (node) => isUp(node) && !troubled.has(node.name) && !restarting.has(node.name),
  );
}

/** The `readyNodes` whose kubelets answer an API server. What the API says about the pods of other nodes may be out of date. */
function workingNodes(observations: Observations): readonly Part[] {
  const statusesByServer = [...observations.readings.kubelets.values()];
  return readyNodes(observations).filter(
    ({ name }) =>
      // If no API server could ask the kubelets, they are assumed to work.
      statusesByServer.length === 0 ||
      statusesByServer.some((statuses) => isKubeletFine(statuses[name])),
  );
}

/** The `workingNodes` that lack no pod of the pod network or of kube-proxy. */
export function networkedNodes(observations: Observations): readonly Part[] {
  const missing = new Set(missingDaemons(observations).map(({ name }) => name));
  return workingNodes(observations).filter(({ name }) => !missing.has(name));
}

/** Turns the HTTP status of a request to a kubelet into a reason; `undefined` if the request has succeeded or was not made. */
function kubeletFailureOf(code: number | undefined): string | undefined {
  if (code === undefined || code === 200) return undefined;
  if (code === 0) return "no answer";
  return code === 401 || code === 403 ? "access denied" : `HTTP status ${code}`;
}

function isKubeletFine(httpStatus: number | undefined): boolean {
  return kubeletFailureOf(httpStatus) === undefined;
}

/** A node without a ready pod of a DaemonSet. */
interface MissingDaemon {
  /** The node's name. */
  readonly name: string;
  /** The DaemonSet's name. */
  readonly app: string;
  /** The pod that is not ready; `undefined` if the node has none. */
  readonly pod: PodFacts | undefined;
}

/** Finds the working nodes that lack a ready pod of the pod network or of kube-proxy. */
function missingDaemons(observations: Observations): readonly MissingDaemon[] {
  const { spec, ownNetwork } = observations;
  const { pods } = observations.readings;
  if (pods === undefined) return [];
  const { daemonSets, needsKubeProxy } = podNetworkOf(spec);
  // A pod network that does not need kube-proxy may still run it.
  const hasProxy =
    isKubeadmAddonEnabled(spec, "proxy") &&
    (needsKubeProxy || pods.some(({ app }) => app === "kube-proxy"));
  const requiredOnAllNodes = [...daemonSets, ...(hasProxy ? ["kube-proxy"] : [])];
  const podsByNode = Map.groupBy(pods, ({ node }) => node);
  const nodes = workingNodes(observations);
  return [...new Set([...requiredOnAllNodes, ...ownNetwork])].flatMap((app) =>
    nodes.flatMap(({ name }) => {
      const podsOfDaemon = podsByNode.get(name)?.filter((pod) => pod.app === app) ?? [];
      // A DaemonSet of the user's own pod network may be meant for some nodes only, so a node may have no pod of it.
      const isFine =
        podsOfDaemon.length === 0
          ? !requiredOnAllNodes.includes(app)
          : podsOfDaemon.some(({ ready }) => ready);
      return isFine ? [] : [{ name, app, pod: podsOfDaemon[0] }];
    }),
  );
}

function dnsPodsOf({ readings }: Observations): readonly PodFacts[] {
  return readings.pods?.filter(({ app }) => app === "kube-dns") ?? [];
}

/** Whether no CoreDNS pod is ready, for a reason that no other problem names. */
function isDnsDown(observations: Observations): boolean {
  if (observations.readings.pods === undefined || !isKubeadmAddonEnabled(observations.spec, "dns"))
    return false;
  const pods = dnsPodsOf(observations);
  if (pods.length === 0) return true;
  if (pods.some(({ ready }) => ready)) return false;
  const networked = new Set(networkedNodes(observations).map(({ name }) => name));
  // A CoreDNS pod that is not ready needs no message of its own if its node, or the scheduler, is already reported.
  const isExplained = ({ node }: PodFacts): boolean => {
    // A pod without a node has not been scheduled. That is explained if no node works, or if no scheduler leads.
    if (node === null) return networked.size === 0 || lacksLeader(observations, "kube-scheduler");
    const isInService = observations.cluster.nodes.some(
      ({ name, state }) => name === node && state !== "maintenance",
    );
    return isInService && !networked.has(node);
  };
  return !pods.every(isExplained);
}

/** Says in parentheses why pods do not run; empty if that is unknown. */
function waitingReasonsOf(pods: readonly PodFacts[]): string {
  const reasons = new Set(
    pods.flatMap(({ node, waitsFor }) => (node === null ? "not scheduled" : (waitsFor ?? []))),
  );
  return reasons.size === 0 ? "" : ` (${[...reasons].join(", ")})`;
}

// Counts of restarts say little, because runs, reboots and restores raise them, too. So a process only counts as looping if its last
// lifetimes were short. Times are in seconds.
/** The longest time from one start of a kubelet to the next that belongs to a loop. */
const maxKubeletLifetime = 300;
/** The longest life of a container that belongs to a loop. The kubelet itself reports slower loops, as `CrashLoopBackOff`. */
const maxContainerLifetime = 60;

/**
 * Whether a kubelet is in a restart loop.
 *
 * @param starts how many seconds ago the kubelet started, the newest start first.
 * @param answers whether the kubelet answers now.
 * @param crashes how often systemd has restarted the kubelet since somebody started it on purpose. If unknown, every start counts.
 */
function isKubeletLooping(
  starts: readonly number[],
  answers: boolean,
  crashes = Infinity,
): boolean {
  // For example, starts 5, 20, 35 and 50 seconds ago give the age 5, and three lifetimes of 15.
  const [age = Infinity, ...earlierStarts] = starts.slice(0, 4);
  const lifetimes = earlierStarts.map((start, i) => start - (starts[i] ?? 0));
  // A loop needs three lifetimes in a row that were short, and that ended in crashes.
  if (lifetimes.length < 3 || crashes < 3) return false;
  if (Math.max(...lifetimes) > maxKubeletLifetime) return false;
  // A kubelet that answers has left the loop once it is older than its shortest lifetime. A silent kubelet may just be between two starts
  // (systemd waits ten seconds), so it counts as looping for up to twice its longest lifetime.
  return age < (answers ? Math.min(...lifetimes) : 2 * Math.max(...lifetimes));
}

/** Whether a pod is in a restart loop. */
function isPodLooping({ restarts, waitsFor, runsFor, ranFor }: PodFacts): boolean {
  if (waitsFor === "CrashLoopBackOff") return true;
  if (restarts < 3 || ranFor === null || ranFor > maxContainerLifetime) return false;
  // The loop is over once the container has run for longer than it did last time.
  return runsFor === null || runsFor <= ranFor;
}
