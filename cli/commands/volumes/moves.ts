// The part of `kubeadm-ha volumes move` and `empty` that handles several moves of local volumes: it plans all of them, formats the plans,
// and carries them out one at a time. plan.ts and move.ts handle a single move.
import { setTimeout as sleep } from "node:timers/promises";

import { formatList } from "../../../components/plan/words";
import { printableLine } from "../../../components/text/printable";
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import { note, print } from "../../shared/terminal/print";
import { sizeText } from "../../shared/terminal/sizeText";
import {
  applicationLine,
  withMayInterrupt,
  type AffectedApplication,
} from "../../shared/turns/preview";
import { claimsOf, type Inventory } from "./claims";
import { recordedMoveOf } from "./group";
import { carryOutMove } from "./move";
import { planMove, type MovePlan, type MoveRequest } from "./plan";
import type { VolumeSite } from "./site";

/** A move in a dry run. `--json` prints these, so their fields must keep their meaning. */
export interface PlannedMove {
  /** The claims that move together, as `namespace/name`. */
  readonly claims: readonly string[];
  /** This field and the next four are missing if the move is refused before a target is found. */
  readonly from?: string;
  readonly to?: string;
  /** What is left to copy. Both are 0 if the target has the data already. */
  readonly bytes?: number;
  readonly files?: number;
  /** The applications whose pods the move stops. */
  readonly applications?: readonly AffectedApplication[];
  /** Only there if the move cannot begin. */
  readonly refusal?: { readonly problem: string; readonly fix: string | null };
}

/** Plans the move of each claim against the cluster as it is now. @param to the target. Default: the suitable node with the most room. */
export async function planMoves(
  site: VolumeSite,
  inventory: Inventory,
  claims: readonly string[],
  to: string | undefined,
): Promise<PlannedMove[]> {
  // By node: the bytes that the moves planned so far will take, so that later moves do not count on the same room.
  const reservedBytes = new Map<string, number>();
  const planned: PlannedMove[] = [];
  for (const claim of claims) {
    const plan = await planMove(site, inventory, { claim, to, promised: reservedBytes }).catch(
      asFailure,
    );
    const refusalOf = ({ problem, fix, host }: Failure): NonNullable<PlannedMove["refusal"]> => {
      const cancel = site.command("cancel", claim);
      const fixes = fix === undefined ? [] : [fix];
      const hasUnfinishedMove = recordedMoveOf(inventory, claim) !== undefined;
      if (hasUnfinishedMove && !fix?.includes(cancel))
        fixes.push(`its pods may be down until then, unless you call the move off with ${cancel}`);
      return { problem: failureText(problem, undefined, host), fix: fixes.join("; ") || null };
    };
    if (plan instanceof Failure) {
      planned.push({ claims: [claim], refusal: refusalOf(plan) });
      continue;
    }
    const { move, bytes, files, applications } = plan;
    // The effect "waits" is no refusal, because `planWhenPodsMayStop` waits for it.
    const blocked = blockingFailureOf(applications.filter(({ effect }) => effect === "blocks"));
    if (blocked === undefined)
      reservedBytes.set(move.to, (reservedBytes.get(move.to) ?? 0) + bytes);
    planned.push({
      claims: claimsOf(move.volumes),
      from: move.from,
      to: move.to,
      bytes,
      files,
      applications,
      ...(blocked && { refusal: refusalOf(blocked) }),
    });
  }
  return planned;
}

/** Builds one failure for all applications whose pods cannot be stopped. */
function blockingFailureOf(blocking: readonly AffectedApplication[]): Failure | undefined {
  if (blocking.length === 0) return undefined;
  const fixes = blocking.map(
    ({ fix, application }) =>
      fix ??
      `give ${application} a Ready pod without these volumes, or accept the interruption: ${withMayInterrupt([application])}`,
  );
  const reasons = blocking.map(
    ({ kind, application, why }) => `the ${kind} ${application}: ${why}`,
  );
  return new Failure(printableLine(reasons.join("; ")), [...new Set(fixes)].join("; "));
}

/** Formats a planned move as lines of text. */
export function plannedLines(planned: PlannedMove): string[] {
  const { claims, from, to, bytes = 0, files = 0, applications = [], refusal } = planned;
  const names = formatList(claims);
  if (refusal !== undefined)
    return [failureText(`${names} stays: ${refusal.problem}`, refusal.fix ?? undefined)];
  const isCopied = files === 0;
  if (isCopied)
    return [
      `${names}: ${to} has the data already, so the move from ${from} only has to be finished`,
    ];
  const lines = [`${names}: from ${from} to ${to}, ${sizeText(bytes)} in ${files} files`];
  if (applications.length === 0) return [...lines, "  no pod uses the data"];
  lines.push(...applications.map((application) => printableLine(applicationLine(application))));
  return [...lines, "  its pods are down for the whole copy, which goes through this machine"];
}

/** Carries out the moves that are not refused. Each is planned again just before it begins. @throws Failure at the first that fails. */
export async function carryOutAll(site: VolumeSite, moves: readonly PlannedMove[]): Promise<void> {
  for (const { claims, to } of moves.filter(({ refusal }) => refusal === undefined)) {
    print("");
    // One claim is enough, because `planMove` finds the claims that must move with it.
    await carryOutMove(site, await planWhenPodsMayStop(site, { claim: claims[0] ?? "", to }));
  }
}

/** Plans a move again. It waits while the only hindrance is a pod that is still starting, for example after the previous move. */
async function planWhenPodsMayStop(site: VolumeSite, request: MoveRequest): Promise<MovePlan> {
  // The setting `readySeconds` limits how long pods may take to get ready. Its default is 600.
  const deadline = Date.now() + (site.rules.readySeconds ?? 600) * 1000;
  let lastPrintedProblem = "";
  for (;;) {
    const plan = await planMove(site, await site.claims.list(), request);
    const blocking = plan.applications.filter(({ effect }) => ["blocks", "waits"].includes(effect));
    const blocked = blockingFailureOf(blocking);
    if (blocked === undefined) return plan;
    if (Date.now() > deadline || blocking.some(({ effect }) => effect === "blocks"))
      throw new Failure(`${request.claim} stays: ${blocked.problem}`, { fix: blocked.fix });
    if (blocked.problem !== lastPrintedProblem) note(`waiting for ${blocked.problem}`);
    lastPrintedProblem = blocked.problem;
    await sleep(3000);
  }
}
