// `kubeadm-ha etcd defragment` works on one member at a time, because a member does not answer while it is defragmented.
// With an external etcd, the control plane nodes "hold" the member for that time. To hold a member means that the node's guard, our service
// beside the API server, keeps the API server's requests away from the member.
import { warningsIn, withoutWarnings } from "../../../components/programs/warnings";
import { yesIf } from "../../../components/steps/definition";
import type { Values } from "../../../components/steps/steps";
import { hostLines } from "../../../components/text/records";
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import { etcdHostsOf, etcdMembersOf } from "../../../config/facts/topology";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { warn, write } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";

/** Matches a line `member ID ADDRESS NAME` in the output of the step `defragment-etcd`. */
const memberLine = /^member (\S+) (\S+) (\S+)\n/gm;

/**
 * Defragments the members, one at a time.
 *
 * @param host the host that runs etcdctl. After a failure no other host takes its place, because the work may still be going on.
 * @throws Failure at the first member that fails.
 */
export async function defragment(hosts: StackHosts, spec: Spec, host: string): Promise<void> {
  await hosts.lock("kubeadm-ha etcd defragment");
  const MEMBERS = hostLines(etcdMembersOf(spec));
  const step = (what: string, values: Omit<Values<"defragment-etcd">, "MEMBERS">) =>
    withProgress(`${host}: ${what}`, runAndPrint(hosts, host, { MEMBERS, ...values }));

  // The action `begin` prints the members in the order in which they are to be defragmented, the leader last.
  const memberList = await step("preparing etcd's members", { ACTION: "begin" });
  const members = [...memberList.matchAll(memberLine)];
  const holdingNodes = nodesThatHold(spec, members.length);
  const STACKED = yesIf(spec.etcd.topology === "stacked");
  for (const [, MEMBER_ID, address, name] of members) {
    const work = () => step(`defragmenting ${name}`, { ACTION: "member", MEMBER_ID, STACKED });
    // The guards know a member by its name in the stack file, which may differ from its name in etcd.
    const etcdHost = etcdHostsOf(spec).find((candidate) => candidate.address === address);
    // A member that is on none of the stack's etcd hosts, as with stacked etcd, cannot be held.
    if (etcdHost === undefined) await work();
    else await whileHeld(hosts, holdingNodes, etcdHost, work);
  }
  await step("checking etcd's alarms", { ACTION: "end" });
}

/** Runs the step `defragment-etcd`, and prints its results and warnings. @returns the step's whole output. */
async function runAndPrint(
  hosts: StackHosts,
  host: string,
  values: Values<"defragment-etcd">,
): Promise<string> {
  const result = await hosts.run(host, "defragment-etcd", values).catch(asFailure);
  const printed = result instanceof Failure ? result.printed : result;
  write(withoutWarnings(printed).replace(memberLine, ""));
  for (const warning of warningsIn(printed)) warn(warning);
  if (!(result instanceof Failure)) return printed;
  if (!result.isUnreachable) throw result;
  throw new Failure(result.message, `the work may go on there; see \`kubeadm-ha logs ${host}\``);
}

/** Returns the control plane nodes that are to hold each member. Warns if requests cannot be kept away from a member. */
function nodesThatHold(spec: Spec, memberCount: number): readonly string[] {
  if (memberCount === 1) warn("etcd has only one member, so the API pauses meanwhile");
  if (memberCount === 1 || spec.etcd.topology !== "external") return [];
  for (const { name } of spec.controlPlanes.filter(({ maintenance }) => maintenance))
    warn(`${name}: is in maintenance; if its API server runs, its requests are not kept away`);
  return spec.controlPlanes.filter(({ maintenance }) => !maintenance).map(({ name }) => name);
}

/**
 * Keeps the requests of these nodes' API servers away from a member during some work. If the work succeeds, this waits until the API
 * servers use the member again. A node that fails only causes a warning, because a full etcd must be defragmented in any case.
 */
async function whileHeld(
  hosts: StackHosts,
  nodes: readonly string[],
  member: HostAddress,
  work: () => Promise<unknown>,
): Promise<void> {
  const memberValues = { MEMBER_NAME: member.name, MEMBER_ADDRESS: member.address };
  const release = { ...memberValues, ACTION: "release" } as const;
  // A node confirms its hold by printing how many connections its API server had to the member. This map keeps that number for each node.
  const connectionsBeforeHold = new Map<string, string>();

  const holdOn = async (node: string): Promise<void> => {
    const values = { ...memberValues, ACTION: "hold" } as const;
    const result = await runHold(hosts, node, values, 60);
    if (result instanceof Failure) {
      const problem = `requests may not be kept away from ${member.name}: ${result.problem}`;
      return warn(failureText(problem, result.fix, node));
    }
    const [, count] = /^connections (\d{1,9})$/m.exec(result) ?? [];
    if (count !== undefined) connectionsBeforeHold.set(node, count);
  };
  const releaseOn = async (node: string, waitsForConnections: boolean): Promise<void> => {
    const CONNECTIONS = waitsForConnections ? connectionsBeforeHold.get(node) : undefined;
    // With CONNECTIONS, the step waits up to 180 seconds for the API server's connections to return. The time limit must cover that wait.
    const seconds = CONNECTIONS === undefined ? 30 : 240;
    const result = await runHold(hosts, node, { ...release, CONNECTIONS }, seconds);
    if (!(result instanceof Failure)) return;
    const hasConfirmedHold = connectionsBeforeHold.has(node);
    if (!hasConfirmedHold) return;
    // A hold that nobody releases expires after 15 minutes.
    const problem = `its API server may avoid ${member.name} for up to 15 minutes: ${result.problem}`;
    warn(failureText(problem, result.fix, node));
  };

  // After Ctrl-C, the block `finally` does not run, so a release is also registered for the exit of this process. `cancels` undoes that.
  const cancels = nodes.map((node) => hosts.runAtExit(node, "hold-etcd-member", release));
  let hasSucceeded = false;
  try {
    await withProgress(`keeping requests away from ${member.name}`, Promise.all(nodes.map(holdOn)));
    await work();
    hasSucceeded = true;
  } finally {
    // Every node is released, because a node may have the hold without having confirmed it.
    await withProgress(
      `waiting for the API servers to use ${member.name} again`,
      Promise.all(nodes.map((node) => releaseOn(node, hasSucceeded))),
    );
    for (const cancel of cancels) cancel();
  }
}

/** Runs the step `hold-etcd-member` with a time limit, and prints its warnings. @returns what it has printed, or its failure. */
async function runHold(
  hosts: StackHosts,
  node: string,
  values: Values<"hold-etcd-member">,
  seconds: number,
): Promise<string | Failure> {
  const timeLimit = AbortSignal.timeout(seconds * 1000);
  const result = await hosts.run(node, "hold-etcd-member", values, timeLimit).catch(asFailure);
  if (!(result instanceof Failure)) for (const warning of warningsIn(result)) warn(warning);
  return result;
}
