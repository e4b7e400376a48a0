// Refuses changes of the lists of hosts that would take the cluster down, or that nobody can have meant.
import type { Objection } from "../../../config/common/failure";
import { hasEtcd, hostEntriesOf, quorumOf } from "../../../config/facts/topology";
import type { StackHost } from "../../state/state";
import { bareHostKey } from "../members";
import type { Situation } from "../situation";
import { formatList } from "../words";

const restoreInstead =
  "If the old machines are lost, run `kubeadm-ha restore`, or set `gone: true` in their entries and add a `restore` (kubeadm-ha/docs/repair/disaster-recovery.md)";

/** Compares the old and the new lists of hosts. A restore needs no running member, so it may replace them all. */
export function memberRefusals(situation: Situation): Objection[] {
  if (situation.isRestoring) return missingWorkers(situation);
  const outageRefusals = [...noControlPlaneStays(situation), ...etcdLosesQuorum(situation)];
  // With stacked etcd, both checks can find the same mistake, so only the first refusal is reported.
  return [...outageRefusals.slice(0, 1), ...missingWorkers(situation), ...staleHostKeys(situation)];
}

/**
 * Refuses an entry that was edited for a new machine, and still has the `ssh.hostKey` of the old one. A key from known_hosts is looked up
 * by the new address, and a key that several members have belongs to their image, so neither is a sign of that mistake.
 */
function staleHostKeys({ state, wanted, replacedHosts, addedHosts }: Situation): Objection[] {
  return [...replacedHosts, ...addedHosts].flatMap(({ host }) => {
    const key = bareHostKey(host.ssh?.hostKey);
    const [owner, ...clones] = state.hosts.filter(
      ({ machine }) => key !== undefined && bareHostKey(machine?.hostKey) === key,
    );
    if (owner?.machine === undefined || clones.length > 0) return [];
    const { address, generation, machineId } = owner.machine;
    const isEntryOfOwner =
      owner.name === host.name ||
      !hostEntriesOf(wanted.spec).some((entry) => entry.host.name === owner.name);
    const hasMoved = address !== host.address && !wanted.isUnknown(host.address);
    const isAnnounced = generation !== host.generation || machineId !== host.machineId;
    if (!isEntryOfOwner || !hasMoved || isAnnounced) return [];
    return [
      {
        problem: `${host.name} has the address ${host.address}, but the SSH host key of ${owner.name} at ${address}`,
        fix: `for a new machine, undo this edit, and run \`kubeadm-ha replace ${owner.name} --with LOGIN\`; if the machine does have this key, increase \`generation\` in its entry`,
      },
    ];
  });
}

/**
 * Names the members whose old machine the run is sure to take out of the cluster. Another host key or `machineId` is no proof, because the
 * run goes by /etc/machine-id. A machine that the last check of the members has accepted has taken its predecessor's place already.
 */
function surelyReplaced({ state, wanted, replacedHosts }: Situation): string[] {
  // With a section `restore`, restore.ts judges the new machines.
  if (wanted.spec.restore !== undefined) return [];
  // A line is `NAME ADDRESS MACHINE-ID/ADDRESS/GENERATION`, and may have further columns.
  const accepted = (["check-members", "etcd-check-members"] as const)
    .flatMap((step) => state.applied(step)?.MEMBERS?.split("\n") ?? [])
    .map((line) => line.split(" "));
  return replacedHosts.flatMap(({ host: { name, address, generation } }) => {
    const before = state.hosts.find((host) => host.name === name)?.machine;
    const hasMoved = (before?.address ?? address) !== address && !wanted.isUnknown(address);
    const identity = accepted.find(([member]) => member === name)?.[2];
    const isAccepted = identity?.endsWith(`/${address}/${generation}`) === true;
    return (hasMoved || before?.generation !== generation) && !isAccepted ? [name] : [];
  });
}

/**
 * Sorts the members with a certain role by whether the stack file still lists their machines.
 *
 * A member only counts as leaving if a run has verified it. Suppose that a run adds hosts and fails, and the user goes back to the previous
 * stack file. If those hosts counted as leaving, the plan could refuse that file.
 */
