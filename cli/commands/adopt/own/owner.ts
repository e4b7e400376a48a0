// Before `kubeadm-ha adopt` rebuilds a lost state, this file checks that the hosts form one cluster, and that the stack file describes that
// cluster as it is now. The evidence is each host's marker, and the member lists.
import { restoreId } from "../../../../components/state/restoreProgress";
import { firstControlPlaneOf, hostEntriesOf } from "../../../../config/facts/topology";
import type { StackSettings } from "../../../../config/settings/stackSettings";
import type { Finding } from "../description";
import { note, obstacle } from "../findings";
import type { HostIdentity } from "./hostIdentity";

/** The id in the marker of the first control plane that has one; `undefined` if none has. */
export function clusterIdOf(hosts: readonly HostIdentity[]): string | undefined {
  return hosts
    .filter(({ role }) => role === "control-plane")
    .map(({ marker }) => marker?.cluster)
    .find((id) => /^[0-9a-f]{16}$/.test(id ?? ""));
}

/**
 * Refuses etcd hosts and control plane nodes that have been reinstalled: they are in a member list, but have no marker. This only applies
 * if the key of an external etcd's CA is lost, so that the first run rotates that CA. The rotation would wait for such a host, which in
 * turn can only join again after the rotation.
 */
export function reinstalledFindings(hosts: readonly HostIdentity[]): Finding[] {
  const memberNames = [
    ...membersIn(hosts, "nodes").keys(),
    ...membersIn(hosts, "etcd-members").keys(),
  ];
  return hosts
    .filter(({ role }) => role === "etcd" || role === "control-plane")
    .filter(({ host, marker }) => marker === undefined && memberNames.includes(host.name))
    .map(({ host }) => ({
      kind: "obstacle",
      hosts: [host.name],
      problem: "has been reinstalled, and the rotation of etcd's CA would wait for it",
      fix: "set `gone: true` in its entry, and remove that again after the first `pulumi up`",
    }));
}

/** Reports where the hosts contradict the stack file. An outdated file would make the first run undo what has happened since. */
export function ownerFindings(
  settings: StackSettings,
  clusterId: string,
  hosts: readonly HostIdentity[],
): Finding[] {
  return [
    ...hosts.flatMap((host) => markerFindings(settings, clusterId, host)),
    ...memberFindings(settings, hosts, "nodes"),
    ...(settings.spec.etcd.topology === "external"
      ? memberFindings(settings, hosts, "etcd-members")
      : []),
    ...restoreFindings(settings, hosts),
    ...podNetworkFindings(settings, hosts),
  ];
}

/** Refuses Cilium, the default, for a cluster with flannel. Without a state the plan cannot, and the firewall would cut the pods off. */
function podNetworkFindings({ spec }: StackSettings, hosts: readonly HostIdentity[]): Finding[] {
  const files = hosts.map(({ sections }) => sections.get("pod-networks") ?? "").join("\n");
  const hasFlannel = /^10-flannel\.conflist$/m.test(files) && !files.includes("05-cilium");
  if (spec.network.cni.plugin !== "cilium" || !hasFlannel) return [];
  return [
    obstacle(
      "flannel is the cluster's pod network, and the stack file has cilium, or names none and so gets that default",
      "write the line `cni: { plugin: flannel }` below `network:`",
    ),
  ];
}

