// The loop behind `kubeadm-ha status`, which other commands also use to wait for a healthy cluster. One round asks the hosts, asks again
// where an answer is in doubt, and then does the slower checks that the caller wants.
import { setTimeout as sleep } from "node:timers/promises";

import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { inPool } from "../hosts/pool";
import type { StackHosts } from "../hosts/stackHosts";
import type { Stack } from "../project/stack";
import { note } from "../terminal/print";
import { causesIn, type CauseOptions } from "./causes";
import { clusterOf, isDown, isTooSlow, isUp } from "./cluster";
import type { Answers, KubeletCrashes } from "./facts";
import { goneHostsOf } from "./goneHosts";
import { restartingKubelets } from "./kubernetesProblems";
import { lastRunOf } from "./lastRun";
import { customNetworkDaemonsOf, type NetworkDaemon } from "./networkDaemons";
import { nextStepOf } from "./nextStep";
import { newerPatchOf, observe, observeAgain, observePart } from "./observe";
import { probe } from "./probe";
import { readingsOf } from "./readings";
import { hostsWithGuardInDoubt, hostsInDoubt, guardRecoveryTime } from "./secondLook";
import { observationsOf, statusOf, type Status, type StatusInput } from "./status";
import { waitingIn } from "./waiting";

/** The optional checks that a caller wants. */
export interface HealthChecks {
  /** The last run of Pulumi must not have failed. */
  readonly lastRun?: boolean;
  /** The smoke test must pass. */
  readonly probe?: boolean;
  /** No control plane node, etcd host or load balancer may be gone or in maintenance, and no host with `gone: true` may run. */
  readonly redundancy?: boolean;
  /** Once all else works, and in the last round, the workers are asked too, and all hosts say what waits for `kubeadm-ha maintenance`. */
  readonly waiting?: boolean;
  /** In the last round, each host on which something is down is asked for the cause. */
  readonly causes?: CauseOptions;
}

/**
 * Checks the cluster at least once, and until it is healthy or the deadline has passed. The problems are printed on standard error.
 *
 * @param deadline milliseconds since 1970.
 */
export async function waitForHealth(
  stack: Pick<Stack, "settings" | "history" | "state">,
  hosts: Pick<StackHosts, "run">,
  deadline: number,
  checks: HealthChecks = {},
): Promise<Status> {
  const { spec } = stack.settings;
  const newerPatchLookup = newerPatchOf(spec);
  const daemons = await customNetworkDaemonsOf(spec, stack);
  let printedProblems = "";
  for (;;) {
    // A host that already knows its pending updates reports them with this first answer, which spares a second login.
    const firstLook = observe(spec, hosts, daemons, checks.waiting);
    const [answers, goneHosts, newerPatch, lastRun] = await Promise.all([
      firstLook,
      checks.redundancy ? goneHostsOf(stack.settings, hosts, firstLook) : undefined,
      newerPatchLookup,
      checks.lastRun ? lastRunOf(stack) : undefined,
    ]);
    const kubeletCrashes = await kubeletCrashesOf(spec, hosts, answers);
    let input: StatusInput = {
      spec,
      answers,
      goneHosts,
      kubeletCrashes,
      newerPatch,
      ownNetwork: daemons.map(({ name }) => name),
      lastRun,
      now: new Date(),
    };
    input = await askSlowHostsAgain(stack, hosts, daemons, input);
    input = await askGuardsAgain(hosts, daemons, input);
    let status = statusOf(input);

    let isLastRound = Date.now() >= deadline;
    const isDone = (): boolean => isLastRound || isSettled(status);
    if (checks.waiting && isDone()) {
      input = { ...input, waiting: await waitingIn(spec, status, hosts, input.answers) };
      status = statusOf(input);
    }
    // In a cluster that does not work, the smoke test takes minutes, so it only runs when there is nothing else to wait for.
    if (checks.probe && isDone() && status.state !== "unavailable") {
      input = { ...input, probe: await probe(spec, hosts, { names: smokeTestHostsOf(status) }) };
      status = statusOf(input);
      isLastRound ||= Date.now() >= deadline;
    }
    // A cause can add a problem, such as ControllerDown, and then the loop goes on.
    if (checks.causes && isDone()) {
      const causes = await causesIn(observationsOf(input), hosts, checks.causes);
      input = { ...input, causes };
      status = statusOf(input);
      const next = nextStepOf(status, observationsOf(input), checks.causes);
      if (next && status.problems.length > 0) status = { ...status, next };
    }
    if (isDone()) return status;
    const problems = [...new Set(status.problems.map(({ name }) => name))].join(", ");
    if (problems !== printedProblems) note(`waiting: ${problems}`);
    printedProblems = problems;
    await sleep(5000);
  }
}

