import { etcdMembersOf, hasEtcd } from "../../facts/topology";
import type { Problem } from "../problem";
import type { Settings } from "./rule";

/** etcd is restored on a host that has an etcd member, and that can be contacted. */
export function restoreHostProblems({
  restore,
  etcd,
  controlPlanes,
  hosts,
}: Settings<"restore" | "etcd" | "controlPlanes" | "hosts">): Problem[] {
  if (restore?.host === undefined || etcd.topology === "existing") return [];
  const members = hosts.filter(({ role }) => hasEtcd(role, { etcd })).map(({ host: one }) => one);
  const host = members.find(({ name }) => name === restore.host);
  if (host !== undefined && !host.gone && !host.maintenance) return [];
  // An invalid entry may be that of this host.
  const all = etcdMembersOf({ etcd, controlPlanes });
  if (host === undefined && members.length < all.length) return [];
  const message =
    host === undefined
      ? `no etcd member is called ${restore.host}; there are ${members.map(({ name }) => name).join(", ")}`
      : `${restore.host} cannot be contacted (${host.gone ? "gone" : "maintenance"}: true); choose another etcd member`;
  return [{ path: "restore.host", message }];
}
