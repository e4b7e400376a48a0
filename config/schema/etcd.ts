// The schema of the stack file's section `etcd`.
import { z } from "zod";

import { host } from "./hosts";
import { dnsName, exactVersion, httpsAddress, ipv4, localPath } from "./values";

/** The key `topology`, whose value selects one of the three forms of the section. */
function topology<T extends string>(name: T): z.ZodLiteral<T> {
  return z
    .literal(name)
    .describe(
      "`stacked`: one member on each control plane node. `external`: members on dedicated hosts. `existing`: an etcd that you run yourself. It cannot change in a running cluster.",
    );
}

const stackedEtcd = z.strictObject({ topology: topology("stacked") });

/** A number of hours, up to 100 years. */
const hours = z.int().min(1).max(876_000);

const wildcardName = z
  .string()
  .refine((text) => text.startsWith("*.") && dnsName.safeParse(text.slice(2)).success);

/** A name or an address in a server certificate. */
export const serverName = z.union(
  [ipv4, dnsName, wildcardName],
  "must be an IPv4 address, or a DNS name in lowercase",
);

/** etcd on dedicated hosts. */
export const externalEtcd = z.strictObject({
  topology: topology("external"),
  hosts: z
    .array(host)
    .min(1)
    .max(7)
    .describe("Dedicated etcd hosts: 3, 5 or 7.")
    .meta({ examples: [[{ name: "etcd1", address: "192.168.1.31" }]] }),
  allowSingle: z
    .boolean()
    .default(false)
    .describe(
      "Allow a single etcd host. If that host is lost, all data of the cluster is lost with it.",
    ),
  version: exactVersion({ major: 3, example: "3.6.16" })
    .optional()
    .describe(
      "The exact etcd version. Default: the newest one known to work with the Kubernetes version. kubeadm refuses versions that are too old: kubeadm 1.37 requires 3.5.24 or later.",
    )
    .meta({ examples: ["3.6.16"] }),
  // This key is in fact required. config/checks/localFileProblems.ts checks that, because its message can say how to download the file.
  checksumsFile: localPath
    .optional()
    .describe(
      "The file SHA256SUMS that etcd publishes with this version. Without this setting, `pulumi preview` prints the command that downloads it.",
    )
    .meta({ examples: ["etcd-SHA256SUMS"] }),
  quotaMib: z
    .int()
    .min(256)
    .max(65_536)
    .default(8192)
    .describe(
      "Database size in MiB at which etcd refuses writes (`quota-backend-bytes`). etcd recommends at most 8 GiB.",
    ),
  heartbeatIntervalMs: z
    .int()
    .min(10)
    .max(5_000)
    .default(100)
    .describe(
      "Time between the leader's heartbeats, in milliseconds: about the round-trip time between members.",
    ),
  electionTimeoutMs: z
    .int()
    .min(100)
    .max(50_000)
    .default(1000)
    .describe(
      "Time without a heartbeat after which the members elect a new leader, in milliseconds: at least five heartbeats.",
    ),
  service: z
    .record(
      z.string().regex(/^[A-Z][A-Za-z]{1,40}$/, "must be a systemd directive such as LimitNOFILE"),
      z
        .string()
        .max(500)
        // The value must have no control character. It must not end with a backslash, because systemd would then append the next line.
        .regex(
          /^([^\x00-\x1f\x7f]*[^\x00-\x1f\x7f\\])?$/,
          "must be one line, without a backslash at its end",
        ),
    )
    .default({})
    .describe("Directives merged over the section [Service] of etcd's systemd unit.")
    .meta({ examples: [{ LimitNOFILE: "65536", Nice: "-5" }] }),
  certificates: z
    .strictObject({
      validityHours: hours
        .optional()
        .describe(
          "How long etcd's certificates are valid, in hours. **Only `pulumi up` renews them.** Unset, they last as long as etcd's CA.",
        )
        .meta({ examples: [26280] }),
      earlyRenewalHours: hours
        .default(365 * 24)
        .describe(
          "With `validityHours`: how long before their expiry `pulumi up` renews the certificates, in hours.",
        ),
      serverNames: z
        .array(serverName)
        .default([])
        .describe(
          "Further names and addresses in every member's server certificate, for clients that do not use the members' addresses.",
        )
        .meta({ examples: [["etcd.example.com"]] }),
    })
    .prefault({})
    .describe(
      "Certificates of the members and of etcd's clients. A generated CA is valid for ten years.",
    ),
});

const existingEtcd = z.strictObject({
  topology: topology("existing"),
  endpoints: z
    .array(httpsAddress)
    .min(1)
    .max(20)
    .describe(
      "The client URLs of your etcd. The API servers log in with `etcd/ca.crt`, `apiserver-etcd-client.crt` and `apiserver-etcd-client.key` of the secret `pki`. After a change they restart in turn.",
    )
    .meta({ examples: [["https://etcd1.example.com:2379", "https://192.168.1.32:2379"]] }),
});

/** Where etcd runs, selected by `topology`. */
export const etcd = z
  .discriminatedUnion("topology", [stackedEtcd, externalEtcd, existingEtcd], {
    // zod reports an unknown `topology` as `invalid_union`. With `undefined`, any other error keeps its own message.
    error: ({ code }) =>
      code === "invalid_union" ? "must be stacked, external or existing" : undefined,
  })
  .default({ topology: "stacked" });
