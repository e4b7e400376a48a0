// The schema of the stack file's section `registries`.
import { z } from "zod";

import { httpUrl, localPath } from "./values";

const registry = z.strictObject({
  host: z
    .string()
    .max(253)
    .regex(
      /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(:[1-9]\d{0,4})?$/,
      "must be a registry as it is in the names of images, such as docker.io or harbor.example.com:8443: in lowercase, without https:// and without a path",
    )
    .describe("The registry as it is in the names of images, with its port if they have one.")
    .meta({ examples: ["harbor.example.com"] }),
  mirrors: z
    .array(httpUrl)
    .optional()
    .describe(
      "Where nodes look for this registry's images first, in this order. A path comes before each image's own, as a project of Harbor does. A mirror gets its CA and its login from the entry of its own host. Default: `mirror.images`.",
    )
    .meta({ examples: [["https://harbor.example.com/dockerhub"]] }),
  caFile: localPath
    .optional()
    .describe("File with the certificate of this host's CA, in PEM, if the nodes do not trust it.")
    .meta({ examples: ["harbor-ca.crt"] }),
  username: z
    .string()
    .regex(/^[!-9;-~]{1,255}$/, "must be a user name without spaces and colons")
    .optional()
    .describe(
      "Who logs in to this host, for all pods. The password is in the secret `registryPasswords`.",
    )
    .meta({ examples: ["robot$cluster"] }),
});

/** The mirrors, CAs and logins of image registries. */
export const registries = z.array(registry).default([]);

/** An entry of `registries`. */
export type RegistrySpec = z.output<typeof registry>;
