// Runs the steps that create and list backups, for `kubeadm-ha backup`, `replace` and `restore`.
import { warningsIn, withoutWarnings } from "../../../components/programs/warnings";
import type { Step, Values } from "../../../components/steps/steps";
import { asFailure, type Failure } from "../../../config/common/failure";
import type { HostSpec } from "../../../config/schema/spec";
import { onFirstWorkingHost } from "../hosts/firstHost";
import { inPool } from "../hosts/pool";
import type { StackHosts } from "../hosts/stackHosts";
import { warn } from "../terminal/print";
import { withProgress } from "../terminal/progress";

/** Runs a step on a host, and shows the warnings that its script has printed. @returns the rest of the script's output. */
export async function runStep<S extends Step>(
  hosts: StackHosts,
  host: string,
  step: S,
  parameters: Values<S>,
): Promise<string> {
  const printed = await hosts.run(host, step, parameters);
  warningsIn(printed).forEach(warn);
  return withoutWarnings(printed);
}

/** Creates a snapshot on the first member where that succeeds. @returns that member, and a line for the user. */
export async function createSnapshot(
  hosts: StackHosts,
  members: readonly HostSpec[],
): Promise<{ readonly host: HostSpec; readonly report: string }> {
  const { host, printed } = await onFirstWorkingHost(members, ({ name, address }) =>
    withProgress(
      `${name}: creating a snapshot`,
      runStep(hosts, name, "backup", { ADDRESS: address }),
    ),
  );
  return { host, report: `created the snapshot ${printed.trim()} on ${host.name}` };
}

/** Returns each member's lines of the step `list-backups`. A member that fails is reported, and does not stop the others. */
export function listBackups(
  hosts: StackHosts,
  members: readonly HostSpec[],
  report: (failure: Failure, host: string) => void,
): Promise<string[]> {
  return inPool(members, ({ name }) =>
    runStep(hosts, name, "list-backups", {}).catch((error: unknown) => {
      const failure = asFailure(error);
      report(failure, name);
      // If only the repository has failed, the output up to the failure lists the host's own snapshots.
      return withoutWarnings(failure.printed);
    }),
  );
}
