import { z } from "zod";

import { exactVersion } from "./values";

/** The confirmation of a rollback to the previous minor version. */
export const rollback = z
  .strictObject({
    from: exactVersion({ major: 1, example: "1.37.2" })
      .describe(
        "The version of the upgrade that is rolled back. etcd keeps the release that belongs to this version, unless you have set another one.",
      )
      .meta({ examples: ["1.38.0"] }),
    accept: z
      .array(
        z
          .string()
          .regex(
            /^[A-Z][A-Za-z0-9]*(\/[\w.:-]+){0,2}$/,
            "must be KIND, KIND/NAME or KIND/NAMESPACE/NAME, as `kubeadm-ha plan --live` prints it",
          ),
      )
      .default([])
      .describe(
        "What does not stop the rollback: objects that the previous version does not serve, and Nodes that keep a newer kubelet. A kind alone stands for all its objects.",
      )
      .meta({ examples: [["DeviceClass/gpu", "ResourceSlice"]] }),
  })
  .optional()
  .describe(
    "Confirms that `version` goes back by one minor version: see kubeadm-ha/docs/operate/rollback.md. Keep this section until you upgrade again.",
  )
  .meta({ examples: [{ from: "1.38.0" }] });
