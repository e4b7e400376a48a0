import { z } from "zod";

import { replaceableKeys, replacementPhases } from "../constants/keys";

/** The stack file's section `keys`, which revokes credentials, extends the CAs and rotates keys in a running cluster. */
export const keys = z.strictObject({
  credentials: z
    .int()
    .min(1)
    .max(9999)
    .default(1)
    .describe(
      "The number of the stack's kubeconfig. Raise it to revoke that kubeconfig and get a new one. Nothing restarts. The number can never go down.",
    )
    .meta({ examples: [2] }),
  extensions: z
    .int()
    .min(0)
    .max(9999)
    .default(0)
    .describe(
      "Raise this number to make the generated CAs valid for ten years from now. They keep their keys, so all certificates stay valid. The number can never go down.",
    )
    .meta({ examples: [1] }),
  replace: z
    .strictObject({
      phase: z
        .enum(replacementPhases)
        .describe(
          "Run `pulumi up` with each phase in turn. `trust`: all hosts accept the new keys beside the old ones. `switch`: the cluster uses the new keys. `drop`: the old keys become invalid.",
        )
        .meta({ examples: ["trust"] }),
      only: z
        .array(z.enum(replaceableKeys))
        .min(1)
        .optional()
        .describe(
          "The keys to rotate: `ca`, `front-proxy-ca`, `etcd/ca`, `sa` for the tokens of service accounts, and `encryption` for Secrets. Default: all that the stack manages.",
        )
        .meta({ examples: [["sa"]] }),
    })
    .optional()
    .describe("Rotate keys in three runs. Remove this section when the phase `drop` has ended.")
    .meta({ examples: [{ phase: "trust" }] }),
});
