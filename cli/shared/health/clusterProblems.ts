import path from "node:path";

import { packageDirectory } from "../terminal/packageDirectory";

/**
 * What can be wrong with a running cluster: the name of each problem and its meaning, in the order in which they are reported.
 * `kubeadm-ha status` shows these names, alerts have them, and docs/runbooks.md has a section for each.
 */
export const clusterProblems = {
  ApiUnavailable: "The Kubernetes API does not answer at its endpoint.",
  HostUnreachable: "A host does not answer.",
  GoneHostRuns: "A machine with `gone: true` runs, and may serve an old copy of the cluster.",
  HostStoodDown: "A host serves nobody, because the cluster has gone on without it.",
  RedundancyLost:
    "A control plane node, an etcd host or a load balancer is gone or in maintenance.",
  LinkLossy: "A host's link loses packets.",
  LoadBalancerDown: "A load balancer does not answer, or cannot take over the virtual IP.",
  VirtualIpMissing: "No load balancer has the virtual IP.",
  VirtualIpDuplicate: "Several load balancers have the virtual IP.",
  LoadBalancerServerDown: "A load balancer does not reach an API server that is ready.",
  ForwardedPortDown: "No node answers behind a port that a load balancer forwards, such as 443.",
  IngressNodeDown: "The ingress of a node that is Ready does not answer.",
  ApiServerDown: "The API server on a control plane is not ready.",
  EtcdNoMajority: "etcd has no leader, because it has lost quorum.",
  EtcdMemberDown: "An etcd member does not work. The others still have quorum.",
  EtcdVoterLost: "An etcd member does not count one of the voters, so a restart can cost quorum.",
  EtcdSpaceLow: "etcd's database has almost reached its quota, or has reached it.",
  EtcdAlarm: "etcd has raised an alarm other than NOSPACE, such as CORRUPT.",
  ServerTakenOut: "A guard keeps requests away from an etcd member or an API server.",
  GuardDown: "A guard does not run, so a server that hangs would still get requests.",
  ControllerManagerMissing: "No controller manager is the leader.",
  SchedulerMissing: "No scheduler is the leader.",
  ControllerDown: "The controller manager or the scheduler on a control plane does not answer.",
  KubeletRestarting: "A node's kubelet, or the containerd that it needs, starts again and again.",
  NodeNotReady: "A node is not Ready.",
  NodeUnknown: "The cluster has a Node that does not belong to it.",
  PodsStuck: "Pods of StatefulSets, or volumes, wait for a node that does not answer.",
  VolumesUnavailable:
    "Local volumes are on a node that does not answer, or that has left the cluster.",
  NodeOutOfService:
    "A node has been declared to be off, and takes no pods until that is taken back.",
  NodeUnderPressure: "A node lacks disk space, memory or process ids.",
  KubeletUnreachable: "An API server does not reach the kubelet of a node that is Ready.",
  NodeNetworkDown: "A node is Ready, but has no working pod of the pod network or of kube-proxy.",
  PodsUnreachable: "A node is Ready, but the pod network does not carry packets to it and back.",
  DnsDown: "No CoreDNS pod is ready.",
  PodRestarting: "A pod of the control plane, of DNS or of the network starts again and again.",
  PodsNotScheduled: "Pods wait for a scheduler that does not look at them.",
  NoNodeForPods: "Pods wait, and no node accepts ordinary pods.",
  ApiServiceUnavailable: "An aggregated API does not answer, so no namespace can be deleted.",
  IngressUnsafe:
    "An Ingress is served without the protection that it asks for, or can take the requests of others.",
  ContainerdDropInConflict:
    "A drop-in of containerd cannot be read, or undoes a setting of the stack.",
  StaticPodDuplicate:
    "A static pod has a second manifest, which the kubelet may run in place of the stack's.",
  FirewallDown: "The rules of a host's firewall are not loaded, so its inner ports are open.",
  DiskSpaceLow: "A file system has less than 10 % of its space or of its inodes left.",
  VolumeDiskMissing: "The disk for a node's local volumes is not mounted.",
  VolumeDataMissing: "A claim is bound to a local volume whose directory does not exist.",
  VolumeProvisionerDown: "The provisioner of local volumes is not ready.",
  VolumeMoveUnfinished: "The move of a local volume has begun, and has not ended.",
  ClockWrong:
    "A host's clock is wrong or not synchronized, or a certificate or a backup has a date in the future.",
  CertificateExpiresSoon:
    "A certificate expires within 21 days or a CA within a year, a kubelet gets no new one, or a component still runs with its old one.",
  BackupTooOld: "etcd has no backup, or the newest one is older than three intervals.",
  LastRunFailed:
    "The last run of Pulumi has failed, so the cluster may differ from its stack file.",
  ProbeFailed: "Test pods do not start, or do not reach each other, a Service or DNS.",
  StatusIncomplete: "A part of the cluster could not be read, so it is unknown whether it works.",
} as const;

/** Problems that only show over time. They have alerts, but `kubeadm-ha status` cannot find them, because it looks only once. */
export const alertOnlyProblems = {
  ApiErrors: "More than 3 % of the requests to the Kubernetes API fail with a server error.",
  ApiSlow: "1 % of the requests to the Kubernetes API take longer than a second.",
  IngressErrors: "Traefik answers more than 5 % of the requests with 502, 503 or 504.",
  EtcdDiskSlow: "An etcd member waits for its disk.",
  EtcdLeaderUnstable: "etcd elects a new leader again and again.",
  MetricsOutdated: "A host does not update its metrics about certificates and backups.",
  MaintenanceDue: "Updates, restarts of services or a reboot have waited for three days.",
} as const;

/** The name of a problem that `kubeadm-ha status` shows. */
export type ClusterProblem = keyof typeof clusterProblems;

/** The name of an alert. Every problem has one. */
export type AlertName = ClusterProblem | keyof typeof alertOnlyProblems;

/** The path of the runbooks from the current directory. In a user's project, they are below node_modules. */
export const runbooksFile: string = path.relative(
  "",
  path.join(packageDirectory, "docs/runbooks.md"),
);

/** Returns the link to a problem's section in the runbooks. @param page the path or the URL of the runbooks. */
export function runbookOf(problem: AlertName, page = runbooksFile): string {
  return `${page}#${problem.toLowerCase()}`;
}

/** The metric that is 1 for each problem that `kubeadm-ha status` has found. */
export const problemMetric = "kubeadm_ha_status_problem";
