// The second round of `kubeadm-ha status`. The health check (observe.ts) leaves the workers out, so this file asks them about their disks,
// firewalls and clocks. They, and the hosts on which apt was too slow before, also report what is "waiting" for `kubeadm-ha maintenance`:
// updates of packages, restarts of services, and reboots. A node with a nearly full disk is asked for its largest volumes.
import { Failure } from "../../../config/common/failure";
import { volumesDirectoryOf } from "../../../config/facts/topology";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import { maintainedHostsOf } from "../hosts/maintainedHosts";
import { inPool, loginsAtOnce, Pool } from "../hosts/pool";
import type { StackHosts } from "../hosts/stackHosts";
import { factsOf, type Cluster } from "./cluster";
import type { Answers, HostFacts, WaitingFacts } from "./facts";
import { isVolumeDiskLow } from "./lowDisks";
import { askForPart, observePart } from "./observe";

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
  /** This list is empty, because all workers are asked. It is there for the scripts that read it. */
  readonly skipped: readonly string[];
}

/** What waits in the whole cluster, and the other facts that the hosts have sent with their answers. */
export interface WaitingAnswers extends Waiting {
  /** All that each host has reported, by its name. Only here do workers say something about their disks, clocks and certificates. */
  readonly facts?: ReadonlyMap<string, HostFacts>;
  /** Why the hosts that only this round has asked have not answered, by name. */
  readonly failures?: ReadonlyMap<string, Failure>;
}

/** How long a host may take in the first try and in the second, in milliseconds. On the host, apt gets three seconds. */
const answerTimeouts = { first: 6000, second: 12_000 };

/** How many hosts are asked at the same time if no jump host limits the logins. Each login is a process on this machine. */
const directLoginsAtOnce = 25;

/** How long a node may take to find its largest volumes, in milliseconds. On the node, `du` gets 20 seconds. */
const measuringTimeout = 25_000;

/**
 * Asks the hosts what waits there. This runs after the cluster's health has been checked, so that it neither slows that check nor waits for
 * hosts that are known to be down.
 *
 * @param earlierAnswers the answers of the health check. Hosts that have already said what waits are not asked again.
 */
export async function waitingIn(
  spec: Spec,
  cluster: Cluster,
  hosts: Pick<StackHosts, "run">,
  earlierAnswers: Answers,
): Promise<WaitingAnswers> {
  const allHosts = maintainedHostsOf(spec);
  const selectedHosts = [
    ...allHosts.filter(({ role }) => role !== "worker"),
    ...allHosts.filter(({ role }) => role === "worker"),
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
  const values = { VOLUMES_DIRECTORY: volumesDirectoryOf(spec) };
  const failures = new Map<string, Failure>();
  const ask = async (host: HostAddress, milliseconds: number): Promise<void> => {
    const limit = AbortSignal.timeout(milliseconds);
    const answer = await askForPart(hosts, host, "waiting", limit, values);
    failures.delete(host.name);
    if (!(answer instanceof Failure)) facts.set(host.name, answer);
    else if (!earlierAnswers.has(host.name)) failures.set(host.name, answer);
  };
  const pool = new Pool(spec.ssh.bastion === undefined ? directLoginsAtOnce : loginsAtOnce);
  await inPool(withoutAnswer, (host) => ask(host, answerTimeouts.first), pool);
  // Many logins at once can overload this machine, so a host that has timed out is asked again, among fewer others.
  const late = withoutAnswer.filter(({ name }) =>
    ["silent", "slow"].includes(failures.get(name)?.code ?? ""),
  );
  await inPool(late, (host) => ask(host, answerTimeouts.second));
  // Where the disk for local volumes is nearly full, the node is also asked for its largest volumes, which the problem DiskSpaceLow names.
  const nearlyFull = available.filter(({ name }) => isVolumeDiskLow(facts.get(name) ?? {}));
  await inPool(nearlyFull, async (host) => {
    const largest = await observePart(hosts, host, "volumes", measuringTimeout, values);
    facts.set(host.name, { ...facts.get(host.name), ...largest });
  });
  const answered = [...facts].flatMap(([name, { waiting, dropInProblem }]): HostWaiting[] => {
    if (!waiting) return [];
    const answer = { name, ...waiting };
    return [dropInProblem === undefined ? answer : { ...answer, dropInProblem }];
  });
  return {
    facts,
    failures,
    hosts: answered,
    unchecked: selectedHosts
      .map(({ name }) => name)
      .filter((name) => answered.every((host) => host.name !== name)),
    skipped: [],
  };
}
