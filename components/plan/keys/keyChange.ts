// Works out which CAs and keys a cluster has after a run, from its present keys and the stack file. It reads nothing but its arguments.
import type { Objection } from "../../../config/common/failure";
import type { KeyState } from "../../state/keyState";
import { loweredCounterRefusal, type AskedKeys, type FormerKeys, type KeyOutcome } from "./inputs";
import { withPhase } from "./phases";
import { withRenewals } from "./renewals";

/** What a run does to a cluster's keys. `hasEnded` says whether an earlier run has brought all hosts to the keys in `former`. */
export interface KeyChange extends Pick<FormerKeys, "hasEnded"> {
  /** The keys before this run. */
  readonly former: KeyState;
  /** The keys after this run. */
  readonly next: KeyState;
  /** If there is any refusal, the run must not begin. */
  readonly refusals: readonly Objection[];
}

/** Applies the stack file's `keys` and its secret `pki` to the keys that the cluster has. */
export function keyChangeOf(former: FormerKeys, asked: AskedKeys): KeyChange {
  const refusals: Objection[] = [];
  let next = former.state;
  // Three functions apply the settings in order: the phase of a rotation (`keys.replace`), new certificates for CAs, and a revocation of
  // credentials. Each returns either the changed keys, or an array of refusals.
  for (const change of [withPhase, withRenewals, withCredentials]) {
    const outcome = change(next, former, asked);
    if (Array.isArray(outcome)) refusals.push(...outcome);
    else next = outcome;
    // The remaining functions would only report the consequences of this mistake.
    if (refusals.length > 0) break;
  }
  return { former: former.state, next, hasEnded: former.hasEnded, refusals };
}

/**
 * Applies `keys.credentials`, a counter that the user raises to revoke the stack's kubeconfig.
 *
 * In a cluster from before version 0.8.0, the stack's kubeconfig has the certificate that the hosts' steps use too (`sharesKubeconfig`),
 * so it cannot be revoked. A higher counter or a new CA ends that sharing.
 */
function withCredentials(state: KeyState, _: FormerKeys, { spec }: AskedKeys): KeyOutcome {
  const credentials = spec.keys?.credentials ?? 1;
  if (credentials < state.credentials)
    return [loweredCounterRefusal("credentials", state.credentials)];
  const hasNewCa = state.replacement?.next.ca !== undefined;
  const isReplaced = credentials > state.credentials || hasNewCa;
  return { ...state, credentials, sharesKubeconfig: state.sharesKubeconfig && !isReplaced };
}
