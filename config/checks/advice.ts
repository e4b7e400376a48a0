// Warnings about a stack file that is valid, but risky or misleading. warnings.ts collects them with all other warnings.
import { coerce } from "semver";

import type { Objection } from "../common/failure";
import { valueAt } from "../common/tree";
import { etcdReleaseFault } from "../facts/etcdReleases";
import { poolEntriesOf } from "../facts/pools";
import {
  dedicatedLoadBalancersOf,
  etcdPlacementOf,
  hostsOf,
  quorumOf,
  nodesOf,
} from "../facts/topology";
import { usersArgumentsOf } from "../presets/arguments";
import { anonymousRoster } from "../presets/demands";
import { rosterPath } from "../presets/files";
import type { HostSpec, Spec } from "../schema/spec";

/** From this number of nodes on, etcd needs machines of its own: docs/start/topologies.md, "How many machines, and how large". */
const manyNodes = 100;

/** Returns the advice for a valid stack file, each item with its fix. */
export function adviceOf(spec: Spec): readonly Objection[] {
  return [
    ...zoneAdvice(spec),
    ...sizeAdvice(spec),
    ...kubeadmLeftoverAdvice(spec),
    ...etcdAdvice(spec),
    ...poolAdvice(spec),
    ...rosterAdvice(spec),
  ];
}

/** Warns of zones whose failure would stop the Kubernetes API. */
function zoneAdvice(spec: Spec): readonly Objection[] {
  // Hosts that are all in one zone are not meant to survive its failure.
  const zones = zonesOf(hostsOf(spec));
  if (zones.length < 2) return [];

  const etcd = etcdPlacementOf(spec);
  return [
    ...zoneFailureAdvice("etcd members", etcd.hosts, quorumOf(etcd.size), "three", etcd.size),
    // With stacked etcd, the line above already covers the control plane nodes. Otherwise at least one of them must survive.
    ...(spec.etcd.topology !== "stacked"
      ? zoneFailureAdvice("control planes", spec.controlPlanes, 1, "two")
      : []),
    ...zoneFailureAdvice("load balancers", dedicatedLoadBalancersOf(spec), 1, "two"),
  ];
}

/**
 * Warns of each zone whose failure would leave fewer than `needed` hosts of a role.
 *
 * @param zonesNeeded the number of zones to recommend, as a word.
 * @param total the number of all hosts of the role. It exceeds `hosts.length` if an existing etcd has members outside the stack file.
 */
function zoneFailureAdvice(
  role: string,
  hosts: readonly HostSpec[],
  needed: number,
  zonesNeeded: string,
  total: number = hosts.length,
): readonly Objection[] {
  return zonesOf(hosts).flatMap((zone) => {
    const lost = hosts.filter((host) => host.zone === zone).map(({ name }) => name);
    if (total - lost.length >= needed) return [];
    return {
      problem: `If zone ${zone} fails, the Kubernetes API stops: ${lost.length} of ${total} ${role} are there (${lost.join(", ")}).`,
      fix: `distribute the ${role} over at least ${zonesNeeded} zones`,
    };
  });
}

function zonesOf(hosts: readonly HostSpec[]): readonly string[] {
  return [...new Set(hosts.flatMap(({ zone }) => zone ?? []))];
}

function sizeAdvice(spec: Spec): readonly Objection[] {
  const nodes = nodesOf(spec).length;
  if (spec.etcd.topology !== "stacked" || nodes < manyNodes) return [];
  return [
    {
      problem: `The cluster has ${nodes} nodes. From about ${manyNodes} nodes on, etcd should not share its disks and CPUs with the API servers.`,
      fix: "set `etcd.topology: external` before you create the cluster; in a running cluster, give the control planes fast local disks",
    },
  ];
}

/**
 * Warns of a pool whose `workersAtOnce` is above the limit for all workers. That is no error, so that the user can lower the shared limit
 * for one run without editing every pool.
 */
function poolAdvice(spec: Spec): readonly Objection[] {
  const sharedLimit = spec.kubernetes.rollout.workersAtOnce;
  return poolEntriesOf(spec).flatMap(({ path, pool: { name, workersAtOnce = sharedLimit } }) =>
    workersAtOnce > sharedLimit
      ? {
          problem: `${path}.workersAtOnce has no effect: the pool ${name} allows ${workersAtOnce} workers at a time, but kubernetes.rollout.workersAtOnce limits all workers together to ${sharedLimit}.`,
          fix: `raise kubernetes.rollout.workersAtOnce to ${workersAtOnce}, and give other pools a lower limit where they need one`,
        }
      : [],
  );
}

/** Warns of settings that users paste from kubeadm's files, and that have no effect in a stack file. */
function kubeadmLeftoverAdvice({ name, kubernetes }: Spec): readonly Objection[] {
  // `kubeadm config print init-defaults` prints placeholder values, such as `clusterName: kubernetes`. Validation lets a pasted value pass
  // only if it equals our own setting, or is such a placeholder. So a value that differs here must be the placeholder.
  const placeholderAdvice = (
    key: string,
    setting: string,
    settingValue: unknown,
  ): readonly Objection[] => {
    const pastedValue = kubernetes.cluster[key];
    if (pastedValue === undefined || pastedValue === settingValue) return [];
    return [
      {
        problem: `kubernetes.cluster.${key} has kubeadm's placeholder, and is not used: the setting ${setting} decides.`,
        fix: `remove kubernetes.cluster.${key}`,
      },
    ];
  };
  const advice = [
    ...placeholderAdvice("clusterName", "name", name),
    ...placeholderAdvice("kubernetesVersion", "kubernetes.version", kubernetes.version),
  ];
  if (valueAt(kubernetes, "kubelet.failSwapOn") === false) {
    advice.push({
      problem:
        "kubernetes.kubelet.failSwapOn does not keep swap on: kubeadm-ha turns it off on all nodes.",
      fix: "remove this setting",
    });
  }
  return advice;
}

/** Warns of a release of stacked etcd that can lose data. It is not refused, because a cluster may run it already. */
function etcdAdvice(spec: Spec): readonly Objection[] {
  const tag = valueAt(spec.kubernetes.cluster, "etcd.local.imageTag");
  const version = typeof tag === "string" ? coerce(tag)?.version : undefined;
  const reason = version === undefined ? undefined : etcdReleaseFault(version);
  if (reason === undefined) return [];
  return [
    {
      problem: `etcd ${version} is not safe: ${reason}.`,
      fix: "set kubernetes.cluster.etcd.local.imageTag to a later patch release",
    },
  ];
}

/** Warns of a file that keeps the hosts from reading the roster. It is not refused, because an adopted cluster may run with it. */
function rosterAdvice(spec: Spec): readonly Objection[] {
  const paths = usersArgumentsOf(spec, "apiServer")
    .filter(([name]) => name === "authentication-config")
    .map(([, path]) => path);
  if (paths.length === 0 || anonymousRoster.isMetBy(paths, spec.kubernetes.files)) return [];
  return [
    {
      problem:
        "Your authentication-config hides the cluster's roster, so a lost machine that returns would serve its old data.",
      fix: `add \`{ path: ${rosterPath} }\` to the file's anonymous.conditions`,
    },
  ];
}
