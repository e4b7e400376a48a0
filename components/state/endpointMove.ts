// What the state says of changes of the endpoint. The plan and the steps both read it here.
import { formerEndpointText } from "../../config/facts/formerLoadBalancer";
import { endpointText } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import type { StackState } from "./state";

/** The last move of a cluster to another endpoint, which this run may begin. */
export interface EndpointMove {
  /** Counts the moves. A stack file that is set back after a failure begins another one, so all steps run again. */
  readonly count: number;
  /** The endpoint before it, `host:port`; empty if there has been no move yet. */
  readonly from: string;
}

/** The endpoint with which the cluster last worked, or else the one with which it was created; `undefined` without a cluster. */
export function establishedEndpoint(state: StackState): string | undefined {
  return (state.applied("verify") ?? state.applied("init"))?.ENDPOINT;
}

/**
 * Finds out whether the stack has the steps of a move. It keeps them afterwards, for nodes that were in maintenance, and for snapshots
 * that have the former endpoint.
 *
 * @param isUnknown whether a text contains a value that a preview does not know.
 * @returns `undefined` for a cluster that has never moved.
 */
export function endpointMoveOf(
  state: StackState,
  spec: Spec,
  isUnknown: (text: string) => boolean,
): EndpointMove | undefined {
  // Nothing is moved before this step has succeeded on a control plane.
  const last = state.hosts
    .map(({ name }) => state.applied(`${name}-certify-endpoint`))
    .filter((parameters) => parameters !== undefined)
    .toSorted((a, b) => Number(a.MOVE) - Number(b.MOVE))
    .at(-1);
  const previous = last?.ENDPOINT ?? establishedEndpoint(state);
  const wanted = endpointText(spec);
  const count = Number(last?.MOVE ?? 0);
  if (previous !== undefined && previous !== wanted && !isUnknown(wanted))
    return { count: count + 1, from: previous };
  if (last === undefined && formerEndpointText(spec) === undefined) return undefined;
  return { count, from: last?.MOVED_FROM ?? "" };
}

/** The host and the port of `host:port`. */
export function partsOf(endpoint: string): readonly [host: string, port: string] {
  const [host = "", port = ""] = endpoint.split(":");
  return [host, port];
}

/**
 * A regular expression, for JavaScript and for jq, that finds the former endpoint in a text. Its host also counts without a port, unless
 * the present endpoint has the same one.
 *
 * @returns an empty text if both are the same.
 */
export function mentionPattern(former: string, present: string): string {
  if (former === present) return "";
  const [host, port] = partsOf(former);
  const withoutPort = host === partsOf(present)[0] ? "" : String.raw`|(?![\w:-]|\.\w)`;
  return String.raw`(?<![\w.-])${host.replaceAll(".", "\\.")}(:${port}(?!\d)${withoutPort})`;
}
