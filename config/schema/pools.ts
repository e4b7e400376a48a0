// The schema of a pool of workers in the stack file.
import { z } from "zod";

import { kubeletSkew } from "../constants/versions";
import { node } from "./hosts";
import { nodeNeeds } from "./nodeNeeds";
import { dnsLabel, exactVersion } from "./values";

// A pool reuses the schemas of a node's entry (`node`) and of the section `nodes` (`nodeNeeds`), and gives them its own descriptions.
const { labels, taints, kubelet, kubeletArguments, containerdSettings } = node.shape;
const { packages, kernelModules, sysctls } = nodeNeeds.shape;

/** An entry of the stack file's section `pools`: settings that several workers share. */
export const pool = z.strictObject({
  name: dnsLabel
    .describe("The pool's name, which the entries of its workers have as `pool`.")
    .meta({ examples: ["database"] }),
  labels: labels
    .describe("Labels of the pool's Nodes. A worker's own label with the same key wins.")
    .meta({ examples: [{ "example.com/disk": "ssd" }] }),
  taints: taints
    .describe("Taints of the pool's Nodes. A worker's own taint with the same key and effect wins.")
    .meta({ examples: [[{ key: "dedicated", value: "database", effect: "NoSchedule" }]] }),
  kubeletVersion: exactVersion({ major: 1, example: "1.36.7" })
    .optional()
    .describe(
      `Holds the pool's kubelets at this exact version while \`kubernetes.version\` goes on, by at most ${kubeletSkew} minor versions. A higher value upgrades them. Default: \`kubernetes.version\`.`,
    )
    .meta({ examples: ["1.36.7"] }),
  kubelet: kubelet
    .describe("Merged over `kubernetes.kubelet` on the pool's workers.")
    .meta({ examples: [{ maxPods: 50 }] }),
  kubeletArguments: kubeletArguments
    .describe("Merged over `kubernetes.kubeletArguments` on the pool's workers.")
    .meta({ examples: [{ v: 4 }] }),
  containerdSettings: containerdSettings
    .describe("Merged over `containerd.settings` on the pool's workers.")
    .meta({ examples: [{ enable_cdi: true }] }),
  packages: packages
    .describe("Added to `nodes.packages` on the pool's workers.")
    .meta({ examples: [["open-iscsi"]] }),
  kernelModules: kernelModules
    .describe("Added to `nodes.kernelModules` on the pool's workers.")
    .meta({ examples: [["iscsi_tcp"]] }),
  sysctls: sysctls
    .describe("Merged over `nodes.sysctls` on the pool's workers.")
    .meta({ examples: [{ "fs.aio-max-nr": 1048576 }] }),
  workersAtOnce: z
    .int()
    .min(1)
    .max(100)
    .optional()
    .describe(
      "At most this many of the pool's workers are updated, drained or removed at the same time. `kubernetes.rollout.workersAtOnce` still limits all workers together, so only a lower number has an effect. Default: only that limit applies.",
    )
    .meta({ examples: [1] }),
});
