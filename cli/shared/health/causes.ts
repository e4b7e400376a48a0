// After `kubeadm-ha status` has found parts that are down (a load balancer, an etcd member, a node), this file asks their hosts why. No
// other host is asked, so this takes no time in a healthy cluster.
import { hostLines } from "../../../components/text/records";
import { asFailure, Failure } from "../../../config/common/failure";
import { etcdMembersOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { maintainedHostsOf, type MaintainedHost } from "../hosts/maintainedHosts";
import { inPool, loginsAtOnce } from "../hosts/pool";
import type { StackHosts } from "../hosts/stackHosts";
import { commandFor, type StackChoice } from "../terminal/commandFor";
import { isDown, isTooSlow, isUp } from "./cluster";
import { cutOffFromEtcd, diagnose, isRepairable, manualFixes, type PartFault } from "./diagnosis";
import { etcdAlarmsOf } from "./etcdAlarms";
import { stuckMembersIn } from "./existingMembers";
import { serversOutIn } from "./guardProblems";
import { withHardwareCauses } from "./hardwareCauses";
import { failingNodes } from "./kubernetesProblems";
import { lostVotersOf, withLostVoters, type LostVoter } from "./lostVoters";
import type { Cause, Observations } from "./observations";
import { withoutSymptoms } from "./symptoms";

export type { Cause };

/** Which hosts may be asked, and the options with which the suggested commands choose the stack. */
export interface CauseOptions extends StackChoice {
  /** Asks all failing workers. By default, only as many are asked as can be asked in parallel. */
  readonly allWorkers?: boolean | undefined;
}

/** How long a host may take, in milliseconds. The host may wait some seconds for each of several parts that do not answer. */
const diagnosisTimeout = 30_000;

/**
 * The codes for which `kubeadm-ha repair` is suggested in addition to a manual fix. A bad disk, a wrong clock or a second manifest of a
 * static pod may have left damage.
 */
const needsRepairAfterFix = /^(disk-|clock|second-manifest)/;

/** Asks each host with a part that is down for its root cause. Hosts on which others depend, such as load balancers, come first. */
export async function causesIn(
  seen: Observations,
  hosts: Pick<StackHosts, "run">,
  options: CauseOptions,
): Promise<readonly Cause[]> {
  const lostVoters = lostVotersOf(etcdMembersOf(seen.spec), seen.answers);
  const suspects = suspectsIn(seen, lostVoters);
  const workers = suspects.filter(({ role }) => role === "worker");
  const asked = [
    ...suspects.filter(({ role }) => role !== "worker"),
    ...(options.allWorkers ? workers : workers.slice(0, loginsAtOnce)),
  ];
  const causes = await inPool(asked, async (host): Promise<Cause[]> => {
    const findings = await findingsOn(seen.spec, hosts, host);
    const [rootCause] = withLostVoters(host.name, findings, lostVoters);
    // "other-voter-lost" says that the fault lies with another host's member. That other host reports the cause.
    if (rootCause === undefined || rootCause.code === "other-voter-lost") return [];
    return [withAdvice(seen, host.name, rootCause, options)];
  });
  return withoutSymptoms(seen, [
    ...stuckMembersIn(seen),
    ...withHardwareCauses(seen, causes.flat()),
  ]);
}

/** Adds to a finding what the user has to do. */
function withAdvice(
  seen: Observations,
  host: string,
  finding: PartFault,
  stack: StackChoice,
): Cause {
  const { code } = finding;
  // A host that sees no quorum while some member works is only cut off from the others. A repair would not help there.
  if (code === "no-quorum" && seen.cluster.etcd.some(isUp))
    return { host, ...finding, code: "cut-off", ...cutOffFromEtcd, command: null };
  const repairHelps = isRepairable(code) || needsRepairAfterFix.test(code);
  return {
    host,
    ...finding,
    fix: isRepairable(code) ? null : manualFixes[code],
    command: repairHelps ? commandFor(stack, "repair", host) : null,
  };
}

/**
 * Returns the hosts to ask, in the order for repairing them. Unreachable hosts are left out, because `status` already reports them as the
 * problem HostUnreachable.
 */
function suspectsIn(
  seen: Observations,
  lostVoters: readonly LostVoter[],
): readonly MaintainedHost[] {
  const { spec, answers, cluster } = seen;
  const parts = [
    ...cluster.loadBalancers,
    ...cluster.etcd,
    ...cluster.apiServers,
    ...cluster.nodes,
  ];
  const failingParts = parts.filter((part) => isDown(part) || isTooSlow(part));
  const failedHosts = [...answers.keys()].filter((name) => answers.get(name) instanceof Failure);
  // These servers work, but a guard on another host keeps requests away from them.
  const avoidedServers = serversOutIn(answers, cluster)
    .map(({ server }) => server)
    .filter(isUp);
  const corruptions = etcdAlarmsOf(answers).filter(({ alarm }) => alarm === "CORRUPT");
  const names = new Set([
    ...[...failingParts, ...avoidedServers].map(({ name }) => name),
    ...failedHosts,
    ...failingNodes(seen),
    ...[...lostVoters, ...corruptions].map(({ host }) => host),
  ]);
  const isUnreachable = (name: string): boolean => {
    const answer = answers.get(name);
    return answer instanceof Failure && answer.isUnreachable;
  };
  const order = ["load-balancer", "etcd", "control-plane", "worker"];
  return maintainedHostsOf(spec)
    .filter(({ name }) => names.has(name) && !isUnreachable(name))
    .toSorted((a, b) => order.indexOf(a.role) - order.indexOf(b.role));
}

/** Runs the diagnosis on a host. If that fails, the failure becomes the host's only finding. */
async function findingsOn(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  { name, role, address }: MaintainedHost,
): Promise<readonly PartFault[]> {
  const members = etcdMembersOf(spec);
  const hasMember = members.some((member) => member.name === name);
  const MEMBERS = hasMember ? hostLines(members) : "";
  const values = { ROLE: role, ADDRESS: address, MEMBERS };
  const answer = await diagnose(hosts, name, values, AbortSignal.timeout(diagnosisTimeout)).catch(
    asFailure,
  );
  if (!(answer instanceof Failure)) return answer.findings;
  const [text = ""] = answer.problem.split("\n");
  const isUnreachable = answer.isUnreachable && answer.code !== "slow";
  return [
    { part: "host", code: isUnreachable ? "unreachable" : "not-examined", text, error: null },
  ];
}
