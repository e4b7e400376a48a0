// What `kubeadm-ha repair` does if etcd has lost quorum. With quorum, a damaged member can drop its data and get them again from the
// others. Without quorum that is impossible, so the command changes nothing. It finds the newest intact copy of the data, and tells the
// user how to restore from that copy.
import { Failure } from "../../../config/common/failure";
import { hostsOf, quorumOf } from "../../../config/facts/topology";
import {
  copiesOn,
  copyLine,
  newestCopyOf,
  seesQuorum,
  unanswered,
} from "../../shared/hosts/etcdCopies";
import { inPool } from "../../shared/hosts/pool";
import type { RepairContext } from "./context";
import type { RepairReport } from "./report";

type WithoutQuorum = NonNullable<RepairReport["withoutQuorum"]>;

/** Whether any other member's host reaches a healthy member. If so, etcd has quorum, and the host under repair is only cut off. */
export function othersSeeQuorum(context: RepairContext): Promise<boolean> {
  const { hosts, patient } = context;
  const others = patient.members.filter(
    ({ name }) => name !== patient.name && mayAsk(context, name),
  );
  return seesQuorum(hosts, others, patient.values.MEMBERS);
}

/** Whether a host may be contacted: it is in the stack file, and not in maintenance. */
function mayAsk({ spec }: RepairContext, host: string): boolean {
  return hostsOf(spec).some(({ name, maintenance }) => name === host && !maintenance);
}

/** Lets each member's host check its database and its snapshots, and changes nothing. @param now goes into `restore.reason`. */
export async function inspectMembers(context: RepairContext, now: Date): Promise<WithoutQuorum> {
  const { hosts, patient } = context;
  const answers = await inPool(patient.members, async (member) =>
    mayAsk(context, member.name) ? copiesOn(hosts, member) : [unanswered(member.name)],
  );
  const copies = answers.flat();
  const newest = newestCopyOf(copies);
  const reason = `quorum lost, ${now.toISOString().slice(0, 16).replace("T", " ")} UTC`;
  return { copies, restore: newest ? { from: newest.from, host: newest.host, reason } : null };
}

/** Returns the failure that lists each member's data, and says what to do. */
export function quorumFailure({ copies, restore }: WithoutQuorum, memberCount: number): Failure {
  const problem = [
    "etcd has no quorum, so no member's data are put aside",
    ...copies.map((copy) => `    ${copyLine(copy)}`),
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
  if (unansweredHosts.length > 0)
    advice.push(`the data of ${unansweredHosts.join(", ")} are unknown, and may be newer.`);
  advice.push(
    restore === null
      ? "no host has intact data; run `kubeadm-ha restore`, which takes a snapshot from the repository"
      : `${restore.host} has the newest intact data; run \`kubeadm-ha restore\`, which takes them`,
  );
  return new Failure(problem, advice.join("\n    "));
}
