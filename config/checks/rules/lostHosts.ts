// Validation rules for hosts with `gone: true`.
import type { Problem } from "../../common/problem";
import { isOfFormerLoadBalancer } from "../../facts/formerLoadBalancer";
import type { Role } from "../../facts/topology";
import type { Settings } from "./rule";

/** The roles that must keep at least one host, each with the path of its list. */
const requiredRoles = [
  ["load-balancer", "loadBalancer.hosts"],
  ["etcd", "etcd.hosts"],
  ["control-plane", "controlPlanes"],
] as const;

/** Checks that at least one host of each role is left, without which the cluster cannot be repaired. */
export function goneProblems({ hosts }: Settings<"hosts">): Problem[] {
  return requiredRoles.flatMap(([role, path]) => {
    const entries = hosts.filter((entry) => entry.role === role && !isOfFormerLoadBalancer(entry));
    if (entries.length === 0 || entries.some(({ host }) => !host.gone)) return [];
    const message =
      "all hosts have gone: true, but at least one must be left; if all are lost, reinstall one under its old name, without gone: true (kubeadm-ha/docs/repair/disaster-recovery.md)";
    return [{ path, message }];
  });
}

/** Whether a role has a host with `gone: true`. The number of its hosts is then not checked, because that host is about to leave. */
export function hasGoneHost({ hosts }: Settings<"hosts">, role: Role): boolean {
  return hosts.some((entry) => entry.role === role && entry.host.gone);
}
