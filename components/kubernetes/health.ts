import { z } from "zod";

const healthSchema = z.strictObject({
  nodes: z.int(),
  controlPlanes: z.int(),
  etcdMembers: z.int(),
  podNetwork: z.boolean(),
  /** By the clock of the host that verified: it runs only when something has changed. */
  verifiedAt: z.iso.datetime(),
  /** Hosts of nodes and of etcd's members that were down or in maintenance, and so were not verified. */
  unavailable: z.array(z.string()),
});

/** What the last verification found. */
export type Health = z.output<typeof healthSchema>;

/**
 * Reads what the step `verify` has printed: a line of JSON, and then warnings.
 *
 * @throws Error where it is anything else: it becomes a public output.
 */
export function parseHealth(printed: string): Health {
  const parsed = healthSchema.safeParse(JSON.parse(/^\{.*/.exec(printed)?.[0] ?? "null"));
  if (!parsed.success) throw new Error("the verify step printed something else than its summary");
  return parsed.data;
}
