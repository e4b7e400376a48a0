// A lost voter is an etcd member that some other members no longer count in their list of voters (docs/develop/design.md#lost-voters).
// Each member's host reports which voters its own list lacks. But the repair happens on the lost voter's host, which must join etcd again.
// So `kubeadm-ha status` and `repair` combine the answers of all hosts here.
import type { HostAddress } from "../../../config/schema/spec";
import { factsOf } from "./cluster";
import type { PartFault } from "./diagnosis";
import type { Answers } from "./facts";

/** A member that must join etcd again, so that all members count the same voters. */
export interface LostVoter {
  readonly host: string;
  /** The hosts whose members have a wrong list of voters. */
  readonly reportedBy: readonly string[];
  readonly isLeader: boolean;
}

/** Returns the lost voters that the members report. Without a leader the list is empty, because then quorum must come back first. */
export function lostVotersOf(
  members: readonly HostAddress[],
  answers: Answers,
): readonly LostVoter[] {
  const isLeader = (name: string): boolean => factsOf(answers, name).etcd?.role === "leader";
  const names = members.map(({ name }) => name);
  if (!names.some(isLeader)) return [];
  return members.flatMap(({ name: host, address }) => {
    const reportedBy = names.filter((name) => factsOf(answers, name).lostVoters?.includes(address));
    return reportedBy.length === 0 ? [] : [{ host, reportedBy, isLeader: isLeader(host) }];
  });
}

/** What is wrong, in a sentence that names the hosts. */
export function lostVoterText({ host, reportedBy }: LostVoter): string {
  return `etcd has lost the voter on ${host}: the list of voters is wrong on ${reportedBy.join(", ")}`;
}

/**
 * Returns a host's findings, with one more if its member is a lost voter, or if its list lacks a lost voter. Such a member may be unable
 * to answer reads. The host's findings that etcd is down or has no quorum are then only symptoms, and are dropped.
 */
export function withLostVoters(
  host: string,
  findings: readonly PartFault[],
  lostVoters: readonly LostVoter[],
): readonly PartFault[] {
  const lost =
    lostVoters.find((voter) => voter.host === host) ??
    lostVoters.find(({ reportedBy }) => reportedBy.includes(host));
  if (lost === undefined) return findings;
  // The code tells the three cases apart: this host is the lost voter and leads, is the lost voter and follows, or only reports the loss.
  const codeOfVoter = lost.isLeader ? "lost-leader" : "lost-voter";
  const code = lost.host === host ? codeOfVoter : "other-voter-lost";
  const isSymptom = (finding: PartFault): boolean =>
    finding.part === "etcd" && (finding.code === "down" || finding.code === "no-quorum");
  return [
    ...findings.filter((finding) => !isSymptom(finding)),
    { part: "etcd", code, text: lostVoterText(lost), error: null },
  ];
}
