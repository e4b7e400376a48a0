// The schema of the stack file's sections `addons` and `addonsMayDelete`.
import { z } from "zod";

import { chart } from "./chart";
import { dnsLabel, localPath } from "./values";

const addon = z
  .strictObject({
    name: dnsLabel
      .describe(
        "Its name in the preview and in messages. You can change it at any time; with a chart, first set `chart.release` to the previous name.",
      )
      .meta({ examples: ["metallb"] }),
    namespace: dnsLabel
      .optional()
      .describe(
        "Namespace of its objects that name none, in place of `default`. It is created if it is missing.",
      )
      .meta({ examples: ["argocd"] }),
    file: localPath
      .optional()
      .describe("File with its objects, in YAML or JSON.")
      .meta({ examples: ["addons/metallb.yaml"] }),
    manifest: z
      .string()
      .regex(/\S/, "must be text in YAML or JSON")
      .optional()
      .describe(
        "Its objects as text, instead of `file`. Settings are plain text in Pulumi's state, so a Secret with data must be in a file.",
      )
      .meta({ examples: ["apiVersion: v1\nkind: Namespace\nmetadata: { name: shop }\n"] }),
    chart: chart
      .optional()
      .describe(
        "A Helm chart, instead of `file`: see kubeadm-ha/docs/configure/addons.md#helm-charts.",
      )
      .meta({
        examples: [
          { repository: "https://charts.jetstack.io", name: "cert-manager", version: "v1.19.1" },
        ],
      }),
    bootstrap: z
      .boolean()
      .optional()
      .describe(
        "Only install it if the cluster does not have it, and then leave it to a program such as Flux or Argo CD: no run changes or prunes its objects, and `kubeadm-ha drift` ignores them. Default: false.",
      )
      .meta({ examples: [true] }),
    wait: z
      .boolean()
      .optional()
      .describe(
        "Wait until its workloads are ready before the next add-on is applied, and fail the run if they do not get ready. Default: false.",
      )
      .meta({ examples: [true] }),
    timeoutSeconds: z
      .int()
      .min(1)
      .max(3000)
      .optional()
      .describe(
        "How long `wait` may take, and how long each hook of a chart may run. Default: 300.",
      )
      .meta({ examples: [900] }),
  })
  .refine(
    ({ file, manifest, chart }) =>
      [file, manifest, chart].filter((source) => source !== undefined).length === 1,
    "must have exactly one of `file`, `manifest` and `chart`",
  );

/** The user's add-ons: manifests and Helm charts. */
export const addons = z.array(addon).default([]);

/**
 * The objects with data that a run may delete. A run deletes ("prunes") the objects that have left an add-on. But an object that holds
 * data, such as a Namespace, is only deleted if this list names it.
 */
export const addonsMayDelete = z
  .array(
    z
      .string()
      // The error message below spells out this pattern. Examples: `Namespace/shop`, `Certificate.cert-manager.io/shop/web`.
      .regex(
        /^(Namespace|CustomResourceDefinition|PersistentVolume|PersistentVolumeClaim\/[a-z0-9-]+|[A-Za-z][A-Za-z0-9-]*(\.[a-z0-9-]+){2,}(\/[a-z0-9-]+)?)\/[a-z0-9.-]+$/,
        "must be Namespace/NAME, CustomResourceDefinition/NAME, PersistentVolume/NAME, PersistentVolumeClaim/NAMESPACE/NAME, or for a custom resource KIND.GROUP/NAMESPACE/NAME or KIND.GROUP/NAME",
      ),
  )
  .default([]);
