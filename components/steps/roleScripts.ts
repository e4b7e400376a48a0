import type { Role } from "../../config/facts/topology";
import type { ConversionStep, InspectionStep, RegistryStep, Step } from "./steps";

const everyHost: readonly Role[] = ["load-balancer", "etcd", "control-plane", "worker"];
const allButWorkers: readonly Role[] = ["load-balancer", "etcd", "control-plane"];
const nodes: readonly Role[] = ["control-plane", "worker"];
const controlPlanes: readonly Role[] = ["control-plane"];
const workers: readonly Role[] = ["worker"];
const loadBalancers: readonly Role[] = ["load-balancer"];
const etcdHosts: readonly Role[] = ["etcd"];
/** Hosts that may have an etcd member, stacked or external. */
const etcdMembers: readonly Role[] = ["etcd", "control-plane"];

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

  // kubernetes/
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
  selectors: nodes,
  "turn-record": nodes,
  drain: nodes,
  survey: controlPlanes,
  placement: controlPlanes,
  judgement: controlPlanes,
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

/** The others bring their own program. */
type InstalledStep = Exclude<
  Step,
  | "preflight"
  | "claim"
  | "hand-over"
  | "read-route"
  | "preview-turns"
  | "lock-cluster"
  | "compare-objects"
  | ConversionStep
  | RegistryStep
  | InspectionStep
>;

/** The steps that are installed, with the roles that may have to run each. */
const installedSteps: Readonly<Record<InstalledStep, readonly Role[]>> = {
  // host/steps/
  "prepare-node": nodes,
  teardown: everyHost,
  "configure-monitoring": everyHost,
  "remove-monitoring": everyHost,
  "write-metrics": everyHost,
  observe: everyHost,
  drift: everyHost,
  "begin-drill": allButWorkers,
  "plan-maintenance": everyHost,
  "begin-maintenance": everyHost,
  "verify-host": everyHost,
  "end-maintenance": everyHost,

  // load-balancer/steps/
  "prepare-load-balancer": loadBalancers,
  "configure-load-balancer": loadBalancers,
  "verify-load-balancer": loadBalancers,

  // endpoint/steps/
  "certify-endpoint": controlPlanes,
  "reach-endpoint": nodes,
  "use-endpoint": nodes,
  "publish-endpoint": controlPlanes,
  "leave-endpoint": controlPlanes,

  // etcd/steps/
  "prepare-etcd": etcdHosts,
  "certificates-etcd": etcdHosts,
  "init-etcd": etcdHosts,
  "take-over-etcd": etcdHosts,
  "check-etcd-members": etcdHosts,
  "join-etcd": etcdHosts,
  "reconcile-etcd-members": etcdHosts,
  "trust-etcd-ca": etcdMembers,
  "certificates-reissued": etcdMembers,
  "list-etcd-members": etcdMembers,
  "defragment-etcd": etcdMembers,
  "guard-existing-etcd": controlPlanes,

  // kubernetes/steps/
  "certificates-control-plane": controlPlanes,
  "certificates-worker": workers,
  init: controlPlanes,
  "take-over": controlPlanes,
  "check-members": controlPlanes,
  "intermediate-etcd": controlPlanes,
  join: nodes,
  "update-control-plane": controlPlanes,
  "update-static-pods": controlPlanes,
  leave: controlPlanes,
  encrypt: controlPlanes,
  "encrypt-secrets": controlPlanes,
  "update-worker": workers,
  addons: controlPlanes,
  "apply-manifests": controlPlanes,
  "reconcile-members": controlPlanes,
  verify: controlPlanes,
  probe: controlPlanes,
  "renew-certificates": controlPlanes,
  "approve-kubelets": controlPlanes,
  "issue-kubeconfig": controlPlanes,

  // turns/steps/
  "begin-turn": controlPlanes,
  "end-turn": controlPlanes,

  // keys/steps/
  "publish-keys": controlPlanes,
  "kubelet-keys": controlPlanes,
  "end-key-change": controlPlanes,

  // backup/steps/
  "schedule-backups": etcdMembers,
  backup: etcdMembers,
  "check-backups": etcdMembers,
  "list-backups": etcdMembers,
  "keep-stack": etcdMembers,
  "rehearse-restore": etcdMembers,
  "inspect-etcd-data": etcdMembers,
  "fetch-snapshot": etcdMembers,
  "stop-etcd": etcdMembers,
  "restore-etcd": etcdHosts,
  "restore-control-plane": controlPlanes,
};

/** Scripts of `components/scripts`, by their names without folder and `.sh`. */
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
  const namesIn = (table: Readonly<Record<string, readonly Role[]>>): string[] =>
    Object.entries(table)
      .filter(([, receivers]) => receivers.some((role) => roles.includes(role)))
      .map(([name]) => name);
  return { shared: namesIn(sharedScripts), steps: namesIn(installedSteps) };
}
