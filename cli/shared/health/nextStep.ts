// Chooses the one command with which `kubeadm-ha status` ends. etcd's quorum comes first, because everything else needs it. Then come the
// repairs of hosts that answer, the hosts that do not answer, and those with `gone: true`.
import { Failure } from "../../../config/common/failure";
import { quorumOf } from "../../../config/facts/topology";
import { commandFor, type StackChoice } from "../terminal/commandFor";
import { lacksQuorum } from "./cluster";
import { cutOffFromEtcd } from "./diagnosis";
import type { Cause, Observations } from "./observations";
import type { NextStep, Status } from "./status";

const either = (names: readonly string[]): string =>
  new Intl.ListFormat("en", { type: "disjunction" }).format(names);

/** Returns the next step; `undefined` if no command helps. */
export function nextStepOf(
  status: Status,
  seen: Observations,
  stack: StackChoice,
): NextStep | undefined {
  const { etcd, apiServers, causes = [], goneHosts = [] } = status;
  const lost = lostHostsIn(seen);
  const step = (advice: string, ...words: string[]): NextStep => ({
    advice,
    command: commandFor(stack, ...words),
  });
  const replace = (host: string, advice: string): NextStep =>
    step(`${advice}, run this, with \`--with LOGIN\` for another machine:`, "replace", host);
  const restore = (hosts: readonly string[], what: string): NextStep =>
    step(
      hosts.length === 0
        ? "No repair brings etcd's quorum back. Run:"
        : `Start ${either(hosts)} if you can, or correct the network, and ${what} recovers by itself. Otherwise run:`,
      "restore",
    );

  const quorum = quorumOf(etcd.length);
  const members = etcd.map(({ name }) => name);
  const inMaintenance = etcd.flatMap(({ name, state }) => (state === "maintenance" ? [name] : []));
  const away = members.filter((name) => lost.has(name) || inMaintenance.includes(name));
  // A member with damaged data can only get them back from a quorum.
  const isDamaged = (name: string): boolean =>
    causes.some(({ host, part, code }) => host === name && part === "etcd" && code === "damaged");
  const intact = members.filter((name) => !away.includes(name) && !isDamaged(name));

  const unsteady = unsteadyHostsIn(status, lost).filter(
    (name) =>
      members.includes(name) && intact.filter((other) => other !== name).length === quorum - 1,
  );
  // Two members that lose each other cannot tell whose link has failed.
  const suspects = unsteady.some((name) => lost.has(name)) ? unsteady.slice(0, 1) : unsteady;
  const dead = members.find((name) => lost.has(name) && !suspects.includes(name));
  if (suspects.length > 0 && dead !== undefined)
    return replace(
      dead,
      `${either(suspects)} comes and goes, and etcd needs it while ${dead} is away. Mend its link or its machine first, and do not restore unless it is lost too.\nThen start ${dead}. If it is lost or reinstalled`,
    );
  if (etcd.length > 0 && lacksQuorum(status)) {
    if (intact.length < quorum) return restore(away, "etcd");
    const repair = repairOf(causes.filter(({ host }) => intact.includes(host)));
    if (repair || etcd.filter(({ leaderless }) => leaderless).length < quorum) return repair;
    return step(`Enough etcd members run: ${cutOffFromEtcd.fix}. Then run:`, "status");
  }
  const controlPlanes = apiServers.flatMap(({ name, state }) =>
    state === "maintenance" ? [] : [name],
  );
  if (controlPlanes.every((name) => lost.has(name))) return restore(controlPlanes, "the cluster");

  const repair = repairOf(causes);
  // The operation that has the lock may be rebooting or replacing a host.
  if (repair || status.operation) return repair;
  const host = members.find((name) => lost.has(name)) ?? [...lost][0];
  if (host !== undefined)
    return replace(host, `Start ${host}, or correct its network. If it is lost or reinstalled`);
  const gone = goneHosts.find(({ role, state }) => role !== "worker" && state === "off");
  return gone && replace(gone.name, `To replace ${gone.name}`);
}

function repairOf(causes: readonly Cause[]): NextStep | undefined {
  const [first, second] = causes.filter(({ command }) => command !== null);
  if (first?.command == null) return undefined;
  const { host, fix, command } = first;
  const advice = fix === null ? `To repair ${host}` : `After the fix for ${host}`;
  return { advice: `${advice}, run${second ? " this, and then `status` again" : ""}:`, command };
}

/** Returns the hosts that do not answer, or in whose place another machine answers. */
function lostHostsIn({ answers, waiting, causes }: Observations): ReadonlySet<string> {
  const lost = new Set(
    causes.flatMap(({ host, code }) => (/^(unreachable|other-machine)$/.test(code) ? [host] : [])),
  );
  for (const [name, answer] of [...answers, ...(waiting?.failures ?? [])]) {
    if (!(answer instanceof Failure)) continue;
    const { code, fix } = answer;
    // Of the failed logins, only another host key has a fix. A host that refuses our key is not lost.
    const hasOtherHostKey = code === "login-failed" && fix !== undefined;
    if (code === "unreachable" || code === "silent" || hasOtherHostKey) lost.add(name);
  }
  return lost;
}

/** Returns the hosts that come and go, the latest first. A single event may be a host's death, or the election that has followed one. */
function unsteadyHostsIn(
  { pastEvents = [], problems }: Status,
  lost: ReadonlySet<string>,
): readonly string[] {
  const events = pastEvents.filter(
    ({ host, kind, count }) => count > 1 || (kind !== "taken-out" && !lost.has(host)),
  );
  const lossy = problems.flatMap(({ name, hosts = [] }) => (name === "LinkLossy" ? hosts : []));
  const others = events.toSorted((a, b) => b.last.localeCompare(a.last)).map(({ host }) => host);
  return [...new Set([...lossy, ...others])];
}
