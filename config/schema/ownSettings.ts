// The schema of a node's own settings.
import { kubeletArguments } from "./kubernetes";
import { staticPodValues } from "./staticPods";
import { fragment } from "./values";

/** The overrides that every node's entry can have. */
export const nodeSettings = {
  kubelet: fragment
    .optional()
    .describe("Merged over `kubernetes.kubelet` on this node.")
    .meta({ examples: [{ maxPods: 50 }] }),
  kubeletArguments: kubeletArguments
    .optional()
    .describe("Merged over `kubernetes.kubeletArguments` on this node.")
    .meta({ examples: [{ v: 4 }] }),
  containerdSettings: fragment
    .optional()
    .describe("Merged over `containerd.settings` on this node.")
    .meta({ examples: [{ enable_cdi: true }] }),
};

/** The overrides that only a control plane node's entry can have. */
export const controlPlaneSettings = {
  cluster: fragment
    .optional()
    .describe(
      "Only for control plane nodes: merged over `kubernetes.cluster` on this one. It takes `extraArgs`, `extraVolumes` and `extraEnvs` of `apiServer`, `controllerManager`, `scheduler` and `etcd.local`, and merges each by name.",
    )
    .meta({ examples: [{ apiServer: { extraArgs: { "max-requests-inflight": 800 } } }] }),
  patches: fragment
    .optional()
    .describe(
      "Only for control plane nodes: like `kubernetes.patches`, and applied after them on this one.",
    )
    .meta({ examples: [{ etcd: { metadata: { labels: { disk: "ssd" } } } }] }),
  staticPodValues: staticPodValues
    .optional()
    .describe(
      "Only for control plane nodes: what `{{values.NAME}}` in `staticPods` stands for on this one.",
    )
    .meta({ examples: [{ priority: 101 }] }),
};
