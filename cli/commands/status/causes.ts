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

/** The causes that need `kubeadm-ha repair` after their manual fix: they may have left damage, or `repair` names the data to restore. */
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
    const [finding] = withLostVoters(host.name, findings, lostVoters);
    // The host of the lost etcd voter reports the real cause.
    if (finding === undefined || finding.code === "other-voter-lost") return [];
    const { code } = finding;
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
  const down = (parts: readonly Part[]): string[] =>
    parts.flatMap(({ name, state, unread }) => (state === "down" || unread ? [name] : []));
  const failed = [...answers].flatMap(([name, answer]) =>
    answer instanceof Failure && !answer.isUnreachable ? [name] : [],
  );
  const names = new Set([
    ...down([...cluster.loadBalancers, ...cluster.etcd, ...cluster.apiServers, ...cluster.nodes]),
    ...failed,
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

async function findingsOn(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  { name, role, address }: MaintainedHost,
): Promise<readonly Finding[]> {
  const members = etcdMembersOf(spec);
  const MEMBERS = members.some((member) => member.name === name) ? hostLines(members) : "";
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
