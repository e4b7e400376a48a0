// Reads from Pulumi's state whether a cluster moves, or has moved, to another endpoint. The plan and the resources both use it.
import { formerEndpointText } from "../../config/facts/formerLoadBalancer";
import { endpointText } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { Applied, StackState } from "./state";

/** The last move of a cluster to another endpoint, which this run may begin. */
export interface EndpointMove {
  /** The number of moves so far. Reverting the stack file after a failed move counts as another move. A new count makes the steps rerun. */
  readonly count: number;
  /** The endpoint before the move, `host:port`; empty if there has been no move yet. */
  readonly from: string;
}

/** Returns the endpoint of the last smoke test (`verify`), or else that of `kubeadm init`; `undefined` if there is no cluster yet. */
export function establishedEndpoint(state: StackState): string | undefined {
  return (state.applied("verify") ?? state.applied("init"))?.ENDPOINT;
}

/**
 * Returns the move that this run begins, or else the cluster's last move. A finished move is still returned, because the stack keeps its
 * steps: a node that was in maintenance, or a restored snapshot, may still have the previous endpoint.
 *
 * @param isUnknown tells whether a text contains a value that a preview does not know yet, such as the address of a machine to be created.
 * @returns `undefined` if the stack needs no steps for a move.
 */
export function endpointMoveOf(
  state: StackState,
  spec: Spec,
  isUnknown: (text: string) => boolean,
): EndpointMove | undefined {
  const lastMove = lastCertifiedMove(state);
  const count = Number(lastMove?.MOVE ?? 0);
  const current = lastMove?.ENDPOINT ?? establishedEndpoint(state);
  const wanted = endpointText(spec);
  // An endpoint that a preview does not know yet may turn out to be the current endpoint, so it begins no move.
  const beginsMove = current !== undefined && current !== wanted && !isUnknown(wanted);
  if (beginsMove) return { count: count + 1, from: current };
  // With `formerLoadBalancer`, the stack has the steps of a move even if the state shows no move.
  const hasMoveSteps = lastMove !== undefined || formerEndpointText(spec) !== undefined;
  return hasMoveSteps ? { count, from: lastMove?.MOVED_FROM ?? "" } : undefined;
}

/**
 * Returns the parameters of the newest move whose first step, `certify-endpoint`, has succeeded on any host: `MOVE` is the move's number,
 * `ENDPOINT` its target, and `MOVED_FROM` the endpoint before the move.
 */
function lastCertifiedMove(state: StackState): Applied<"certify-endpoint"> | undefined {
  return state.hosts
    .map(({ name }) => state.applied(`${name}-certify-endpoint`))
    .filter((parameters) => parameters !== undefined)
    .toSorted((a, b) => Number(a.MOVE) - Number(b.MOVE))
    .at(-1);
}

/** Splits `host:port`. */
export function splitEndpoint(endpoint: string): readonly [host: string, port: string] {
  const [host = "", port = ""] = endpoint.split(":");
  return [host, port];
}

/**
 * Builds a regular expression that finds mentions of the former endpoint in a text. JavaScript and jq can both use it.
 * The former host also matches without a port, unless the present endpoint has the same host. For example, the pattern for `10.0.0.1:6443`
 * also finds `10.0.0.1`, but not `10.0.0.12` or `10.0.0.1:80`.
 *
 * @returns an empty text if both endpoints are the same.
 */
export function mentionPattern(former: string, present: string): string {
  if (former === present) return "";
  const [host, port] = splitEndpoint(former);
  // These lookarounds keep the host from matching inside a longer name or address, and the port inside a longer number.
  const startOfHost = String.raw`(?<![\w.-])`;
  const exactPort = String.raw`:${port}(?!\d)`;
  const endOfHostWithoutPort = String.raw`(?![\w:-]|\.\w)`;
  const keepsHost = host === splitEndpoint(present)[0];
  const ending = keepsHost ? exactPort : `${exactPort}|${endOfHostWithoutPort}`;
  return `${startOfHost}${host.replaceAll(".", "\\.")}(${ending})`;
}
