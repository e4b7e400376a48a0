// Every action that `kubeadm-ha repair` can take, in the order in which it takes them.

const staticPods = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;

/** What an action does, in words. */
interface Description {
  readonly summary: string;
  /** The repair's plan appends this text directly to the summary, so the text begins with its own punctuation. */
  readonly detail?: string;
}

const ifItFails = (part: string): Description => ({
  summary: `restart ${part}, if it still does not work`,
});

/**
 * An action called `step:NAME` repeats the host's step NAME, with the parameters that `pulumi up` gave it. The other actions are routines
 * of the step `repair`. To "put aside" means to move files into a directory on the host, where they stay until the user deletes them.
 */
const descriptions = {
  binaries: { summary: "put the corrupt binaries aside, and take them from their packages again" },
  containerd: {
    summary: "end all containers, and put containerd's data aside",
    detail: ": the node's pods restart with their volumes, and their images are pulled again",
  },
  "restart:containerd": { summary: "restart containerd", detail: "; containers keep running" },
  checkpoints: {
    summary: "put the kubelet's damaged checkpoints aside",
    detail: "; containers keep running",
  },
  "step:registries": { summary: "write the registries' files again" },
  "step:prepare": {
    summary: "repeat the host's preparation",
    detail: ": its packages, settings and images",
  },
  "step:firewall": { summary: "load the rules of the host's firewall again" },
  "step:monitoring": { summary: "set the host's monitoring up again" },
  "step:watch-roster": { summary: "let the host follow the cluster's roster again" },
  "step:certificates": { summary: "install the cluster's keys and certificates again" },
  credential: {
    summary:
      "put the kubelet's certificates and settings aside, and let the node join again in place",
    detail: "; containers keep running",
  },
  "restart:kubelet": { summary: "restart the kubelet", detail: "; containers keep running" },
  certificates: {
    summary: "put the unusable certificates aside, and let kubeadm issue them again",
  },
  "step:configure": { summary: "configure the load balancer again" },
  leadership: { summary: "let another etcd member lead" },
  etcd: {
    summary:
      "put the etcd member's data aside, and let the member join again with the data of the others",
  },
  "step:join": { summary: "repeat the etcd member's join" },
  registration: { summary: "let the kubelet register its Node, if the cluster has none" },
  "step:static-pods": { summary: "write your static pods again" },
  "step:update": {
    summary: "repeat the node's update",
    detail: ", which restarts what has other settings than the stack's",
  },
  "pod-network": {
    summary: "delete this node's pod of the pod network",
    detail: ", whose successor sets the node up",
  },
  "restart:ingress": {
    summary: "delete this node's pod of Traefik",
    detail: ", whose successor gets the host ports again",
  },
  "restart:haproxy": ifItFails("HAProxy"),
  "restart:nginx": ifItFails("nginx"),
  "restart:keepalived": { summary: "restart keepalived, if it is in the state FAULT" },
  "restart:etcd": ifItFails("the etcd member"),
  "restart:kube-apiserver": ifItFails("kube-apiserver"),
  "restart:kube-controller-manager": ifItFails("kube-controller-manager"),
  "restart:kube-scheduler": ifItFails("kube-scheduler"),
  "step:verify": { summary: "check that the load balancer serves" },
  "step:etcd-guard": { summary: "set the API server's guard up again" },
  "step:schedule-backups": { summary: "schedule the backups again" },
  // This action runs the step `reconcile-members` for one Node. It needs the Kubernetes API and a working host, so it comes last.
  metadata: {
    summary: "give the Node the stack's labels and taints, if the kubelet has registered it anew",
  },
} satisfies Record<string, Description>;

/** The name of an action. */
export type Action = keyof typeof descriptions;

/** All actions, in their order. */
export const actionNames = Object.keys(descriptions) as readonly Action[];

/** The restarts of a control plane node's static pods, except etcd. */
export const staticPodRestarts: readonly Action[] = staticPods.map(
  (name) => `restart:${name}` as const,
);

/** What an action does, with the details, for the plan and the JSON report. */
export function fullText(action: Action): string {
  const { summary, detail = "" }: Description = descriptions[action];
  return summary + detail;
}

/** What an action does, without the details, for the lines that show the progress. */
export function shortText(action: Action): string {
  return descriptions[action].summary;
}

/** The step that an action repeats; `undefined` for another action. */
export function stepOf(action: Action): string | undefined {
  return /^step:(.*)/.exec(action)?.[1];
}
