// Asks the hosts what waits for `kubeadm-ha maintenance`: updates of packages, restarts of services, and reboots. `kubeadm-ha status`
// shows the answers. Logins are slow, so most hosts have already answered during the health check (observe.ts). That check skips the
// workers, and does not wait for apt to list a host's updates. This file logs in to the hosts whose answer is therefore missing. It also
// asks each node whose disk for local volumes is nearly full for its largest volumes.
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
  /** Only there if a drop-in of containerd is wrong, which shows at containerd's next start. */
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
 * @param allWorkers by default, only as many workers are asked as can be in parallel, so that the time does not grow with the cluster.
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
  // The health check does not log in to workers, so only their Nodes tell whether they run. For other hosts, "unknown" means no answer.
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
  const answered = [...facts].flatMap(([name, { waiting, dropInProblem }]) =>
    waiting ? [{ name, ...waiting, ...(dropInProblem !== undefined && { dropInProblem }) }] : [],
  );
  return {
    facts,
    hosts: answered,
    unchecked: selectedHosts
      .map(({ name }) => name)
      .filter((name) => answered.every((host) => host.name !== name)),
    skipped: skipped.map(({ name }) => name),
  };
}
