// Finds out from their markers whether kubeadm-ha already owns the hosts, and writes the section `adopt` of the stack file. The section
// gives the cluster an id, and lists the hosts to take over.
import { randomBytes } from "node:crypto";

import type { Description } from "./description";
import { obstacle } from "./findings";
import type { FoundHost } from "./foundCluster";

const markerFile = "/var/lib/kubeadm-ha/marker";

/** Returns the cluster id in a host's marker; `undefined` if the host has no marker, or was released. */
export async function ownerOf(host: FoundHost): Promise<string | undefined> {
  return (await isReleased(host)) ? undefined : clusterIdInMarker(host);
}

/** Whether `kubeadm-ha release` has given a host up. The id in such a host's marker begins with `released-`. */
export async function isReleased(host: FoundHost): Promise<boolean> {
  const id = (await clusterIdInMarker(host)) ?? "";
  return id.startsWith("released-");
}

async function clusterIdInMarker(host: FoundHost): Promise<string | undefined> {
  return /^cluster=(.+)$/m.exec((await host.readFiles([markerFile])).get(markerFile) ?? "")?.[1];
}

/** Asks a host for a digest of its settings. With it, the takeover notices edits that were made after `adopt`. */
export async function digestOf(host: FoundHost): Promise<string> {
  return (await host.inspect("digest-settings", {})).trim();
}

/**
 * Returns the section `adopt`, and an obstacle to the takeover for each host that belongs to a second cluster.
 *
 * @param digests the results of {@link digestOf}, by the host's address. The caller took them before it read the nodes' settings, so that
 *   any later edit is noticed. A host that is not in this map, such as an etcd host, is asked for its digest now.
 */
export async function describeIdentity(
  hosts: readonly FoundHost[],
  digests: ReadonlyMap<string, string>,
): Promise<Description> {
  const owners = await Promise.all(hosts.map(ownerOf));
  // A cluster that kubeadm-ha already owns keeps its id. Only the hosts without an owner are listed for the takeover.
  const clusterId = owners.find((id) => id !== undefined) ?? randomBytes(8).toString("hex");
  const unowned = hosts.filter((_, i) => owners[i] === undefined);
  const digestsByName = await Promise.all(
    unowned.map(
      async (host) => [host.name, digests.get(host.address) ?? (await digestOf(host))] as const,
    ),
  );
  const findings = hosts.flatMap(({ name }, i) => {
    const owner = owners[i] ?? clusterId;
    if (owner === clusterId) return [];
    const what = `belongs to the cluster ${owner} of kubeadm-ha, and other hosts to ${clusterId}`;
    return obstacle(what, "remove the host from one of the two clusters", [name]);
  });
  const hostsToAdopt = unowned.length > 0 && { hosts: Object.fromEntries(digestsByName) };
  return { settings: { adopt: { clusterId, ...hostsToAdopt } }, findings };
}