/** Whether waiting is of no use: the cluster is healthy, or only lacks hosts that the stack file says are away. */
function isSettled({ problems }: Status): boolean {
  return problems.every(({ name }) => name === "RedundancyLost");
}

/** Asks the hosts again that may only have been too slow. `observe` has short time limits, and `observeAgain` gives them more time. */
async function askSlowHostsAgain(
  stack: Pick<Stack, "history">,
  hosts: Pick<StackHosts, "run">,
  daemons: readonly NetworkDaemon[],
  input: StatusInput,
): Promise<StatusInput> {
  const inDoubt = hostsInDoubt(statusOf(input), input.answers);
  if (inDoubt.length === 0) return input;
  const [answers, lastRun] = await Promise.all([
    observeAgain(input.spec, hosts, daemons, input.answers, inDoubt),
    input.lastRun === "unknown" ? lastRunOf(stack) : input.lastRun,
  ]);
  const newCrashes = await kubeletCrashesOf(input.spec, hosts, answers);
  const kubeletCrashes = new Map([...(input.kubeletCrashes ?? []), ...newCrashes]);
  return { ...input, answers, kubeletCrashes, lastRun, now: new Date() };
}

/** Asks a host again whose guard still blocks a server that works now. A guard needs some time to notice a recovery. */
async function askGuardsAgain(
  hosts: Pick<StackHosts, "run">,
  daemons: readonly NetworkDaemon[],
  input: StatusInput,
): Promise<StatusInput> {
  const guardHosts = hostsWithGuardInDoubt(clusterOf(input.spec, input.answers), input.answers);
  if (guardHosts.length === 0) return input;
  await sleep(guardRecoveryTime);
  const answers = await observeAgain(input.spec, hosts, daemons, input.answers, guardHosts);
  return { ...input, answers, now: new Date() };
}

/**
 * Returns the control plane nodes that can run the smoke test: those that have answered, or were only slow. The nodes whose API server
 * works, and that no step is changing, come first.
 */
function smokeTestHostsOf({ apiServers, changing }: Status): readonly string[] {
  const best = apiServers.filter((server) => isUp(server) && !changing.includes(server.name));
  const others = apiServers.filter((server) => isUp(server) || isDown(server) || isTooSlow(server));
  return [...new Set([...best, ...others])].map(({ name }) => name);
}

/** How long a node may take to report its kubelet's crashes, in milliseconds. */
const crashQueryTimeout = 6000;

/**
 * Asks the nodes whose kubelets have started several times in a row how often they have crashed. A kubelet's events do not say why it has
 * started, and only the host's systemd can tell a crash from a restart by a run. Nodes that do not answer are missing in the result.
 */
async function kubeletCrashesOf(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  answers: Answers,
): Promise<KubeletCrashes> {
  const cluster = clusterOf(spec, answers);
  const readings = readingsOf(spec, answers, cluster);
  const suspects = restartingKubelets({ answers, cluster, readings, kubeletCrashes: new Map() });
  const crashes = new Map<string, number>();
  const nodes = nodesOf(spec).filter(({ name }) => suspects.has(name));
  await inPool(nodes, async (node) => {
    const { kubeletCrashes } = await observePart(hosts, node, "kubelet", crashQueryTimeout);
    if (kubeletCrashes !== undefined) crashes.set(node.name, kubeletCrashes);
  });
  return crashes;
}
