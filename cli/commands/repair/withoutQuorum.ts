// What `kubeadm-ha repair` does if etcd has lost quorum. With quorum, a damaged member can drop its data and get them again from the
// others. Without quorum that is impossible, so the command changes nothing. It finds the newest intact copy of the data, and tells the
// user how to restore from that copy. `patient` is the host under repair, and `patient.members` are all hosts with an etcd member.
import { asFailure, Failure, ignoreFailure } from "../../../config/common/failure";
import { hostsOf, quorumOf } from "../../../config/facts/topology";
import { inPool } from "../../shared/hosts/pool";
import type { RepairContext } from "./context";
import type { EtcdCopy, RepairReport, RestoreSection } from "./report";

/** The state of all copies of etcd's data (`copies`), and the stack file's section `restore` that selects the best one, or `null`. */
type WithoutQuorum = NonNullable<RepairReport["withoutQuorum"]>;

const recoveryPage = "kubeadm-ha/docs/repair/disaster-recovery.md";

/** Whether any other member's host reaches a healthy member. If so, etcd has quorum, and the host under repair is only cut off. */
export async function othersSeeQuorum(context: RepairContext): Promise<boolean> {
  const { hosts, patient } = context;
  const others = patient.members.filter(
    ({ name }) => name !== patient.name && mayAsk(context, name),
  );
  const answers = await inPool(others, ({ name }) =>
    hosts
      .run(
        name,
        "list-etcd-members",
        { MEMBERS: patient.values.MEMBERS },
        AbortSignal.timeout(60_000),
      )
      .catch(ignoreFailure),
  );
  // The step prints a line "status ADDRESS healthy ..." for each healthy member. A host on which the step has failed gives `undefined`.
  return answers.some((printed) => /^status \S+ healthy /m.test(printed ?? ""));
}

/** Whether a host may be contacted: it is in the stack file, and not in maintenance. */
function mayAsk({ spec }: RepairContext, host: string): boolean {
  return hostsOf(spec).some(({ name, maintenance }) => name === host && !maintenance);
}

/** Lets each member's host check its database and its snapshots, and changes nothing. @param now goes into `restore.reason`. */
export async function inspectMembers(context: RepairContext, now: Date): Promise<WithoutQuorum> {
  const { hosts, patient } = context;
  const answers = await inPool(patient.members, async ({ name, address }): Promise<EtcdCopy[]> => {
    const unanswered: EtcdCopy = { host: name, from: null, state: "unanswered", revision: "0" };
    if (!mayAsk(context, name)) return [unanswered];
    const printed = await hosts
      .run(name, "inspect-etcd-data", { ADDRESS: address })
      .catch(asFailure);
    // If the host was reached and the step has failed, the member's database counts as `unchecked`.
    if (printed instanceof Failure)
      return [
        printed.isUnreachable ? unanswered : { ...unanswered, from: "member", state: "unchecked" },
      ];
    // The step prints "HOST FROM STATE REVISION" for each copy. FROM is "member" for the database, or else names a snapshot.
    const lines = printed.matchAll(/^\S+ (\S+) (intact|damaged|empty|unchecked) (\d+)$/gm);
    return [...lines].map(([, from = "", state, revision = "0"]) => ({
      host: name,
      from,
      state: state as EtcdCopy["state"],
      revision,
    }));
  });
  const copies = answers.flat();
  return { copies, restore: restoreFrom(copies, now) };
}

/**
 * Returns the section `restore` for the intact copy with the highest revision; `null` if no copy is intact. In a tie, a member's database
 * is preferred to a snapshot. `pulumi up` uses the same order when it checks the section.
 */
function restoreFrom(copies: readonly EtcdCopy[], now: Date): RestoreSection | null {
  const [newest] = copies
    .filter(({ state }) => state === "intact")
    .toSorted(
      (a, b) =>
        Number(BigInt(b.revision) - BigInt(a.revision)) ||
        Number(b.from === "member") - Number(a.from === "member"),
    );
  if (newest?.from == null) return null;
  const minute = now.toISOString().slice(0, 16).replace("T", " ");
  return { from: newest.from, host: newest.host, reason: `quorum lost, ${minute} UTC` };
}

/** Returns the failure that lists each member's data, and says what to do. */
export function quorumFailure({ copies, restore }: WithoutQuorum, memberCount: number): Failure {
  const problem = [
    "etcd has no quorum, so no member's data are put aside",
    ...copies.map((copy) => `    ${copy.host}: ${describe(copy)}`),
  ].join("\n");
  const unansweredHosts = copies
    .filter(({ state }) => state === "unanswered")
    .map(({ host }) => host);
  // A member may come back if its database is intact, or if its host has not answered. If enough come back, no restore is needed.
  const mayReturn = copies.filter(
    ({ from, state }) => state === "unanswered" || (from === "member" && state === "intact"),
  );
  const advice: string[] = [];
  if (mayReturn.length >= quorumOf(memberCount)) {
    const names = mayReturn.map(({ host }) => host).join(", ");
    advice.push(
      `etcd recovers by itself when ${quorumOf(memberCount)} of ${names} run, so first start or repair those that are down. If you cannot:`,
    );
  }
  if (unansweredHosts.length > 0) {
    // `maintenance: true` is only good advice if the other members are a quorum, because the stack file would otherwise be invalid.
    const mayStayDown = memberCount - unansweredHosts.length >= quorumOf(memberCount);
    const silentHostsFix = mayStayDown
      ? "Give each host that does not answer `maintenance: true`, or `gone: true` if it is lost."
      : "Start each host that does not answer, or give it `gone: true` if it is lost.";
    advice.push(
      `the data of ${unansweredHosts.join(", ")} are unknown, and may be newer. ${silentHostsFix}`,
    );
  }
  if (restore === null) {
    advice.push(
      `no host has intact data, so restore a snapshot from the repository (${recoveryPage})`,
    );
  } else {
    advice.push(
      `${restore.host} has the newest intact data. Add this section below \`config:\` in the stack file, and run \`pulumi up\` (${recoveryPage}):`,
      "  restore:",
      `    from: ${restore.from}`,
      `    host: ${restore.host}`,
      `    reason: ${restore.reason}`,
    );
  }
  return new Failure(problem, advice.join("\n    "));
}

function describe({ from, state, revision }: EtcdCopy): string {
  if (state === "unanswered") return "the host does not answer";
  const what = from === "member" ? "the member's data" : `the data in ${from ?? ""}`;
  if (state === "unchecked") return `${what} cannot be checked`;
  return `${what} are ${state === "intact" ? `intact, with revision ${revision}` : state}`;
}
