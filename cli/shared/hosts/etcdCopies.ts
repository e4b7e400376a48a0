// Asks the hosts of etcd's members whether etcd has quorum, and which copies of its data they have. Nothing is changed.
import { asFailure, Failure, ignoreFailure } from "../../../config/common/failure";
import type { HostAddress } from "../../../config/schema/spec";
import { inPool } from "./pool";
import type { StackHosts } from "./stackHosts";

/** The state of a copy of etcd's data on a host: a member's database, or a snapshot. */
export interface EtcdCopy {
  readonly host: string;
  /** The value of `restore.from` that selects this copy; `null` if the host has not answered. */
  readonly from: string | null;
  readonly state: "intact" | "damaged" | "empty" | "unchecked" | "unanswered";
  /** etcd's revision, or "0" if it is unknown. It is a string, because it may be too large for a JSON number. */
  readonly revision: string;
}

/** Whether any of these hosts reaches a healthy member. @param MEMBERS a line `NAME ADDRESS` for each member. */
export async function seesQuorum(
  hosts: Pick<StackHosts, "run">,
  asked: readonly Pick<HostAddress, "name">[],
  MEMBERS: string,
): Promise<boolean> {
  const answers = await inPool(asked, ({ name }) =>
    hosts
      .run(name, "list-etcd-members", { MEMBERS }, AbortSignal.timeout(60_000))
      .catch(ignoreFailure),
  );
  return answers.some((printed) => /^status \S+ healthy /m.test(printed ?? ""));
}

/** Stands for the data of a host that has not answered. */
export function unanswered(host: string): EtcdCopy {
  return { host, from: null, state: "unanswered", revision: "0" };
}

/** Lets a member's host check its database and its snapshots. */
export async function copiesOn(
  hosts: Pick<StackHosts, "run">,
  { name: host, address }: HostAddress,
): Promise<EtcdCopy[]> {
  const printed = await hosts.run(host, "inspect-etcd-data", { ADDRESS: address }).catch(asFailure);
  if (printed instanceof Failure) {
    const unchecked = { host, from: "member", state: "unchecked", revision: "0" } as const;
    return [printed.isUnreachable ? unanswered(host) : unchecked];
  }
  // The step prints "HOST FROM STATE REVISION" for each copy. FROM is "member" for the database, or else names a snapshot.
  const lines = printed.matchAll(/^\S+ (\S+) (intact|damaged|empty|unchecked) (\d+)$/gm);
  return [...lines].map(([, from = "", state, revision = "0"]) => ({
    host,
    from,
    state: state as EtcdCopy["state"],
    revision,
  }));
}

/** Returns the intact copy with the highest revision. In a tie, a member's database is preferred to a snapshot, as a run prefers it. */
export function newestCopyOf(
  copies: readonly EtcdCopy[],
): (EtcdCopy & { readonly from: string }) | undefined {
  return copies
    .filter((copy): copy is EtcdCopy & { from: string } => copy.state === "intact")
    .toSorted(
      (a, b) =>
        Number(BigInt(b.revision) - BigInt(a.revision)) ||
        Number(b.from === "member") - Number(a.from === "member"),
    )[0];
}

/** Describes a copy. */
export function copyLine({ host, from, state, revision }: EtcdCopy): string {
  if (state === "unanswered") return `${host}: the host does not answer`;
  const what = from === "member" ? "the member's data" : `the data in ${from ?? ""}`;
  if (state === "unchecked") return `${host}: ${what} cannot be checked`;
  return `${host}: ${what} are ${state === "intact" ? `intact, with revision ${revision}` : state}`;
}
