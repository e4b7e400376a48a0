// The endpoint is the `host:port` at which the Kubernetes API is reached. This file reads from Pulumi's state whether a cluster moves, or
// has moved, to another endpoint. The plan and the resources both use it.
import { formerEndpointText } from "../../config/facts/formerLoadBalancer";
import { endpointText } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { StackState } from "./state";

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
  // A move counts once its first step, `certify-endpoint`, has succeeded on a control plane node. `applied` gives the parameters of that
  // success: `MOVE` is the move's number, `ENDPOINT` its target, and `MOVED_FROM` the endpoint before it.
  const last = state.hosts
    .map(({ name }) => state.applied(`${name}-certify-endpoint`))
    .filter((parameters) => parameters !== undefined)
    .toSorted((a, b) => Number(a.MOVE) - Number(b.MOVE))
    .at(-1);
  const previous = last?.ENDPOINT ?? establishedEndpoint(state);
  const wanted = endpointText(spec);
  const count = Number(last?.MOVE ?? 0);
  // This run begins a new move. A preview cannot tell that from an endpoint that it does not know yet.
  if (previous !== undefined && previous !== wanted && !isUnknown(wanted))
    return { count: count + 1, from: previous };
  // The endpoint stays. With `formerLoadBalancer` in the stack file, the cluster gets the steps of a move even if it has had none.
  if (last === undefined && formerEndpointText(spec) === undefined) return undefined;
  return { count, from: last?.MOVED_FROM ?? "" };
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
  // The lookahead here and the lookbehind below keep the host from matching inside a longer name or address, or before another port.
  const withoutPort = host === splitEndpoint(present)[0] ? "" : String.raw`|(?![\w:-]|\.\w)`;
  return String.raw`(?<![\w.-])${host.replaceAll(".", "\\.")}(:${port}(?!\d)${withoutPort})`;
}
