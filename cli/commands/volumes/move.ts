// Moves local volumes to another node for `kubeadm-ha volumes`: stop the pods, copy and verify the data, bind the claims to the copy, start
// the pods, and only then delete the source. At each moment, pods can mount a volume on at most one node, and that node has the newest
// data (docs/develop/design.md#moving-a-volume).
import { formatList } from "../../../components/plan/words";
import { asFailure, Failure } from "../../../config/common/failure";
import { print } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { sizeText } from "../../shared/terminal/sizeText";
import { callOff, planCallOff } from "./callOff";
import { claimsOf, type Move } from "./claims";
import type { MovePlan } from "./plan";
import type { VolumeSite } from "./site";

/** The data travel as an archive. It adds at most this many bytes for each file, unless the file's name or attributes are very long. */
const headerBytes = 4096;

/**
 * Carries out a move, or the rest of an interrupted move. If the copy fails, the move is called off: the pods go back to the source.
 *
 * @throws Failure with the cause, and with how to go on.
 */
export async function carryOutMove(site: VolumeSite, plan: MovePlan): Promise<void> {
  const { claims, directories } = site;
  const { move } = plan;
  // The commands in messages name the move by its first claim.
  const [claim = ""] = claimsOf(move.volumes);
  const say = (text: string): void => print(`${formatList(claimsOf(move.volumes))}: ${text}`);
  const startTime = performance.now();
  // The cluster keeps a record of the move until it ends, so that the same command can continue it after an interruption.
  if (!plan.isRecorded) {
    // An earlier move may have left a verified copy on the target. Once this move is recorded, it would take that stale copy for its own.
    if (plan.toCopy.length > 0)
      await directories.change("drop-copy", { ...move, volumes: plan.toCopy });
    await claims.record(move);
  }
  if (plan.toCopy.length > 0) {
    await copyData(site, plan, say).catch((error: unknown) =>
      callOffAfter(site, move, asFailure(error)),
    );
  }
  // From here on, the target has a verified copy. A failure no longer calls the move off, but asks the user to finish it.
  const finishCommand = site.command("move", claim, "--to", move.to);
  try {
    say(`binding to ${move.to}`);
    await claims.bind(move, "to");
    await directories.change("activate", move);
    say(`starting the pods on ${move.to}`);
    await claims.restart(move, "to");
    await awaitPods(site, plan);
    const seconds = Math.round((performance.now() - startTime) / 1000);
    // The source may have left the stack file, and such a machine is never contacted.
    if (site.hasNode(move.from)) {
      say(`deleting the data on ${move.from}`);
      await directories.change("drop-source", move);
    }
    await claims.forget(move);
    // The downtime is only known if this very call has stopped running pods.
    const knowsDowntime = !plan.isRecorded && plan.toCopy.length > 0 && move.running > 0;
    say(`now on ${move.to}${knowsDowntime ? `; the pods were down for at most ${seconds} s` : ""}`);
  } catch (error) {
    const { problem, host, fix } = asFailure(error);
    const howToFinish = `no data are lost; ${finishCommand} finishes the move`;
    throw new Failure(problem, {
      host,
      fix: fix === undefined ? howToFinish : `${fix}; ${howToFinish}`,
    });
  }
}

/** Stops the pods, copies the data to the target, and compares both sides. */
async function copyData(
  { claims, directories }: VolumeSite,
  { move, toCopy, bytes, files, room }: MovePlan,
  say: (text: string) => void,
): Promise<void> {
  const copying = { ...move, volumes: toCopy };
  say(`stopping the pods on ${move.from}`);
  // The source's directory is renamed first, so that the successors of the evicted pods cannot mount it.
  await directories.change("put-aside", copying);
  await claims.stop(move);
  say(`copying ${sizeText(bytes)} to ${move.to}`);
  // The source may send more than the measured `bytes`, so the stream is limited to the target's free space (`room`) plus the archive's
  // headers. The 64 further headers are a margin.
  const maxArchiveBytes = room + (files + 64) * headerBytes;
  let sent = 0;
  const countBytes = (chunkBytes: number): void => {
    sent += chunkBytes;
    if (sent <= maxArchiveBytes) return;
    throw new Failure(
      `${move.from} sends more than the ${sizeText(room)} for which ${move.to} has room`,
      `make room on ${move.to}, or choose another node`,
    );
  };
  const progress = (): string => `copied ${sizeText(sent)} of about ${sizeText(bytes)}`;
  for (const volume of toCopy)
    await withProgress(progress, directories.copy(move, volume, countBytes));
  say(`flushing the copy to its disk, and comparing both sides`);
  for (const volume of toCopy) await withProgress("comparing", directories.verify(move, volume));
  await directories.change("approve", copying);
  await directories.change("hand-over", copying);
}

/**
 * Waits until as many pods run, and are Ready, as before the move. The user may have scaled down meanwhile, so both numbers are limited to
 * the pods that exist now. With `--emergency`, nothing is awaited.
 */
async function awaitPods(
  { claims, rules }: VolumeSite,
  { move, pods: podCount }: MovePlan,
): Promise<void> {
  if (rules.emergency) return;
  // The applications in the setting `mayInterrupt` need not become Ready again.
  const ready = move.ready.filter((application) => !rules.mayInterrupt?.includes(application));
  try {
    await claims.awaitPods(
      move,
      Math.min(move.running, podCount),
      Math.min(ready.length, podCount),
    );
  } catch (error) {
    const { problem, host, fix, code } = asFailure(error);
    // This code means that no control plane node answers. The pods are not at fault then, so the advice about --emergency is left out.
    if (code === "no-host-left") throw error;
    const emergencyAdvice = `with --emergency, the move deletes the data on ${move.from} without waiting for the pods, and you can move the data again`;
    throw new Failure(problem, { host, fix: [fix, emergencyAdvice].filter(Boolean).join("; ") });
  }
}

/** Calls a move off after its copy has failed. @throws Failure with that cause, and with whether the pods have their data back. */
async function callOffAfter(site: VolumeSite, move: Move, cause: Failure): Promise<never> {
  const [claim = ""] = claimsOf(move.volumes);
  let outcome: string;
  try {
    await callOff(site, await planCallOff(site, await site.claims.list(), move));
    outcome = `the move is called off, and the pods start again on ${move.from}`;
  } catch (error) {
    outcome = `no data are lost, but the pods are down until you repeat this command, or run ${site.command("cancel", claim)}, which has just failed: ${asFailure(error).problem}`;
  }
  throw new Failure(`${cause.problem}\n${outcome}`, { host: cause.host, fix: cause.fix });
}
