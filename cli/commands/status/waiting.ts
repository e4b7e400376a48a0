// Asks the hosts for their pending maintenance, which `kubeadm-ha status` shows: updates of packages, restarts of services, and reboots.
// The code calls this work "waiting", because it waits for `kubeadm-ha maintenance`.
// Logins are slow, so the health check (observe.ts) has already collected most answers. This file asks the workers, and the hosts on
// which apt had not listed the updates in time. It also asks a node with a nearly full disk for its largest volumes.
import { volumesDirectoryOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { maintainedHostsOf } from "../../shared/hosts/maintainedHosts";
import { inPool, loginsAtOnce } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { factsOf, type Cluster } from "./cluster";
import type { Answers, HostFacts, WaitingFacts } from "./facts";
import { isVolumeDiskLow } from "./lowDisks";
import { observePart } from "./observe";

/** One host's answer: its pending `updates`, `restarts` and `reboot` ({@link WaitingFacts}), with the host's name. */
export interface HostWaiting extends WaitingFacts {
  readonly name: string;
  /** What is wrong with a drop-in file of containerd, if anything. containerd itself would only notice at its next start. */
  readonly dropInProblem?: string;
}

/** What waits for `kubeadm-ha maintenance` in the whole cluster. Hosts with `maintenance: true` are in none of the lists. */
export interface Waiting {
  /** The hosts that have answered, also those where nothing waits. */
  readonly hosts: readonly HostWaiting[];
  /** The hosts that are down, have not answered in time, or have the scripts of an older kubeadm-ha. */
  readonly unchecked: readonly string[];
  /** The workers that are only asked with `--all-workers`. */
  readonly skipped: readonly string[];
}

/** What waits in the whole cluster, and the other facts that the hosts have sent with their answers. */
export interface WaitingAnswers extends Waiting {
  /** All that each host has reported, by its name. Only here do workers say something about their disks, clocks and certificates. */
  readonly facts?: ReadonlyMap<string, HostFacts>;
}

/** How long a host may take, in milliseconds. On the host, apt gets three seconds. */
const answerTimeout = 6000;

/** How long a node may take to find its largest volumes, in milliseconds. On the node, `du` gets 20 seconds. */
const measuringTimeout = 25_000;

/**
 * Asks the hosts what waits there. This runs after the cluster's health has been checked, so that it neither slows that check nor waits for
 * hosts that are known to be down.
 *
 * @param allWorkers whether to ask all workers. Otherwise only the first `loginsAtOnce` are asked, so a larger cluster takes no longer.
 * @param earlierAnswers the answers of the health check. Hosts that have already said what waits are not asked again.
 */
export async function waitingIn(
  spec: Spec,
  cluster: Cluster,
  hosts: Pick<StackHosts, "run">,
  allWorkers: boolean,
  earlierAnswers: Answers,
): Promise<WaitingAnswers> {
  // These are all hosts of the stack file, except those with `maintenance: true`.
  const allHosts = maintainedHostsOf(spec);
  const workers = allHosts.filter(({ role }) => role === "worker");
  const skipped = allWorkers ? [] : workers.slice(loginsAtOnce);
  const selectedHosts = [
    ...allHosts.filter(({ role }) => role !== "worker"),
    ...workers.filter((worker) => !skipped.includes(worker)),
  ];
  const { loadBalancers, apiServers, etcd, nodes } = cluster;
  // The health check does not log in to workers, so only a worker's Node tells whether it runs. Any other host is skipped if a server on it
  // has the state "unknown", which means that the health check got no answer in time.
  const isUnavailable = (name: string, role: string): boolean =>
    role === "worker"
      ? nodes.some((node) => node.name === name && node.state !== "up")
      : [...loadBalancers, ...apiServers, ...etcd].some(
          (part) => part.name === name && part.state === "unknown",
        );
  const available = selectedHosts.filter(({ name, role }) => !isUnavailable(name, role));
  const facts = new Map(available.map(({ name }) => [name, factsOf(earlierAnswers, name)]));
  const withoutAnswer = available.filter(({ name }) => !facts.get(name)?.waiting);
  // The nodes keep local volumes in this directory, and report how full its disk is. It is `undefined` without the setting `localStorage`.
  const volumesDirectory = volumesDirectoryOf(spec);
  // `observePart` asks a host for one group of facts, here "waiting". It returns no facts if the host fails or is too slow.
  await inPool(withoutAnswer, async (host) =>
    facts.set(
      host.name,
      await observePart(hosts, host, "waiting", answerTimeout, volumesDirectory),
    ),
  );
  // Where the disk for local volumes is nearly full, the node is also asked for its largest volumes, which the problem DiskSpaceLow names.
  const nearlyFull = available.filter(({ name }) => isVolumeDiskLow(facts.get(name) ?? {}));
  await inPool(nearlyFull, async (host) => {
    const largest = await observePart(hosts, host, "volumes", measuringTimeout, volumesDirectory);
    facts.set(host.name, { ...facts.get(host.name), ...largest });
  });
  const answered = [...facts].flatMap(([name, { waiting, dropInProblem }]): HostWaiting[] => {
    if (!waiting) return [];
    const answer = { name, ...waiting };
    return [dropInProblem === undefined ? answer : { ...answer, dropInProblem }];
  });
  return {
    facts,
    hosts: answered,
    unchecked: selectedHosts
      .map(({ name }) => name)
      .filter((name) => answered.every((host) => host.name !== name)),
    skipped: skipped.map(({ name }) => name),
  };
}
