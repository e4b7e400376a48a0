import { volumesDirectoryOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { maintainedHostsOf } from "../../shared/hosts/maintainedHosts";
import { inPool, loginsAtOnce } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { factsOf, type Cluster } from "./cluster";
import type { Answers, HostFacts, WaitingFacts } from "./facts";
import { isVolumeDiskLow } from "./lowDisks";
import { observePart } from "./observe";

/** What waits for `kubeadm-ha maintenance` on a host. */
export interface HostWaiting extends WaitingFacts {
  readonly name: string;
  /** Only there if a drop-in of containerd is wrong, which shows at containerd's next start. */
  readonly dropInProblem?: string;
}

/** What waits for `kubeadm-ha maintenance`. Hosts with `maintenance: true` are in none of the lists. */
export interface Waiting {
  /** The hosts that have answered, also those where nothing waits. */
  readonly hosts: readonly HostWaiting[];
  /** The hosts that are down, have not answered in time, or have the scripts of an older kubeadm-ha. */
  readonly unchecked: readonly string[];
  /** The workers that are only asked with `--all-workers`. */
  readonly skipped: readonly string[];
}

/** What waits, and all else that the hosts have said with it. */
export interface WaitingAnswers extends Waiting {
  /** By host. Only here do workers say something about their disks, clocks and certificates. */
  readonly facts?: ReadonlyMap<string, HostFacts>;
}

/** How long a host may take, in milliseconds. Its apt gets three seconds. */
const limit = 6000;

/** How long a node may take to find its largest volumes. Its `du` gets 20 seconds. */
const measuringLimit = 25_000;

/**
 * Asks the hosts what waits there. This follows the look at the cluster, so that it neither slows that look nor waits for hosts that are
 * known to be down.
 *
 * @param allWorkers otherwise only as many workers are asked as can be at once, so that the time does not grow with the cluster.
 * @param looked the answers of that look. Hosts that have said there what waits are not asked again.
 */
export async function waitingIn(
  spec: Spec,
  cluster: Cluster,
  hosts: Pick<StackHosts, "run">,
  allWorkers: boolean,
  looked: Answers,
): Promise<WaitingAnswers> {
  const all = maintainedHostsOf(spec);
  const workers = all.filter(({ role }) => role === "worker");
  const skipped = allWorkers ? [] : workers.slice(loginsAtOnce);
  const wanted = [
    ...all.filter(({ role }) => role !== "worker"),
    ...workers.filter((one) => !skipped.includes(one)),
  ];
  const { loadBalancers, apiServers, etcd, nodes } = cluster;
  const isAway = (name: string, role: string): boolean =>
    role === "worker"
      ? nodes.some((one) => one.name === name && one.state !== "up")
      : [...loadBalancers, ...apiServers, ...etcd].some(
          (one) => one.name === name && one.state === "unknown",
        );
  const present = wanted.filter(({ name, role }) => !isAway(name, role));
  const facts = new Map(present.map(({ name }) => [name, factsOf(looked, name)]));
  const unasked = present.filter(({ name }) => !facts.get(name)?.waiting);
  const volumes = volumesDirectoryOf(spec);
  await inPool(unasked, async (host) =>
    facts.set(host.name, await observePart(hosts, host, "waiting", limit, volumes)),
  );
  const filling = present.filter(({ name }) => isVolumeDiskLow(facts.get(name) ?? {}));
  await inPool(filling, async (host) => {
    const largest = await observePart(hosts, host, "volumes", measuringLimit, volumes);
    facts.set(host.name, { ...facts.get(host.name), ...largest });
  });
  const answered = [...facts].flatMap(([name, { waiting, dropInProblem }]) =>
    waiting ? [{ name, ...waiting, ...(dropInProblem !== undefined && { dropInProblem }) }] : [],
  );
  return {
    facts,
    hosts: answered,
    unchecked: wanted
      .map(({ name }) => name)
      .filter((name) => answered.every((one) => one.name !== name)),
    skipped: skipped.map(({ name }) => name),
  };
}
