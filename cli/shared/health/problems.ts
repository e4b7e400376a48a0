// The rules with which `kubeadm-ha status` finds problems in what the hosts have reported (`Observations`). clusterProblems.ts has the
// meaning of each problem.
//
// A rule is silent about what another problem explains. For example, if a stacked etcd member is down, the API server beside it is not
// reported, and neither is its Node.
import { objectionText, splitFix, type Objection } from "../../../config/common/failure";
import { endpointText, etcdMembersOf, quorumOf } from "../../../config/facts/topology";
import { duration } from "../terminal/duration";
import { oldBackups } from "./backupProblems";
import { certificateProblems } from "./certificateProblems";
import { clockProblems } from "./clockProblems";
import {
  factsOf,
  isApiDown,
  isDown,
  isFailedHost,
  isSlowHost,
  isTooSlow,
  isUp,
  lacksQuorum,
  mayWork,
  namesOf,
  type Cluster,
  type Part,
} from "./cluster";
import { clusterProblems, runbookOf, type ClusterProblem } from "./clusterProblems";
import { deadNodeRules } from "./deadNodeProblems";
import { diskProblems } from "./diskProblems";
import { etcdAlarmProblems, etcdAlarmsOf } from "./etcdAlarms";
import { stuckMembersIn } from "./existingMembers";
import { fixes } from "./fixes";
import { serversTakenOut, stoppedGuards, takenOutNote } from "./guardProblems";
import { hardwareFixFor } from "./hardwareCauses";
import { hostFactsOf } from "./hostFacts";
import { kubernetesRules, restartingKubelets } from "./kubernetesProblems";
import { maxEtcdQuotaShare } from "./limits";
import { lossyLinkProblems } from "./lossyLinks";
import { lostVotersOf, lostVoterText } from "./lostVoters";
import { memberRules } from "./memberProblems";
import {
  hostMessage,
  type Message,
  type Observations,
  type Occurrence,
  type ProblemRule,
} from "./observations";
import { podRules } from "./podProblems";
import { ingressNodeProblems, portProblems } from "./ports";
import { virtualIpRules } from "./virtualIpProblems";
import { volumeRules } from "./volumeProblems";

/** An occurrence of a problem, as `kubeadm-ha status` prints it (docs/reference/json.md). */
export interface PrintedProblem {
  readonly name: ClusterProblem;
  /** What is wrong, and where. */
  readonly text: string;
  /** Only there if the fault is these hosts' own, and not the cluster's. */
  readonly hosts?: readonly string[];
  /** What to do. If the fix is specific to this occurrence, `text` ends with it too. */
  readonly fix: string;
  /** The link to the problem's section in the runbooks. */
  readonly runbook: string;
  /** The `text` without a fix. The JSON leaves it out. */
  readonly summary: string;
}

/** Why an etcd member does not count toward quorum, by the role that its host reports. `silent` means that the member has not answered. */
const noVoteReasons: Readonly<Record<string, string>> = {
  silent: "does not answer",
  learner: "is a learner, which has no vote",
  leaderless: "does not reach the other members",
};

const hasAnswered = (part: Part): boolean => isUp(part) || isDown(part);

