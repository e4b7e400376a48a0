// Reads from Pulumi's history whether the last `pulumi up` or `pulumi destroy` has failed, which `kubeadm-ha status` reports.
import { Failure } from "../../../config/common/failure";
import type { Stack } from "../project/stack";

/** The last run of Pulumi that was meant to change the cluster. */
export interface LastRun {
  readonly command: "up" | "destroy";
  readonly failed: boolean;
  readonly ended: Date;
  /** What was given to Pulumi with `--message`. */
  readonly message?: string | undefined;
}

/** An entry of `pulumi stack history --json`. A run that is under way has no `endTime`. */
interface HistoryEntry {
  readonly kind: string;
  readonly result?: string;
  readonly endTime?: string;
  readonly message?: string;
}

/** Returns the last run that has ended; `undefined` if there is none, and `unknown` if Pulumi cannot read its history. */
export async function lastRunOf(
  stack: Pick<Stack, "history">,
): Promise<LastRun | "unknown" | undefined> {
  let entries: readonly HistoryEntry[];
  try {
    entries = JSON.parse(await stack.history()) as readonly HistoryEntry[];
  } catch (error) {
    if (error instanceof Failure || error instanceof SyntaxError) return "unknown";
    throw error;
  }
  // Pulumi lists the newest entry first. A refresh or an import does not count, as it neither breaks nor repairs anything on the hosts.
  const last = entries.find(
    ({ kind, result = "" }) =>
      ["update", "destroy"].includes(kind) && ["succeeded", "failed"].includes(result),
  );
  if (last?.endTime === undefined) return undefined;
  const command = last.kind === "update" ? "up" : "destroy";
  return {
    command,
    failed: last.result === "failed",
    ended: new Date(last.endTime),
    message: last.message,
  };
}
