// Says which files of components/scripts a host of each role gets. A shared script has functions for several steps, and a host loads all
// its shared scripts before each step.
import type { Role } from "../../config/facts/topology";
import {
  allButWorkers,
  controlPlanes,
  etcdHosts,
  etcdMembers,
  everyHost,
  loadBalancers,
  nodes,
} from "../steps/common";
import { stepNames, steps } from "../steps/steps";

// The imported groups are lists of roles. `nodes` are control plane nodes and workers. `etcdHosts` only run an external etcd, and
// `etcdMembers` adds the control plane nodes to those.
const nodesAndEtcd: readonly Role[] = [...nodes, "etcd"];

/**
 * Each row has some roles, and the shared scripts that hosts with these roles get. A host loads them in this order, so a file must come
 * after the files whose variables it reads while it is loaded. The comments name the directories in components/scripts that have the files.
 */
const sharedScripts: readonly (readonly [roles: readonly Role[], ...names: string[]])[] = [
  // lib/
  [everyHost, "lib", "commands", "wait", "dates"],
  [nodes, "words"],
  [everyHost, "lock", "baseline", "files", "flush", "reload", "proxy", "ports"],
  [nodesAndEtcd, "versions", "records"],
  [etcdMembers, "members"],
  [everyHost, "schedule"],
  [nodesAndEtcd, "certificates"],

  // os/
  [everyHost, "packages", "debian", "debian-repositories", "debian-dpkg", "debian-updates"],

  // inspection/
  [everyHost, "etcd-service", "settings-digest"],

  // host/
  [everyHost, "adoptee", "adoption", "first-format", "install-scripts", "hosts-file"],
  [everyHost, "prepare-base", "teardown-folders", "teardown-limits"],
  [everyHost, "maintenance", "unfinished-work", "networkd"],
  [everyHost, "service-updates", "nftables", "firewall", "monitoring", "host-readings"],
  [everyHost, "flushed-rules", "traces"],
  [nodes, "inotify", "containerd-version", "drop-ins", "registry-files", "registry-client"],
  [nodes, "containerd-service", "containerd-package", "containerd", "kernel", "ipv6"],
  [nodes, "shutdown-delay", "adopted-node", "node-network", "node-packages", "images"],
  [controlPlanes, "image-files"],
  [nodes, "node-needs", "local-volumes", "hardened-files"],

  // guard/
  [[...loadBalancers, ...controlPlanes], "guards"],

  // load-balancer/
  [loadBalancers, "backends", "virtual-ip"],
  [[...loadBalancers, ...controlPlanes], "forwarded-ports"],
  // A control plane node needs this script even without a load balancer: it may have run one in a first run that failed.
  [[...loadBalancers, ...controlPlanes], "teardown-load-balancer"],

  // etcd/
  [etcdMembers, "etcdctl", "etcd-upgrade", "checkpoint.jq", "voters", "etcd-disk"],
  [etcdHosts, "etcd-release"],
  [nodesAndEtcd, "etcd-user"],
  [etcdHosts, "etcd-member", "former-etcd"],
  [controlPlanes, "etcd-programs", "existing-etcd", "existing-members"],
  [etcdHosts, "teardown-etcd"],

  // node/, cluster/, network/, control-plane/, smoke-test/ and addons/
  [nodes, "node"],
  [controlPlanes, "cluster", "cluster-lock"],
  [nodes, "pod-networks", "pod-range", "network-routes", "network-firewall", "kubelet", "patches"],
  [nodes, "flushed-network", "api-requests", "leases", "serving-requests"],
  [controlPlanes, "serving-approval"],
  [nodes, "test-objects", "node-smoke-test", "restart-kubelet", "node-rollback", "node-baseline"],
  [nodes, "update-node", "rejoin"],
  [controlPlanes, "static-pods", "user-pods", "user-pods-smoke-test", "running-pods"],
  [controlPlanes, "control-plane-files", "encryption", "static-pod-rollback"],
  [controlPlanes, "control-plane-baseline", "join-control-plane", "kubeadm-certificates"],
  [controlPlanes, "certificate-dates", "render-static-pods"],
  [controlPlanes, "control-plane-update", "version-rollback"],
  [controlPlanes, "kubeadm-upgrade", "check-upgrade", "check-network", "check-pod-security"],
  [
    controlPlanes,
    "cluster-smoke-test",
    "test-pods",
    "kubelet-smoke-test",
    "network-smoke-test",
    "ipv6-smoke-test",
  ],
  [
    controlPlanes,
    "policy-smoke-test",
    "user-policies",
    "cilium",
    "control-plane-smoke-test",
    "daemon-trial",
  ],
  [controlPlanes, "manifests", "fields", "prune", "pod-security", "workloads", "charts"],
  [controlPlanes, "applied-addons", "uninstall", "helm-release", "metrics-server", "readings"],
  [controlPlanes, "built-in-addons", "ingress.jq", "ingress", "pod-paths", "node-events"],
  [nodes, "teardown-node"],
  [controlPlanes, "teardown-control-plane"],

  // turns/
  [nodes, "selectors.jq", "turn-record", "drain", "served-ports"],
  [controlPlanes, "survey", "survey.jq", "placement.jq", "health.jq", "budgets.jq"],
  [controlPlanes, "judgement.jq", "recovery.jq", "user-commands", "turn", "leaving-volumes"],

  // volumes/
  [controlPlanes, "volume-move.jq"],

  // keys/
  [allButWorkers, "key-digests"],
  [nodes, "key-files", "kubelet-certificates"],
  [controlPlanes, "control-plane-keys", "client-authorities", "cluster-keys"],
  [etcdMembers, "restored-objects"],

  // endpoint/
  [nodes, "servers"],
  [controlPlanes, "control-plane-servers"],

  // failover/
  [controlPlanes, "failover-server", "dead-endpoint", "node-dns"],

  // backup/
  [etcdMembers, "snapshots", "upgrade-snapshots", "repository", "restore", "etcd-data"],

  // roster/
  [everyHost, "roster", "standing-down"],
];

/** Scripts of `components/scripts`, by their names without the directory and `.sh`. A jq file keeps its `.jq`. */
export interface RoleScripts {
  /** The shared scripts, in the order in which they are loaded. */
  readonly shared: readonly string[];
  /** The scripts of the steps that can run on the host. */
  readonly steps: readonly string[];
}

/**
 * Returns the scripts that a host gets.
 *
 * @param roles the host's roles. A control plane node may be a load balancer, too.
 */
export function scriptsOf(roles: readonly Role[]): RoleScripts {
  const isForHost = (receivers: readonly Role[] = []): boolean =>
    receivers.some((role) => roles.includes(role));
  return {
    shared: sharedScripts.flatMap(([receivers, ...names]) => (isForHost(receivers) ? names : [])),
    steps: stepNames.filter((step) => isForHost(steps[step].roles)),
  };
}