const rules: Readonly<Record<ClusterProblem, ProblemRule>> = {
  ApiUnavailable({ spec, cluster }) {
    if (!isApiDown(cluster)) return [];
    const endpoint = `https://${endpointText(spec)}`;
    return cluster.apiServers.some(hasAnswered)
      ? [`the Kubernetes API does not answer at ${endpoint}`]
      : [`no control plane can be asked whether the Kubernetes API answers at ${endpoint}`];
  },
  HostUnreachable: ({ answers, cluster, waiting }) =>
    [...answers, ...(waiting?.failures ?? [])].flatMap(([name, answer]) => {
      // A host that has accepted the login and is only slow is left to StatusIncomplete.
      if (!isFailedHost(answer)) return [];
      const [reason = ""] = answer.problem.split("\n");
      const isMember = cluster.etcd.some((member) => member.name === name);
      return [
        {
          problem: reason + (isMember ? quorumWarning(cluster) : ""),
          fix: answer.fix,
          hosts: [name],
        },
      ];
    }),
  ...memberRules,
  LinkLossy: lossyLinkProblems,
  LoadBalancerDown: (seen) =>
    seen.cluster.loadBalancers
      .filter(isDown)
      .map(({ name }) => ({ ...loadBalancerFaultOf(seen, name), culprits: [name] })),
  ...virtualIpRules,
  LoadBalancerServerDown: ({ answers, cluster }) =>
    cluster.loadBalancers.filter(isUp).flatMap(({ name }) => {
      // Only the API servers that are in fact ready are reported.
      const down = factsOf(answers, name).loadBalancer?.down ?? [];
      const missed = cluster.apiServers.filter(
        (server) => isUp(server) && down.includes(server.name),
      );
      return missed.length === 0
        ? []
        : [`${name} does not reach the API server of ${namesOf(missed)}, which is ready`];
    }),
  ForwardedPortDown: portProblems,
  IngressNodeDown: ingressNodeProblems,
  ApiServerDown: (seen) =>
    seen.spec.etcd.topology === "existing"
      ? serversDownWithExistingEtcd(seen)
      : serversDownDespiteEtcd(seen),
  EtcdNoMajority(seen) {
    const { spec, answers, cluster } = seen;
    const { etcd } = cluster;
    if (spec.etcd.topology === "existing") return existingEtcdOutage(seen);
    // At least one member must be known to be down. Hosts that merely do not answer are left to HostUnreachable.
    if (!lacksQuorum(cluster) || !etcd.some(isDown)) return [];
    const runs = ({ name }: Part): boolean => factsOf(answers, name).etcd !== undefined;
    return [`etcd has no leader: ${etcd.filter(runs).length} of ${etcd.length} members run`];
  },
  EtcdMemberDown(seen) {
    const { spec, answers, cluster } = seen;
    if (spec.etcd.topology === "existing") return stuckMembersIn(seen).map(({ text }) => text);
    // Without quorum, only EtcdNoMajority is reported, and not each member.
    if (lacksQuorum(cluster)) return [];
    return cluster.etcd.filter(isDown).map((member) => {
      const role = factsOf(answers, member.name).etcd?.role ?? "silent";
      return `the etcd member on ${member.name} ${noVoteReasons[role] ?? ""}${takenOutNote(seen, member)}${quorumWarning(cluster)}`;
    });
  },
  EtcdVoterLost: ({ spec, answers }) =>
    lostVotersOf(etcdMembersOf(spec), answers).map(lostVoterText),
  EtcdSpaceLow({ answers, cluster: { etcd } }) {
    if (etcdAlarmsOf(answers).some(({ alarm }) => alarm === "NOSPACE"))
      return ["etcd refuses all writes, because it has reached its quota (alarm NOSPACE)"];
    const shares = etcd.map(({ bytes = 0, quotaBytes = Infinity }) => bytes / quotaBytes);
    const used = Math.max(...shares);
    return used > maxEtcdQuotaShare
      ? [`etcd uses ${Math.round(used * 100)} % of its quota, at which it refuses all writes`]
      : [];
  },
  EtcdAlarm: etcdAlarmProblems,
  ServerTakenOut: serversTakenOut,
  GuardDown: stoppedGuards,
  ...kubernetesRules,
  ...podRules,
  ...deadNodeRules,
  ...volumeRules,
  NodeNotReady(seen) {
    const { answers, cluster } = seen;
    const { apiServers, nodes } = cluster;
    const restarting = restartingKubelets(seen);
    const isExplained = ({ name }: Part): boolean =>
      isFailedHost(answers.get(name)) ||
      restarting.has(name) ||
      // The kubelet of a control plane node uses the API server on the same node.
      apiServers.some((server) => server.name === name && isDown(server));
    const down = nodes.filter((node) => isDown(node) && !isExplained(node));
    return down.length === 0 ? [] : [`not Ready: ${namesOf(down)}`];
  },
  ApiServiceUnavailable: unavailableApiServices,
  IngressUnsafe: ({ readings }) => readings.unsafeIngresses ?? [],
  ContainerdDropInConflict: (seen) =>
    hostFactsOf(seen).flatMap(([name, { dropInProblem }]) =>
      dropInProblem === undefined ? [] : hostMessage(name, dropInProblem),
    ),
  StaticPodDuplicate: ({ answers }) =>
    [...answers.keys()].flatMap((name) =>
      (factsOf(answers, name).secondManifests ?? []).map(({ pod, file }) =>
        hostMessage(name, `${file} is a second manifest of ${pod}`),
      ),
    ),
  FirewallDown: (seen) =>
    hostFactsOf(seen)
      .filter(([, { firewallMissing }]) => firewallMissing)
      .map(([name]) =>
        hostMessage(
          name,
          "the firewall's rules are not loaded, so everybody reaches the inner ports",
          `run \`kubeadm-ha repair ${name}\``,
        ),
      ),
  DiskSpaceLow: diskProblems,
  ClockWrong: clockProblems,
  CertificateExpiresSoon: certificateProblems,
  BackupTooOld: oldBackups,
  LastRunFailed({ lastRun, now }) {
    if (lastRun?.failed !== true) return [];
    const ago = duration(Math.max(0, now.getTime() - lastRun.ended.getTime()));
    return [`\`pulumi ${lastRun.command}\` failed ${ago} ago`];
  },
  ProbeFailed: ({ probe }) => (probe?.failure == null ? [] : [splitFix(probe.failure)]),
  StatusIncomplete: (seen) => [...slowAnswerTexts(seen), ...uncheckedMessages(seen)],
};

