// Writes the line of a plan about a restore of etcd.
import { etcdMembersOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import { servicesOf } from "./hosts";

/** Lists a new restore, or the rest of a restore that was interrupted. */
export function restoreActions(situation: Situation): Action[] {
  const { stayingHosts, replacesEtcdData, isRestoring, wanted } = situation;
  const { spec } = wanted;
  if (spec.restore === undefined || !isRestoring) return [];
  const hosts = etcdMembersOf(spec).map(({ name }) => name);
  const mayRestart = servicesOf(stayingHosts, spec).filter(
    ({ service }) => service !== "load-balancer",
  );
  const text = replacesEtcdData
    ? restoreText(spec, spec.restore)
    : "finish the restore, whose data are in place already";
  return [action("restore", text, hosts, { mayRestart, apiAway: replacesEtcdData })];
}

/** Returns the name of the etcd member that gets the restored data. The other members join it. */
export function restoredMember(spec: Spec): string | undefined {
  return spec.restore?.host ?? etcdMembersOf(spec).find(({ maintenance }) => !maintenance)?.name;
}

function restoreText(spec: Spec, { from }: NonNullable<Spec["restore"]>): string {
  const member = restoredMember(spec);
  if (from === "member") return `REBUILD ETCD from the data of its member on ${member} alone`;
  if (from.endsWith("/snap/db")) {
    return `REPLACE ALL DATA of the cluster with the database ${from} on ${member}`;
  }
  if (from === "latest") return "REPLACE ALL DATA of the cluster with the newest snapshot";
  // `from` may be a snapshot's name, which begins with its time, such as 20260131T0400.
  const [, year, month, day, hour, minute] = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)/.exec(from) ?? [];
  const snapshot =
    year === undefined
      ? `${from} on ${member}`
      : `of ${year}-${month}-${day} ${hour}:${minute} UTC`;
  return `REPLACE ALL DATA of the cluster with the snapshot ${snapshot}`;
}
