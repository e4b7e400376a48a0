// Works out which keys a cluster has after a run, from those that it has and from the stack file. It reads nothing but its arguments.
import type { Objection } from "../../../config/common/failure";
import type { KeyState } from "../../state/keyState";
import { lowered, type AskedKeys, type FormerKeys, type Outcome } from "./inputs";
import { withPhase } from "./phases";
import { withRenewals } from "./renewals";

/** What a run does to a cluster's keys. */
export interface KeyChange extends Pick<FormerKeys, "hasEnded"> {
  readonly former: KeyState;
  readonly next: KeyState;
  /** If there is any, the run must not begin. */
  readonly refusals: readonly Objection[];
}

/** Applies the stack file's `keys` and its secret `pki` to the keys that the cluster has. */
export function keyChangeOf(former: FormerKeys, asked: AskedKeys): KeyChange {
  const refusals: Objection[] = [];
  let next = former.state;
  for (const change of [withPhase, withRenewals, withCredentials]) {
    const outcome = change(next, former, asked);
    if (Array.isArray(outcome)) refusals.push(...outcome);
    else next = outcome;
    // What follows would only report the consequences of this mistake.
    if (refusals.length > 0) break;
  }
  return { former: former.state, next, hasEnded: former.hasEnded, refusals };
}

function withCredentials(state: KeyState, _: FormerKeys, { spec }: AskedKeys): Outcome {
  const credentials = spec.keys?.credentials ?? 1;
  if (credentials < state.credentials) return [lowered("credentials", state.credentials)];
  const hasNewCa = state.replacement?.next.ca !== undefined;
  const isReplaced = credentials > state.credentials || hasNewCa;
  return { ...state, credentials, sharesKubeconfig: state.sharesKubeconfig && !isReplaced };
}