/** Everything that is wrong, in the order of {@link clusterProblems}. */
export function problemsIn(seen: Observations): readonly PrintedProblem[] {
  const names = Object.keys(clusterProblems) as ClusterProblem[];
  return names.flatMap((name) =>
    rules[name](seen).map((message) =>
      printed(name, typeof message === "string" ? { problem: message } : message),
    ),
  );
}

function printed(name: ClusterProblem, { culprits, ...objection }: Occurrence): PrintedProblem {
  const json = {
    name,
    ...(culprits && { hosts: culprits }),
    text: objectionText(objection),
    fix: objection.fix ?? fixes[name],
    runbook: runbookOf(name),
  };
  const summary = objectionText({ ...objection, fix: undefined });
  return Object.defineProperty({ ...json, summary }, "summary", { enumerable: false });
}

function loadBalancerFaultOf({ spec, answers }: Observations, name: string): Objection {
  const { loadBalancer } = factsOf(answers, name);
  if (!loadBalancer?.answers)
    return { problem: `${spec.loadBalancer.kind} does not answer on ${name}` };
  const where = `on ${name}, which cannot take over the virtual IP`;
  if (!loadBalancer.keepalived) return { problem: `keepalived does not run ${where}` };
  if (!loadBalancer.noSocket) return { problem: `keepalived is in the state FAULT ${where}` };
  return {
    problem: `keepalived has no socket for VRRP ${where}`,
    fix: `run \`kubeadm-ha ssh ${name} sudo systemctl reload keepalived\``,
  };
}

/** Reports the API servers that are down although their etcd works: any member of an external etcd, or the member on the same node. */
function serversDownDespiteEtcd(seen: Observations): readonly Message[] {
  const { spec, cluster } = seen;
  const isExternal = spec.etcd.topology === "external";
  const etcdWorks = ({ name }: Part): boolean =>
    cluster.etcd.some((member) => isUp(member) && (isExternal || member.name === name));
  return cluster.apiServers
    .filter((server) => isDown(server) && etcdWorks(server))
    .map((server) => ({
      problem: `the API server on ${server.name} is not ready${takenOutNote(seen, server)}`,
      fix: hardwareFixFor(seen, server.name),
    }));
}

