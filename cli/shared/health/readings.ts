// For `kubeadm-ha status`, each control plane node reads Nodes, pods, leases and more from its own API server. This file combines these
// readings into one, and lists what nobody could read. ./facts.ts describes each reading.
import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import type { Spec } from "../../../config/schema/spec";
import { factsOf, isUp, type Cluster } from "./cluster";
import { controllers, usesLease, type Leader } from "./expected";
import type { Answers, HostFacts, LeaseFacts } from "./facts";

/** The facts of which any one control plane node's reading is enough. */
const sharedFacts = [
  "nodes",
  "pods",
  "waitingPods",
  "unplacedPods",
  "stuckPods",
  "localClaims",
  "volumeMoves",
  "kubeletStarts",
  "silences",
  "unapprovedKubelets",
  "unavailableApis",
  "unsafeIngresses",
  "plainIngresses",
  "ingressCertificates",
  "keyReplacement",
] as const;
type SharedFacts = Pick<HostFacts, (typeof sharedFacts)[number]>;

/** The combined readings. A field is missing if no control plane node could read it. */
export interface Readings extends SharedFacts {
  /** The Leases by which the controller managers and the schedulers elect their leaders. */
  readonly leases: ReadonlyMap<Leader, LeaseFacts>;
  /** By control plane node, and then by node: the HTTP status of a request through the API server to that node's kubelet. */
  readonly kubelets: ReadonlyMap<string, NonNullable<HostFacts["kubelets"]>>;
  /** By control plane node, and then by node: whether the pod network carries packets between the two. */
  readonly podsReached: ReadonlyMap<string, NonNullable<HostFacts["podsReached"]>>;
  /** By control plane node: the nodes that it reaches by IPv4, but not by IPv6. */
  readonly reachedOnlyByIpv4: ReadonlyMap<string, readonly string[]>;
  /** What could not be read, in words. The list is empty if the API is unavailable, which is the greater problem. */
  readonly unchecked: readonly string[];
}

/** The facts of a control plane node whose API server works. */
type Source = HostFacts & { readonly name: string };

/** Combines the answers of the control plane nodes that work. */
export function readingsOf(spec: Spec, answers: Answers, cluster: Cluster): Readings {
  const hosts = [...answers.keys()].map((name) => ({ name, ...factsOf(answers, name) }));
  // An API server that has lost etcd stays ready for some seconds, and answers from its cache. So a server only counts as a source if it
  // could also read the leases.
  const sources = cluster.apiServers
    .filter((server) => cluster.apiAnswers && isUp(server))
    .map(({ name }) => ({ name, ...factsOf(answers, name) }))
    .filter(({ leases }) => leases !== undefined);
  const firstReading = <K extends keyof HostFacts>(key: K): HostFacts[K] | undefined =>
    sources.find((source) => source[key] !== undefined)?.[key];
  const leaders = controllers.filter((leader) => usesLease(spec, leader));
  const leases = newestLeasesOf(leaders, sources);
  const kubelets = kubeletStatusesOf(sources);
  const podsReached = new Map(
    hosts.flatMap((host) => (host.podsReached ? [[host.name, host.podsReached] as const] : [])),
  );
  const reachedOnlyByIpv4 = new Map(hosts.map((host) => [host.name, host.reachedOnlyByIpv4 ?? []]));
  const readings = {
    ...(Object.fromEntries(sharedFacts.map((key) => [key, firstReading(key)])) as SharedFacts),
    // If no source has the Nodes, any host's list is taken, which that host has read at the cluster's endpoint.
    nodes: firstReading("nodes") ?? hosts.find(({ nodes }) => nodes !== undefined)?.nodes,
  };
  const wasKubeletAsked = ({ name }: { readonly name: string }): boolean =>
    [...kubelets.values()].some((statuses) => Object.hasOwn(statuses, name));
  // Some readings may be missing in a healthy cluster. Such a reading only counts as unchecked if it has timed out.
  const isReadOrNotTimedOut = (key: keyof typeof readings): boolean =>
    readings[key] !== undefined || !sources.some(({ slow }) => slow?.includes(key));
  // Each key is a name for the user, and its value says whether that thing was read, or did not need to be.
  const checked = {
    leaders: leaders.every((leader) => leases.has(leader)),
    kubelets:
      readings.kubeletStarts !== undefined && cluster.nodes.filter(isUp).every(wasKubeletAsked),
    "system pods": readings.pods !== undefined,
    "waiting pods": readings.waitingPods !== undefined && readings.unplacedPods !== undefined,
    "the pod network": podsReached.size > 0,
    "the kubelets' requests for certificates": isReadOrNotTimedOut("unapprovedKubelets"),
    APIServices: isReadOrNotTimedOut("unavailableApis"),
    "the moves of volumes": isReadOrNotTimedOut("volumeMoves"),
    "the local volumes": isReadOrNotTimedOut("localClaims"),
    "the forwarded ports": forwardedPortsOf(spec).every((port) =>
      cluster.loadBalancers
        .filter(isUp)
        .every(
          ({ name }) =>
            port.nodes.length === 0 ||
            factsOf(answers, name).forwardedPorts?.some((check) => check.name === port.name),
        ),
    ),
    Ingresses: isReadOrNotTimedOut("unsafeIngresses"),
    "the replacement of keys":
      spec.keys?.replace === undefined || readings.keyReplacement !== undefined,
    "HAProxy's servers": hosts.every(({ loadBalancer }) => loadBalancer?.down !== null),
    certificates: hosts
      .filter(({ apiServerReady, etcd }) => apiServerReady === true || etcd !== undefined)
      .every(({ certificatesExpire }) => certificatesExpire !== undefined),
    backups:
      !spec.backup.enabled ||
      spec.etcd.topology === "existing" ||
      hosts.some(({ newestBackup }) => newestBackup !== undefined),
  };
  const missing = Object.entries(checked).flatMap(([what, isChecked]) => (isChecked ? [] : [what]));
  const unchecked = cluster.apiAnswers ? missing : [];
  return { ...readings, leases, kubelets, podsReached, reachedOnlyByIpv4, unchecked };
}

/** Picks each leader's Lease with the lowest age. Hosts compute ages with their own clocks, and a fast clock must raise no false alarm. */
function newestLeasesOf(
  leaders: readonly Leader[],
  sources: readonly Source[],
): Readings["leases"] {
  const allLeases = sources.flatMap(({ leases = [] }) => leases);
  const newestLeases = new Map<Leader, LeaseFacts>();
  for (const leader of leaders) {
    const [newest] = allLeases
      .filter(({ name }) => name === leader)
      .sort((a, b) => (a.age ?? Infinity) - (b.age ?? Infinity));
    if (newest !== undefined) newestLeases.set(leader, newest);
  }
  return newestLeases;
}

/** Collects the kubelets' HTTP statuses. The status 0 (no answer) is dropped if the API server was slow, and so may be the one at fault. */
function kubeletStatusesOf(sources: readonly Source[]): Readings["kubelets"] {
  const statusesByServer = new Map<string, Record<string, number>>();
  for (const { name, kubelets, slow = [] } of sources) {
    if (kubelets === undefined) continue;
    // Even a quick API server may be unable to list all certificates of Ingresses in time.
    const isServerSlow = slow.some((reading) => reading !== "ingressCertificates");
    const meaningful = Object.entries(kubelets).filter(([, code]) => !(isServerSlow && code === 0));
    statusesByServer.set(name, Object.fromEntries(meaningful));
  }
  return statusesByServer;
}
