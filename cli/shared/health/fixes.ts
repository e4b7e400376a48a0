// What to do about each problem of `kubeadm-ha status`, unless its message has a more exact fix. docs/runbooks.md has the details.
import type { ClusterProblem } from "./clusterProblems";

const repair = "run `kubeadm-ha repair HOST` for that host";
const correct = (settings: string): string =>
  `correct ${settings}, and run \`pulumi up\`; if these settings are right, repair the hosts that are named as causes`;

/** The general fix of each problem. */
export const fixes: Readonly<Record<ClusterProblem, string>> = {
  ApiUnavailable:
    "solve the other problems; if there are none, check the endpoint's DNS record and its load balancer",
  HostUnreachable:
    "start the host, or correct its network; if it is lost, run `kubeadm-ha replace HOST`",
  GoneHostRuns: "switch that machine off",
  HostStoodDown: repair,
  RedundancyLost: "bring the hosts back, or run `kubeadm-ha replace HOST` for each",
  LinkLossy:
    "check its cable, its network card and its port on the switch; `ip -s link` there counts errors and dropped packets",
  LoadBalancerDown: repair,
  VirtualIpMissing: "run `kubeadm-ha repair HOST` for each load balancer",
  VirtualIpDuplicate: "allow IP protocol 112 (VRRP) between the load balancers",
  LoadBalancerServerDown: "correct the routes and firewalls between these hosts, for the port 6443",
  ForwardedPortDown:
    "repair the pods that serve the port, or the firewall between the load balancer and the nodes",
  IngressNodeDown: repair,
  ApiServerDown: repair,
  EtcdNoMajority:
    "bring the members back; if too many of the stack's are lost, run `kubeadm-ha restore`",
  EtcdMemberDown:
    "correct the member's way to the others, for the ports 2379 and 2380, or else repair its host",
  EtcdVoterLost: "run `kubeadm-ha repair HOST` for the host of the lost voter",
  EtcdSpaceLow:
    "run `kubeadm-ha etcd defragment`; if that is not enough, follow kubeadm-ha/docs/operate/etcd.md#no-space-left",
  EtcdAlarm: "run `kubeadm-ha repair HOST` for the member's host",
  ServerTakenOut: repair,
  GuardDown: repair,
  ControllerManagerMissing: correct("`kubernetes.cluster.controllerManager`"),
  SchedulerMissing: correct("`kubernetes.cluster.scheduler`"),
  ControllerDown: repair,
  KubeletRestarting: repair,
  NodeNotReady: `start the machine if it is off, and otherwise ${repair}`,
  NodeUnknown: "switch that machine off, and delete its Node",
  PodsStuck: "start the machine, or run `kubeadm-ha out-of-service HOST` once it is off",
  VolumesUnavailable: "start the machine, or restore the volumes from a backup",
  NodeOutOfService: "when the machine runs again, run `kubeadm-ha out-of-service --end HOST`",
  NodeUnderPressure: "free disk space or memory there, or limit the pods that use too much",
  KubeletUnreachable: `open the node's port 10250 for the control plane nodes, or ${repair}`,
  NodeNetworkDown:
    "repair the hosts that are named as causes; if there are none, read the pod's log, correct `network.cni` or `kubernetes.kubeProxy`, and run `pulumi up`",
  PodsUnreachable: "delete the pod of the pod network on that node",
  DnsDown: "correct what `kubectl -n kube-system describe pods -l k8s-app=kube-dns` shows",
  PodRestarting: "solve etcd's problems first; then correct what `kubectl logs --previous` shows",
  PodsNotScheduled:
    "wait if thousands of pods were just created; otherwise run `sudo pkill -x kube-scheduler` on one control plane node at a time",
  NoNodeForPods: "solve the workers' problems, uncordon a worker, or add one",
  ApiServiceUnavailable:
    "repair the pods behind it, or delete the APIService if their application was removed",
  IngressUnsafe: "correct that Ingress, or delete it",
  ContainerdDropInConflict: "correct or remove that file, and restart containerd",
  StaticPodDuplicate: "move that file out of /etc/kubernetes/manifests, on one node at a time",
  FirewallDown: repair,
  DiskSpaceLow: "delete what nobody needs, or enlarge the disk",
  VolumeDiskMissing: "mount the disk",
  VolumeDataMissing: "restore the volume's backup, or delete the claim to start empty",
  VolumeProvisionerDown:
    "correct what `kubectl -n kube-system describe pods -l k8s-app=local-path-provisioner` shows; if there is no pod, `kubeadm-ha drift` says how to get it back",
  VolumeMoveUnfinished: "run `kubeadm-ha volumes move` again, or `kubeadm-ha volumes cancel`",
  ClockWrong: "correct the host's clock, with chrony or systemd-timesyncd",
  CertificateExpiresSoon:
    "run `pulumi up`; for an expired certificate or a kubelet's, follow kubeadm-ha/docs/operate/certificates.md",
  BackupTooOld: "run `kubeadm-ha backup`, and correct what it reports",
  LastRunFailed: "correct what that run has reported, and run `pulumi up`",
  ProbeFailed: "solve the other problems, and run `kubeadm-ha status --probe`",
  StatusIncomplete: "take load off the host, or restart the service that hangs",
};
