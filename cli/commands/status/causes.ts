// After `kubeadm-ha status` has found parts that are down (a load balancer, an etcd member, a node), this file asks their hosts why. No
// other host is asked, so this takes no time in a healthy cluster.
import { hostLines } from "../../../components/text/records";
import { asFailure, Failure } from "../../../config/common/failure";
import { etcdMembersOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { maintainedHostsOf, type MaintainedHost } from "../../shared/hosts/maintainedHosts";
import { inPool, loginsAtOnce } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { commandFor, type StackChoice } from "../../shared/terminal/commandFor";
import { isUp, type Part } from "./cluster";
import { cutOffFromEtcd, diagnose, isRepairable, manualFixes, type Finding } from "./diagnosis";
import { etcdAlarmsOf } from "./etcdAlarms";
import { stuckMembersIn } from "./existingMembers";
import { serversOutIn } from "./guardProblems";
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
 * The causes that need `kubeadm-ha repair` after their manual fix. A bad disk, a wrong clock or a second manifest may have left damage.
 * Without quorum, `repair` names the data to restore.
 */
const repairFollows = /^(disk-|clock|second-manifest|no-quorum)/;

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
    // A host lists its root cause first, and only that finding is shown. A lost voter is an etcd member that other members no longer count.
    const [finding] = withLostVoters(host.name, findings, lostVoters);
    // This host only suffers from a lost voter on another host, which reports the real cause itself.
    if (finding === undefined || finding.code === "other-voter-lost") return [];
    const { code } = finding;
    // A host that sees no quorum while some member works is only cut off from the others. A repair would not help there.
    if (code === "no-quorum" && seen.cluster.etcd.some(isUp))
      return [{ host: host.name, ...finding, code: "cut-off", ...cutOffFromEtcd, command: null }];
    const repairHelps = isRepairable(code) || repairFollows.test(code);
    return [
      {
        host: host.name,
        ...finding,
        fix: isRepairable(code) ? null : manualFixes[code],
        command: repairHelps ? commandFor(options, "repair", host.name) : null,
      },
    ];
  });
  return withoutSymptoms(seen, [...stuckMembersIn(seen), ...causes.flat()]);
}

/** Returns the hosts to ask, in the order for repairing them. Unreachable hosts are left out: HostUnreachable already has their reason. */
function suspectsIn(
  seen: Observations,
  lostVoters: readonly LostVoter[],
): readonly MaintainedHost[] {
  const { spec, answers, cluster } = seen;
  // A part is `unread` if it was too slow to answer.
  const down = (parts: readonly Part[]): string[] =>
    parts.flatMap(({ name, state, unread }) => (state === "down" || unread ? [name] : []));
  const failed = [...answers].flatMap(([name, answer]) =>
    answer instanceof Failure && !answer.isUnreachable ? [name] : [],
  );
  const names = new Set([
    ...down([...cluster.loadBalancers, ...cluster.etcd, ...cluster.apiServers, ...cluster.nodes]),
    ...failed,
    // These servers work, but a guard on another host keeps requests away from them.
    ...serversOutIn(answers, cluster).flatMap(({ server }) => (isUp(server) ? [server.name] : [])),
    ...failingNodes(seen),
    ...lostVoters.map(({ host }) => host),
    ...etcdAlarmsOf(answers).flatMap(({ alarm, host }) => (alarm === "CORRUPT" && host) || []),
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
): Promise<readonly Finding[]> {
  const members = etcdMembersOf(spec);
  // The step only gets the list of etcd's members if this host has a member.
  const MEMBERS = members.some((member) => member.name === name) ? hostLines(members) : "";
  const values = { ROLE: role, ADDRESS: address, MEMBERS };
  const answer = await diagnose(hosts, name, values, AbortSignal.timeout(diagnosisTimeout)).catch(
    asFailure,
  );
  if (!(answer instanceof Failure)) return answer.findings;
  const [text = ""] = answer.problem.split("\n");
  // The code "slow" means that the host has accepted the login, so it is reachable.
  const isUnreachable = answer.isUnreachable && answer.code !== "slow";
  return [
    { part: "host", code: isUnreachable ? "unreachable" : "not-examined", text, error: null },
  ];
}
