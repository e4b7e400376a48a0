// The schema of the stack file's section `kubernetes.rollout`.
import { z } from "zod";

import { dnsLabel } from "./values";

/** An object of a namespace, as `namespace/name`. */
export const namespacedName = z
  .string()
  .regex(
    /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\/[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/,
    "must be a namespace and a name, such as default/shop",
  );

/** A time limit. A step on a host is stopped after an hour, so the maximum is 50 minutes. */
const seconds = z.int().min(30).max(3000);

/** The user's commands that run before or after each node's turn: the value of `beforeNode` and of `afterNode`. */
const nodeCommands = z
  .array(
    z.strictObject({
      name: dnsLabel.describe("What messages call the command.").meta({ examples: ["postgres"] }),
      run: z
        .string()
        .regex(/\S/, "must be a shell command")
        .max(20_000)
        .refine((text) => !text.includes("\0"), "must not contain a NUL character")
        .describe(
          "A script for `bash -e -o pipefail`, which runs as root on a control plane node. It has `kubectl` with an administrator's rights, and `jq`. `$NODE` is the node's name, and `$DISTURBANCE` is `restart`, `drain`, `remove` or `pods`. A script that bash cannot parse is refused. The script is not secret, and its last lines of output appear in messages.",
        )
        .meta({
          examples: ["kubectl wait --for=condition=Ready cluster.postgresql.cnpg.io -A --all"],
        }),
      timeoutSeconds: z
        .int()
        .min(1)
        .max(3000)
        .default(300)
        .describe("For how long the script is repeated before the run stops, in seconds."),
    }),
  )
  .max(20)
  .optional();

/** How changes are applied to nodes that run pods. */
export const rollout = z
  .strictObject({
    workersAtOnce: z
      .int()
      .min(1)
      .max(100)
      .default(1)
      .describe(
        "How many workers are updated or removed at the same time. For a new minor version of Kubernetes, and before its removal, each of them is drained. A pool can have a lower limit for its own workers.",
      ),
    drainSeconds: seconds
      .default(300)
      .describe(
        "How long draining a node may take, in seconds. It must be longer than the `terminationGracePeriodSeconds` of your pods.",
      ),
    readySeconds: seconds
      .optional()
      .describe(
        "How long the next node waits until the applications of a node are as Ready as before, in seconds. Default: 600.",
      )
      .meta({ examples: [1200] }),
    beforeNode: nodeCommands
      .describe(
        "Commands that must pass before a node's kubelet restarts, and before a node is drained. Editing them restarts nothing.",
      )
      .meta({
        examples: [
          [
            {
              name: "no-backup",
              run: 'job=$(kubectl -n shop get job/backup --ignore-not-found -o name); test -z "$job"',
            },
          ],
        ],
      }),
    afterNode: nodeCommands
      .describe(
        "Commands that must pass after a node's applications are Ready again, before the next node's turn. Editing them restarts nothing.",
      )
      .meta({ examples: [[{ name: "shop", run: "kubectl -n shop rollout status deploy/shop" }]] }),
    mayInterrupt: z
      .array(namespacedName)
      .optional()
      .describe(
        "Applications that may lose their last Ready pod. The run does not wait for them either. Each is the namespace and the name of a Deployment, a StatefulSet or another owner of pods. Their PodDisruptionBudgets still hold.",
      )
      .meta({ examples: [["default/shop"]] }),
    mayLoseVolumes: z
      .array(namespacedName)
      .optional()
      .describe(
        "PersistentVolumeClaims whose data you give up, so that the only node with their volume can be removed. Each is a namespace and a name.",
      )
      .meta({ examples: [["default/data-ledger-0"]] }),
    emergency: z
      .boolean()
      .optional()
      .describe(
        "Lets a run go on whatever becomes of the applications, for example to rotate keys that have leaked. Nothing is awaited, `beforeNode` and `afterNode` do not run, and a drain that does not end in time only warns. Volumes stay protected. Default: false.",
      )
      .meta({ examples: [true] }),
  })
  .prefault({})
  .describe("How changes are applied to nodes that run pods.");
