// The endpoint is the `host:port` at which the Kubernetes API is reached. This file reads from Pulumi's state whether a cluster moves, or
// has moved, to another endpoint. The plan and the resources both use it.
import { formerEndpointText } from "../../config/facts/formerLoadBalancer";
import { endpointText } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { Applied, StackState } from "./state";

/** The last move of a cluster to another endpoint, which this run may begin. */
export interface EndpointMove {
  /** The number of moves so far. Reverting the stack file after a failed move counts as another move, so the move's steps run again. */
  readonly count: number;
  /** The endpoint before the move, `host:port`; empty if there has been no move yet. */
  readonly from: string;
}

/** Returns the endpoint with which the cluster was last verified, or else created; `undefined` without a cluster. */
export function establishedEndpoint(state: StackState): string | undefined {
  return (state.applied("verify") ?? state.applied("init"))?.ENDPOINT;
}

/**
 * Returns the cluster's last move. The stack keeps the steps of a move afterwards, for nodes that were in maintenance, and for snapshots
 * that have the previous endpoint.
 *
 * @param isUnknown whether a text contains a value that a preview does not know.
 * @returns `undefined` for a cluster that has never moved.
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
  // With `formerLoadBalancer` in the stack file, a cluster gets the steps of a move even if it has never moved.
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
 * Builds a regular expression, for JavaScript and for jq, that finds the former endpoint in a text. The former host also matches without a
 * port, unless the present endpoint has the same host. For example, `10.0.0.1:6443` finds `10.0.0.1`, but not `10.0.0.12` or `10.0.0.1:80`.
 *
 * @returns an empty text if both endpoints are the same.
 */
export function mentionPattern(former: string, present: string): string {
  if (former === present) return "";
  const [host, port] = splitEndpoint(former);
  const startOfHost = String.raw`(?<![\w.-])`;
  const exactPort = String.raw`:${port}(?!\d)`;
  const endOfHostWithoutPort = String.raw`(?![\w:-]|\.\w)`;
  const keepsHost = host === splitEndpoint(present)[0];
  const ending = keepsHost ? exactPort : `${exactPort}|${endOfHostWithoutPort}`;
  return `${startOfHost}${host.replaceAll(".", "\\.")}(${ending})`;
}