/** Reports the outage of an etcd that the user manages. `status` does not ask its members, and infers the outage from the API servers. */
function existingEtcdOutage(seen: Observations): readonly string[] {
  const cutOff = serversLackingExistingEtcd(seen);
  if (cutOff.length === 0 || seen.cluster.apiServers.some(mayWork)) return [];
  // A single member that hangs can stop all API servers too, and is left to EtcdMemberDown.
  if (stuckMembersIn(seen).length > 0) return [];
  return [`your etcd does not serve the API server on ${namesOf(cutOff)}`];
}

/** Reports the API servers that are down in a cluster whose etcd the user manages. */
function serversDownWithExistingEtcd(seen: Observations): readonly string[] {
  const { apiServers } = seen.cluster;
  const cutOff = serversLackingExistingEtcd(seen);
  const anyMayWork = apiServers.some(mayWork);
  // If no API server is up or merely slow, those that only lack etcd are left to EtcdNoMajority.
  const down = apiServers.filter(
    (server) => isDown(server) && (anyMayWork || !cutOff.includes(server)),
  );
  return down.map((server) => {
    const fault = cutOff.includes(server) ? "does not reach your etcd" : "is not ready";
    return `the API server on ${server.name} ${fault}${takenOutNote(seen, server)}`;
  });
}

/** Names what has not answered in time. The parts on a slow host are not named again. */
function slowAnswerTexts({ spec, answers, cluster, waiting }: Observations): readonly string[] {
  const slowHosts = [...answers, ...(waiting?.failures ?? [])].flatMap(([name, answer]) =>
    isSlowHost(answer) ? [name] : [],
  );
  const slow = slowHosts.map((name) => `the host ${name}`);
  const addSlowParts = (what: string, parts: readonly Part[]): void => {
    const slowParts = parts.filter((part) => isTooSlow(part) && !slowHosts.includes(part.name));
    if (slowParts.length > 0) slow.push(`${what} on ${namesOf(slowParts)}`);
  };
  addSlowParts(spec.loadBalancer.kind, cluster.loadBalancers);
  if (cluster.apiUnread) slow.push(`the Kubernetes API at https://${endpointText(spec)}`);
  addSlowParts("the API server", cluster.apiServers);
  addSlowParts("the etcd member", cluster.etcd);
  return slow.map((what) => `${what} has not answered in time`);
}

/** Names what could not be read. If a host has the scripts of an older kubeadm-ha, the message adds how to update them. */
function uncheckedMessages({ answers, unchecked }: Observations): readonly Message[] {
  if (unchecked.length === 0) return [];
  // The current scripts print both of these fields or neither, so a host with only `waitingPods` has older scripts.
  const isOutdated = [...answers.keys()]
    .map((name) => factsOf(answers, name))
    .some(({ waitingPods, unplacedPods }) => waitingPods && !unplacedPods);
  const fix = isOutdated
    ? "the hosts have the scripts of an older kubeadm-ha; run `pulumi up`"
    : undefined;
  return [{ problem: `could not be read: ${unchecked.join(", ")}`, fix }];
}

/** Returns the API servers that would be ready if the etcd that the user manages served them. */
function serversLackingExistingEtcd({ spec, answers, cluster }: Observations): readonly Part[] {
  if (spec.etcd.topology !== "existing") return [];
  return cluster.apiServers.filter(
    (server) => isDown(server) && factsOf(answers, server.name).readyApartFromEtcd,
  );
}

/** Returns a warning for the end of a message if etcd's quorum has no member to spare. */
function quorumWarning({ etcd }: Cluster): string {
  const needed = quorumOf(etcd.length);
  const hasNoSpareMember = etcd.length > 1 && etcd.filter(isUp).length === needed;
  return hasNoSpareMember ? "; if one more etcd member fails, all writes stop" : "";
}

/** For how many seconds an APIService may be unavailable: its pod takes some time to start, also after a drain. */
const apiServiceGraceSeconds = 120;

function unavailableApiServices({ readings }: Observations): readonly string[] {
  return (readings.unavailableApis ?? [])
    .filter(({ age }) => age > apiServiceGraceSeconds)
    .map(
      ({ name, age, why }) =>
        `the APIService ${name} has been unavailable for ${duration(age * 1000)}, so no namespace can be deleted (${why})`,
    );
}
