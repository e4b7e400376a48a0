import { z } from "zod";

import { fragment, localPath } from "./values";

/**
 * The schema of a Helm chart with its values, as an add-on or as the pod network. The chart comes either from a repository (`repository`,
 * `name` and `version`) or from a local archive (`file`). The `refine` at the end checks that.
 */
export const chart = z
  .strictObject({
    repository: z
      .string()
      .regex(
        /^(https?|oci):\/\/[A-Za-z0-9.-]+(:\d{1,5})?(\/[A-Za-z0-9._~/+-]*)?$/,
        "must be an https://, http:// or oci:// URL without user, query or fragment",
      )
      .optional()
      .describe(
        "URL of the chart's repository, or `oci://` with a registry and a path, without the chart's name. The CA and the login are those of that host's entry in `registries`.",
      )
      .meta({ examples: ["https://charts.jetstack.io"] }),
    name: z
      .string()
      .regex(/^[A-Za-z0-9][\w.-]{0,99}$/, "must be a chart's name, without its repository")
      .optional()
      .describe("The chart's name in `repository`.")
      .meta({ examples: ["cert-manager"] }),
    version: z
      .string("must be an exact version such as 1.2.3")
      .regex(/^v?\d+\.\d+\.\d+([-+][\w.+-]{1,80})?$/, "must be an exact version such as 1.2.3")
      .optional()
      .describe("The chart's exact version. With a `file` it is optional.")
      .meta({ examples: ["v1.19.1"] }),
    file: localPath
      .optional()
      .describe("The chart's archive, instead of `repository` and `name`.")
      .meta({ examples: ["charts/cert-manager-v1.19.1.tgz"] }),
    digest: z
      .string()
      .regex(/^sha256:[0-9a-f]{64}$/, "must be sha256: and 64 hexadecimal digits")
      .optional()
      .describe(
        "SHA-256 of the chart's archive. Any other archive is refused. Without this setting, `pulumi preview` stops and prints the value to set.",
      )
      .meta({ examples: [`sha256:${"0123456789abcdef".repeat(4)}`] }),
    release: z
      .string()
      .regex(
        /^[a-z0-9]([-a-z0-9]{0,51}[a-z0-9])?$/,
        "must be a release name: lowercase letters, digits and dashes, at most 53 characters, with a letter or digit at both ends",
      )
      .optional()
      .describe(
        "The release name, after which most charts name their objects. Default: the add-on's `name`, or `pod-network`.",
      )
      .meta({ examples: ["cert-manager"] }),
    values: fragment
      .optional()
      .describe(
        "The chart's values. In a text, `{{secret.NAME}}` stands for an entry of the secret `chartSecrets`.",
      )
      .meta({ examples: [{ replicaCount: 2 }] }),
    valuesFile: localPath
      .optional()
      .describe("File with values, in YAML. `values` win over it.")
      .meta({ examples: ["charts/cert-manager.yaml"] }),
    apiVersions: z
      .array(
        z
          .string()
          .regex(
            /^[a-z0-9][a-z0-9.-]*(\/[A-Za-z0-9]+){1,2}$/,
            "must be GROUP/VERSION or GROUP/VERSION/KIND, such as monitoring.coreos.com/v1",
          ),
      )
      .optional()
      .describe(
        "APIs that the chart finds in the cluster, beside those of Kubernetes and the CRDs of the pod network and of earlier add-ons.",
      )
      .meta({ examples: [["monitoring.coreos.com/v1"]] }),
    skipCrds: z
      .boolean()
      .optional()
      .describe(
        "Leave out the chart's directory `crds/`, for example because another add-on has these CRDs. Default: false.",
      )
      .meta({ examples: [true] }),
    uninstallHooks: z
      .boolean()
      .optional()
      .describe(
        "Run the chart's `pre-delete` and `post-delete` hooks when its add-on is removed. They can delete data. Set it in a run before the one that removes the add-on. Default: false.",
      )
      .meta({ examples: [true] }),
  })
  .refine(
    ({ repository, name, version, file }) =>
      file === undefined
        ? repository !== undefined && name !== undefined && version !== undefined
        : repository === undefined && name === undefined,
    "must have either a `repository`, a `name` and a `version`, or a `file`",
  );

/** A chart's settings. */
export type ChartSpec = z.output<typeof chart>;