/** Compares one host's marker with its entry. `kubeadm-ha release` leaves a marker whose id begins with "released-". */
function markerFindings(
  { spec }: StackSettings,
  clusterId: string,
  { host: { name }, role, marker }: HostIdentity,
): Finding[] {
  const hosts = [name];
  const refusal = (problem: string, fix: string): Finding[] => [obstacle(problem, fix, hosts)];
  const isReleased = marker !== undefined && marker.cluster.startsWith("released-");
  // `adopt.hosts` lists the hosts that the next run takes over, so they need not have this cluster's marker yet.
  if ((marker === undefined || isReleased) && spec.adopt?.hosts[name] !== undefined) {
    return [{ kind: "note", hosts, problem: "is still to be taken over, as `adopt.hosts` says" }];
  }
  if (marker === undefined && name === firstControlPlaneOf(spec).name) {
    return refusal(
      "is not of this cluster yet, and the first run starts from the first control plane",
      "put a control plane of the cluster first in controlPlanes",
    );
  }
  if (marker === undefined) {
    return [
      { kind: "note", hosts, problem: "is not of this cluster yet, and joins as a new host" },
    ];
  }
  if (marker.cluster !== clusterId) {
    return refusal(
      isReleased
        ? "was released to plain kubeadm"
        : `belongs to the cluster ${marker.cluster}, and the first control plane to ${clusterId}`,
      "correct the host's address, or remove its entry from the stack file",
    );
  }
  if (marker.name === name && marker.role === role) return [];
  return refusal(
    `is ${marker.name} (${marker.role}) of the cluster, and ${name} (${role}) in the stack file`,
    "give its entry that name and that role",
  );
}

/**
 * Refuses each member that the stack file lacks, or whose entry has a lower `generation` than the member list. The user raises an entry's
 * `generation` when its machine is replaced.
 */
function memberFindings(
  { spec, lostHosts }: StackSettings,
  hosts: readonly HostIdentity[],
  list: MemberList,
): Finding[] {
  const kind = list === "nodes" ? "node" : "etcd member";
  const members = membersIn(hosts, list);
  if (members.size === 0) {
    const problem = `the cluster's list of ${kind}s cannot be read; \`pulumi up\` removes every ${kind} that the stack file lacks`;
    return [note(problem)];
  }
  const entries = [...hostEntriesOf(spec), ...lostHosts].map(({ host }) => host);
  return [...members].flatMap(([name, { address, generation }]): Finding[] => {
    const entry = entries.find((host) => host.name === name);
    const refusal = (problem: string, fix: string): Finding[] => [obstacle(problem, fix, [name])];
    if (entry === undefined) {
      return refusal(
        `is missing in the stack file, so \`pulumi up\` would remove this ${kind} from the cluster`,
        `add its entry, with the address ${address}; if the machine no longer exists, with \`gone: true\``,
      );
    }
    if (entry.generation >= generation) return [];
    return refusal(
      "has a later generation than in the stack file, so `pulumi up` would take it for a replaced machine",
      `set \`generation: ${generation}\` in its entry`,
    );
  });
}

/** The names of the sections with a member list. "nodes" comes from the cluster's record, and "etcd-members" from an external etcd. */
type MemberList = "nodes" | "etcd-members";

/** The members in one of the two lists, by name. */
function membersIn(
  hosts: readonly HostIdentity[],
  list: MemberList,
): ReadonlyMap<string, { readonly address: string; readonly generation: number }> {
  const lines = hosts.flatMap(({ sections }) => sections.get(list)?.split("\n") ?? []);
  return new Map(
    lines.flatMap((line) => {
      // A line is "NAME ADDRESS …/GENERATION …". The lists of version 0.1.0 have the role before the address, and no generation.
      const [, name, address = "", generation = "1"] =
        /^([a-z0-9.-]+) (?:[a-z-]+ )?([\d.]+)(?: \S*\/(\d+))?(?: |$)/.exec(line) ?? [];
      return name === undefined
        ? []
        : [[name, { address, generation: Number(generation) }] as const];
    }),
  );
}

/** Refuses the stack file's `restore` if no host has carried it out. Each host prints the id of its last restore as "restored". */
function restoreFindings({ spec }: StackSettings, hosts: readonly HostIdentity[]): Finding[] {
  const id = restoreId(spec.restore);
  if (id === "" || hosts.some(({ sections }) => sections.get("restored")?.trim() === id)) return [];
  return [
    obstacle(
      "the section `restore` is not that of the cluster's last restore, so `pulumi up` would replace etcd's data",
      "remove the section; if you want to restore, add it again after this command",
    ),
  ];
}
