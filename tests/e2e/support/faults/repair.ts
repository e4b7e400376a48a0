import type { RepairReport } from "../../../../cli/commands/repair/report";
import type { Cause } from "../../../../cli/shared/health/causes";
import type { Status } from "../../../../cli/shared/health/status";
import { attempt, type RunOptions } from "../../../../lab/process";
import { clusterStatus, productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** How a `kubeadm-ha repair` has ended. */
export interface Repaired extends RepairReport {
  readonly code: number;
  /** What it has printed for people. */
  readonly output: string;
  readonly seconds: number;
}

/** Runs `kubeadm-ha repair --json`, and accepts any exit status. */
export async function repair(
  { lab }: Suite,
  args: readonly string[],
  more: RunOptions = {},
): Promise<Repaired> {
  const command = await productCommand(lab, "repair", [...args, "--json"]);
  const begin = performance.now();
  const options = { ...command.options, timeout: 900, ...more };
  const { code, stdout, stderr } = await attempt(command.program, command.args, options);
  if (stdout === "") throw new Error(`kubeadm-ha repair ended with ${code}: ${stderr}`);
  const seconds = (performance.now() - begin) / 1000;
  return { ...(JSON.parse(stdout) as RepairReport), code, output: stderr, seconds };
}

/** What `kubeadm-ha status --json` prints. */
export async function statusOf({ lab }: Suite, ...args: readonly string[]): Promise<Status> {
  const { code, stdout, stderr } = await clusterStatus(lab, ["--json", ...args]);
  if (code > 2) throw new Error(`kubeadm-ha status has failed: ${stderr}`);
  return JSON.parse(stdout) as Status;
}

/** Waits until `status` names this cause on a host: a part needs some seconds to fail, and Kubernetes to notice that. */
export function causeOn(suite: Suite, host: string, wanted: Partial<Cause>): Promise<Cause> {
  return eventually(120, async () => {
    const { causes = [], problems } = await statusOf(suite);
    const cause = causes.find((found) => found.host === host);
    expect({ cause, problems }).toMatchObject({ cause: wanted });
    return cause as Cause;
  });
}

/** The host that a command of `status` repairs. */
export function hostIn(command: string | null): string {
  const host = /^kubeadm-ha repair (\S+) --stack /.exec(command ?? "")?.[1];
  if (host === undefined) throw new Error(`this is no repair: ${command}`);
  return host;
}
