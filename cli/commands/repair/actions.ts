// All that a repair can do, in the order in which it does that.

const staticPods = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;

const ifItFails = (part: string): string => `restart ${part}, if it still does not work`;

/**
 * What each action does, in words. `step:NAME` repeats one of the host's steps, and the others are remedies of the step `repair`.
 * `metadata` also runs a part of the step `reconcile-members`. It needs the API, so it waits until the host works.
 */
export const actions = {
  binaries: "put the corrupt binaries aside, and take them from their packages again",
  containerd:
    "end all containers, and put containerd's data aside: the node's pods restart with their volumes, and their images are pulled again",
  "restart:containerd": "restart containerd; containers keep running",
  checkpoints: "put the kubelet's damaged checkpoints aside; containers keep running",
  "step:registries": "write the registries' files again",
  "step:prepare": "repeat the host's preparation: its packages, settings and images",
  "step:firewall": "load the rules of the host's firewall again",
  "step:monitoring": "set the host's monitoring up again",
  "step:certificates": "install the cluster's keys and certificates again",
  credential:
    "put the kubelet's certificates and settings aside, and let the node join again in place; containers keep running",
  "restart:kubelet": "restart the kubelet; containers keep running",
  certificates: "put the unusable certificates aside, and let kubeadm issue them again",
  "step:configure": "configure the load balancer again",
  leadership: "let another etcd member lead",
  etcd: "put the etcd member's data aside, and let the member join again with the data of the others",
  "step:join": "repeat the etcd member's join",
  registration: "let the kubelet register its Node, if the cluster has none",
  "step:static-pods": "write your static pods again",
  "step:update":
    "repeat the node's update, which restarts what has other settings than the stack's",
  "pod-network": "delete this node's pod of the pod network, whose successor sets the node up",
  "restart:haproxy": ifItFails("HAProxy"),
  "restart:nginx": ifItFails("nginx"),
  "restart:keepalived": "restart keepalived, if it is in the state FAULT",
  "restart:etcd": ifItFails("the etcd member"),
  "restart:kube-apiserver": ifItFails("kube-apiserver"),
  "restart:kube-controller-manager": ifItFails("kube-controller-manager"),
  "restart:kube-scheduler": ifItFails("kube-scheduler"),
  "step:verify": "check that the load balancer serves",
  "step:etcd-guard": "set the API server's guard up again",
  "step:schedule-backups": "schedule the backups again",
  metadata: "give the Node the stack's labels and taints, if the kubelet has registered it anew",
} as const;

/** The name of an action. */
export type Action = keyof typeof actions;

/** All actions, in their order. */
export const actionNames = Object.keys(actions) as readonly Action[];

/** The restarts of a control plane's static pods but etcd. */
export const staticPodRestarts: readonly Action[] = staticPods.map(
  (name) => `restart:${name}` as const,
);

/** What an action does, without the explanation. */
export function shortText(action: Action): string {
  return actions[action].replace(/[:;].*|, (which|whose) .*/, "");
}

/** The step that an action repeats; `undefined` for another action. */
export function stepOf(action: Action): string | undefined {
  return /^step:(.*)/.exec(action)?.[1];
}
