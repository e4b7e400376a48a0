// The common end of `kubeadm-ha replace` and `kubeadm-ha restore`: show what the edited stack file would do, ask, edit it, and run Pulumi.
import { Failure } from "../../../config/common/failure";
import type { HostSpec } from "../../../config/schema/spec";
import { createSnapshot } from "../../shared/backup/backupSteps";
import { changeLines } from "../../shared/project/editableStack";
import type { Change } from "../../shared/project/editedText";
import { pulumiUp } from "../../shared/project/pulumiUp";
import { readStack } from "../../shared/project/stack";
import { preflight } from "../../shared/setup/preflight";
import { confirm } from "../../shared/terminal/confirm";
import { say } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { isStopped, plansText, shownPlans } from "../plan/command";
import type { Site } from "./site";
import { wayToNewMachines } from "./successor";

/** A recovery that is ready to be shown. */
export interface Recovery {
  /** The name under which the cluster's lock is held, such as `kubeadm-ha replace`. */
  readonly command: string;
  /** The entry in Pulumi's history, such as `kubeadm-ha replace cp2`, by which a repeated command finds that it has ended. */
  readonly message: string;
  readonly changes: readonly Change[];
  /** The hosts that get new machines. */
  readonly newHosts: readonly string[];
  readonly question: string;
  /** One of these members takes a snapshot before anything is changed. */
  readonly snapshotOn?: readonly HostSpec[];
  /** The changes of a second run, which follows when the first has succeeded. */
  readonly afterwards?: readonly Change[] | undefined;
}

/** @returns whether it was carried out, and not only shown. @throws Failure if it is refused, or a run fails. */
export async function editAndRun(site: Site, recovery: Recovery): Promise<boolean> {
  const { file, options, hosts } = site;
  const { message, changes, question, afterwards, snapshotOn = [] } = recovery;
  if (file === undefined) {
    say(
      changes.length === 0
        ? "Your program's arguments need no change. Run `pulumi up`."
        : `Your program passes the cluster's settings as arguments, which this command cannot change. Set these, and run \`pulumi up\`:\n${changeLines(changes, JSON.stringify)}`,
      ...(afterwards ? ["When that run has succeeded:", changeLines(afterwards)] : []),
    );
    return false;
  }
  if (changes.length > 0) say(`This changes in ${file.file}:`, changeLines(changes));
  await file.withDraft(changes, (draft) => checkDraft(site, draft, recovery.newHosts));
  if (options.dryRun) return false;
  await confirm({ cluster: site.stack.settings.spec, question, yes: options.yes });

  const lock = await hosts.lock(recovery.command);
  if (snapshotOn.length > 0) say((await createSnapshot(hosts, snapshotOn)).report);
  const flags = ["--config-file", file.file, "--message", message];
  const stackFlags = options.stack === undefined ? [] : ["--stack", options.stack];
  for (const edit of afterwards ? [changes, afterwards] : [changes]) {
    file.apply(edit);
    if (await pulumiUp(stackFlags, lock.holder, flags)) continue;
    throw new Failure(
      "the run has not finished",
      "correct what Pulumi has reported above, if anything, and run this command again; it continues with that run",
    );
  }
  return true;
}

/** Checks the new machines as `init` does, and prints the plan with what the cluster says about it. */
async function checkDraft(
  site: Site,
  configFile: string,
  newHosts: readonly string[],
): Promise<void> {
  const draft = { ...site.options, configFile };
  if (newHosts.length > 0) {
    const { settings } = await readStack(draft);
    const checking = preflight(settings, ...wayToNewMachines(site), newHosts);
    const { problems, warnings } = await withProgress("checking the requirements", checking);
    if (warnings.length > 0) say(...warnings.map((text) => `warning: ${text}`));
    if (problems.length > 0)
      throw new Failure(
        `the requirements are not met; nothing was changed\n${problems.join("\n")}`,
      );
  }
  const plans = await shownPlans({ ...draft, live: true });
  say(plansText(plans));
  if (plans.some(isStopped))
    throw new Failure("the run would stop; nothing was changed", "correct what is listed above");
}
