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

/**
 * The files that steps share, in the order in which a host loads them, with the roles that get each. A file comes after those whose
 * variables it reads while it is loaded.
 */
const sharedScripts: Readonly<Record<string, readonly Role[]>> = {
  // lib/
  lib: everyHost,
  commands: everyHost,
  wait: everyHost,
  words: nodes,
  lock: everyHost,
  baseline: everyHost,
  files: everyHost,
  reload: everyHost,
  proxy: everyHost,
  ports: everyHost,
  versions: [...nodes, "etcd"],
  records: [...nodes, "etcd"],
  members: etcdMembers,
  schedule: everyHost,
  certificates: [...nodes, "etcd"],

  // os/
  packages: everyHost,
  debian: everyHost,
  "debian-repositories": everyHost,
  "debian-dpkg": everyHost,
  "debian-updates": everyHost,

  // inspection/
  "etcd-service": everyHost,
  "settings-digest": everyHost,

  // host/
  adoptee: everyHost,
  adoption: everyHost,
  "first-format": everyHost,
  "install-scripts": everyHost,
  "hosts-file": everyHost,
  "prepare-base": everyHost,
  "teardown-folders": everyHost,
  maintenance: everyHost,
  "unfinished-work": everyHost,
  networkd: everyHost,
  "service-updates": everyHost,
  monitoring: everyHost,
  inotify: nodes,
  "containerd-version": nodes,
  "drop-ins": nodes,
  "registry-files": nodes,
  "registry-client": nodes,
  "containerd-service": nodes,
  "containerd-package": nodes,
  containerd: nodes,
  kernel: nodes,
  ipv6: nodes,
  "shutdown-delay": nodes,
  "adopted-node": nodes,
  "node-network": nodes,
  "node-packages": nodes,
  images: nodes,
  "image-files": controlPlanes,
  "hardened-files": nodes,

  // load-balancer/
  backends: loadBalancers,
  "virtual-ip": loadBalancers,
  // A control plane may have been a load balancer in a first run that failed.
  "teardown-load-balancer": [...loadBalancers, ...controlPlanes],

  // etcd/
  etcdctl: etcdMembers,
  "etcd-upgrade": etcdMembers,
  "etcd-release": etcdHosts,
  "etcd-user": [...nodes, "etcd"],
  "etcd-member": etcdHosts,
  "former-etcd": etcdHosts,
  "etcd-programs": controlPlanes,
  "existing-etcd": controlPlanes,
  "existing-members": controlPlanes,
  "teardown-etcd": etcdHosts,

  // node/, cluster/, network/, control-plane/, smoke-test/ and addons/
  node: nodes,
  cluster: controlPlanes,
  "cluster-lock": controlPlanes,
  "pod-networks": nodes,
  "pod-range": nodes,
  "network-routes": nodes,
  "network-firewall": nodes,
  kubelet: nodes,
  patches: nodes,
  leases: nodes,
  "serving-requests": nodes,
  "serving-approval": controlPlanes,
  "test-objects": nodes,
  "node-proof": nodes,
  "restart-kubelet": nodes,
  "node-rollback": nodes,
  "node-baseline": nodes,
  "update-node": nodes,
  "static-pods": controlPlanes,
  "user-pods": controlPlanes,
  "user-pods-proof": controlPlanes,
  "running-pods": controlPlanes,
  "control-plane-files": controlPlanes,
  encryption: controlPlanes,
  "static-pod-rollback": controlPlanes,
  "control-plane-baseline": controlPlanes,
  "join-control-plane": controlPlanes,
  "kubeadm-certificates": controlPlanes,
  "kubeadm-upgrade": controlPlanes,
  "check-upgrade": controlPlanes,
  "check-network": controlPlanes,
  "check-pod-security": controlPlanes,
  "cluster-proof": controlPlanes,
  "test-pods": controlPlanes,
  "kubelet-proof": controlPlanes,
  "network-proof": controlPlanes,
  "ipv6-proof": controlPlanes,
  "policy-proof": controlPlanes,
  "user-policies": controlPlanes,
  cilium: controlPlanes,
  "control-plane-proof": controlPlanes,
  "daemon-trial": controlPlanes,
  manifests: controlPlanes,
  fields: controlPlanes,
  prune: controlPlanes,
  "pod-security": controlPlanes,
  workloads: controlPlanes,
  charts: controlPlanes,
  "applied-addons": controlPlanes,
  uninstall: controlPlanes,
  "helm-release": controlPlanes,
  "metrics-server": controlPlanes,
  readings: controlPlanes,
  "pod-paths": controlPlanes,
  "teardown-node": nodes,
  "teardown-control-plane": controlPlanes,

  // turns/
  "selectors.jq": nodes,
  "turn-record": nodes,
  drain: nodes,
  survey: controlPlanes,
  "survey.jq": controlPlanes,
  "placement.jq": controlPlanes,
  "judgement.jq": controlPlanes,
  "user-commands": controlPlanes,
  turn: controlPlanes,
  "leaving-volumes": controlPlanes,

  // keys/
  "key-digests": allButWorkers,
  "key-files": nodes,
  "kubelet-certificates": nodes,
  "control-plane-keys": controlPlanes,
  "client-authorities": controlPlanes,
  "cluster-keys": controlPlanes,
  "restored-objects": etcdMembers,

  // endpoint/
  servers: nodes,
  "control-plane-servers": controlPlanes,

  // backup/
  snapshots: etcdMembers,
  repository: etcdMembers,
  restore: etcdMembers,
  "etcd-data": etcdMembers,
};

/** Scripts of `components/scripts`, by their names without folder and `.sh`. A file of jq keeps its `.jq`. */
export interface RoleScripts {
  /** In the order in which they are loaded. */
  readonly shared: readonly string[];
  readonly steps: readonly string[];
}

/**
 * The scripts that a host gets.
 *
 * @param roles a control plane may be a load balancer, too.
 */
export function scriptsOf(roles: readonly Role[]): RoleScripts {
  const getsIt = (receivers: readonly Role[] = []): boolean =>
    receivers.some((role) => roles.includes(role));
  return {
    shared: Object.keys(sharedScripts).filter((name) => getsIt(sharedScripts[name])),
    steps: stepNames.filter((step) => getsIt(steps[step].roles)),
  };
}
