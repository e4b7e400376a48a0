// The schema of the stack file's section `staticPods`: the user's own static pods on the control plane nodes, such as kube-vip.
import { z } from "zod";

import { machineAddress } from "./values";

/** The values of the placeholders `{{values.NAME}}`, by name. A pod has them as `values`, and a node's entry as `staticPodValues`. */
export const staticPodValues = z.record(
  z.string().regex(/^[A-Za-z][\w-]{0,62}$/, "must be a name of letters, digits, _ and -"),
  z
    .union(
      [z.string().max(65_536), z.number(), z.boolean()],
      "must be a text, a number, true or false",
    )
    .transform(String),
);

const file = z.strictObject({
  path: z
    .string()
    .max(255)
    // The lookahead refuses `.` and `..` as parts of the path.
    .regex(
      /^(\/(?!\.\.?(\/|$))[\w.@+-]+)+$/,
      "must be an absolute path of letters, digits and _.@+-, such as /etc/keepalived/keepalived.conf",
    )
    .describe("Where the file is on the control plane nodes.")
    .meta({ examples: ["/etc/keepalived/keepalived.conf"] }),
  text: z
    .string()
    .regex(/^[^\x00]*$/, "must be text without a NUL character")
    .describe("The file's text, which may have placeholders.")
    .meta({ examples: ["priority {{values.priority}}\n"] }),
  mode: z
    .string('must be in quotes, such as "0755"')
    // The owner's digit begins at 4, so that the owner can read the file.
    .regex(/^0[4-7][0-7]{2}$/, 'must be a mode such as "0755"')
    .optional()
    .describe(
      'The mode of the file, which belongs to root. Default: `"0644"`, or `"0600"` if the text has a secret.',
    )
    .meta({ examples: ["0755"] }),
});

const staticPod = z.strictObject({
  name: z
    .string()
    .regex(/^[A-Za-z0-9][\w.-]{0,99}$/, "must be a file name such as kube-vip")
    .describe(
      "The name of the manifest in `/etc/kubernetes/manifests/`. It gets the ending `.yaml` unless it ends with `.yaml`, `.yml` or `.json`.",
    )
    .meta({ examples: ["kube-vip"] }),
  manifest: z
    .string()
    .regex(/\S/, "must be a Pod in YAML or JSON")
    .describe("The Pod as text, which may have placeholders.")
    .meta({
      examples: [
        "apiVersion: v1\nkind: Pod\nmetadata: { name: agent, namespace: kube-system }\nspec: { containers: [{ name: agent, image: example.com/agent:1 }] }\n",
      ],
    }),
  files: z
    .array(file)
    .default([])
    .describe("The files that the pod mounts from its host.")
    .meta({ examples: [[{ path: "/etc/agent/agent.conf", text: "node {{host.name}}\n" }]] }),
  values: staticPodValues
    .optional()
    .describe(
      "What `{{values.NAME}}` stands for on control plane nodes whose `staticPodValues` lack that name.",
    )
    .meta({ examples: [{ priority: 100 }] }),
  virtualIp: machineAddress
    .optional()
    .describe(
      "The address that this pod moves between the control plane nodes. A control plane node gives it up before it is removed, reset or rebooted.",
    )
    .meta({ examples: ["192.168.1.9"] }),
});

/** The user's static pods on the control plane nodes. */
export const staticPods = z.array(staticPod).optional();

/** An entry of {@link staticPods}. */
export type StaticPodSpec = z.output<typeof staticPod>;