function stayingAndLeaving(
  situation: Situation,
  hasRole: (host: StackHost) => boolean,
): { staying: string[]; leaving: string[] } {
  const { state, wanted } = situation;
  // In NODES and MEMBERS, each line begins with a host's name.
  const namesIn = (lines: string | undefined): string[] => lines?.match(/^\S+/gm) ?? [];
  const verifiedNodes = namesIn(state.applied("verify")?.NODES);
  // A node is verified if the smoke test (`verify`) and `reconcile-members` have both listed it. For an etcd host, one step is enough.
  const verifiedMembers = [
    ...namesIn(state.applied("reconcile-members")?.NODES).filter((name) =>
      verifiedNodes.includes(name),
    ),
    ...namesIn(state.applied("etcd-reconcile-members")?.MEMBERS),
  ];
  const listedNow = new Set(hostEntriesOf(wanted.spec).map(({ host }) => host.name));
  for (const name of surelyReplaced(situation))
    if (verifiedMembers.includes(name)) listedNow.delete(name);
  const names = state.hosts
    .filter((host) => host.isMember && hasRole(host))
    .map(({ name }) => name)
    .sort();
  return {
    staying: names.filter((name) => listedNow.has(name)),
    leaving: names.filter((name) => !listedNow.has(name) && verifiedMembers.includes(name)),
  };
}

/** Advises how to replace the members of an etcd of this size without losing its quorum. */
function safeReplacementAdvice(members: number): string {
  // This many members can be missing at the same time.
  const spare = members - quorumOf(members);
  return spare > 0
    ? `replace or remove at most ${spare} of them in each run${members === 3 ? " (three members cannot become one)" : ""}`
    : "first add hosts until etcd has three members, and then replace one in each run";
}

/** One control plane node must stay: new nodes join through the load balancer, which only leads to the nodes of the stack file. */
function noControlPlaneStays(situation: Situation): Objection[] {
  const { staying, leaving } = stayingAndLeaving(situation, ({ role }) => role === "control-plane");
  if (staying.length > 0 || leaving.length === 0) return [];
  const advice =
    situation.wanted.spec.etcd.topology === "stacked"
      ? safeReplacementAdvice(leaving.length)
      : `take two runs: first keep ${leaving[0]} beside the new control planes, and then remove it`;
  // The advice to restore is left out for an etcd that the user manages.
  const advisesRestore = situation.wanted.spec.etcd.topology !== "existing";
  return [
    {
      problem: `the stack file keeps none of the control planes that the cluster has (${formatList(leaving)}), so the API would be away, and the new ones would have nothing to join`,
      fix: `put their entries back as they were, and ${advice}${advisesRestore ? `. ${restoreInstead}` : ""}`,
    },
  ];
}

/** Refuses if the members that stay are fewer than the quorum of the present etcd. */
function etcdLosesQuorum(situation: Situation): Objection[] {
  const { staying, leaving } = stayingAndLeaving(situation, ({ role }) =>
    hasEtcd(role, situation.wanted.spec),
  );
  const members = staying.length + leaving.length;
  if (leaving.length === 0 || staying.length >= quorumOf(members)) return [];
  return [
    {
      problem: `etcd has ${members} members and needs ${quorumOf(members)}; without ${formatList(leaving)} it has no quorum`,
      fix: `put their entries back as they were, and ${safeReplacementAdvice(members)}. ${restoreInstead}`,
    },
  ];
}

/** A missing key `workers` is more likely a slip than the wish to erase all workers, so only an explicit empty list erases them. */
function missingWorkers({ wanted, erasedHosts }: Situation): Objection[] {
  const workers = erasedHosts.filter(({ role, isMember }) => role === "worker" && isMember);
  if (wanted.listsWorkers || workers.length === 0) return [];
  return [
    {
      problem: `the cluster has the workers ${formatList(workers.map(({ name }) => name))}, but \`workers\` is missing or has no value`,
      fix: "put their entries back; to drain and erase all workers, write `workers: []`",
    },
  ];
}
