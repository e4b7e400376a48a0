// Decides whether a run moves Traefik to other nodes (docs/develop/design.md#forwarded-ports), and refuses a move that needs a choice.
import type { Objection } from "../../config/common/failure";
import { ingressAddon } from "../../config/constants/builtInAddons";
import { ingressNodesOf } from "../../config/facts/forwardedPorts";
import { appliedAddons, summariesOf, type AddonSummary } from "../state/addonSummaries";
import type { StackState } from "../state/state";
import { addonsPart } from "../steps/repeats";
import { namesOf } from "./members";
import type { Situation } from "./situation";
import type { Unfinished } from "./unfinished";
import { formatList } from "./words";

/** A move of Traefik, for which the step `extend-ingress` runs before the load balancers are configured. */
export interface IngressMove {
  /** The nodes that get the connections before and after the run. */
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** A control plane node that has joined, and can run the step. */
  readonly host: string;
}

/** A port that a load balancer forwards now. */
export interface AppliedPort {
  readonly name: string;
  readonly nodes: readonly string[];
}

/** Returns the ports that these hosts forward now, by number. The last host counts, because a run configures it last. */
export function appliedPorts(
  state: StackState,
  hosts: readonly { readonly name: string }[],
): Map<number, AppliedPort> {
  const ports = new Map<number, AppliedPort>();
  for (const host of hosts) {
    // FORWARDED_PORTS has a line for each port: its name, its number and its nodes, such as "http 80 w1 w2".
    const lines = state.applied(`${host.name}-configure`)?.FORWARDED_PORTS?.split("\n") ?? [];
    for (const line of lines) {
      const [name = "", port, ...nodes] = line.split(" ");
      ports.set(Number(port), { name, nodes });
    }
  }
  return ports;
}

/** Returns the digest of Traefik's add-on; `undefined` if it is not among these. */
export function ingressDigestIn(addons: readonly AddonSummary[]): string | undefined {
  return addons.find(({ name }) => name === ingressAddon)?.digest;
}

/**
 * Returns the move if Traefik's add-on changes, and a running load balancer gets a running node for it that it does not have yet.
 * A restore has no API that could start Traefik early.
 */
export function ingressMoveOf(situation: Situation, { next }: Unfinished): IngressMove | undefined {
  const { state, wanted, stayingHosts, stayingNodeNames, isRestoring } = situation;
  const formerAddon = ingressDigestIn(appliedAddons(state).summaries);
  const [host] = namesOf(stayingHosts, "control-plane");
  if (formerAddon === undefined || host === undefined || isRestoring) return undefined;
  const stayingEntries = stayingHosts.map((entry) => entry.host);
  const from = appliedPorts(state, stayingEntries).get(80)?.nodes ?? [];
  const to = ingressNodesOf(wanted.spec).map(({ name }) => name);
  const gainsNode = to.some((name) => stayingNodeNames.includes(name) && !from.includes(name));
  if (from.length === 0 || !gainsNode) return undefined;
  // A failed step may have moved Traefik, although the state still has the former add-on. The revert repeats that step, and is a move too.
  const repetition = next.begun.repeats[addonsPart]?.toString();
  const isRepeated = state.applied("apply-manifests")?.REPEATED !== repetition;
  if (ingressDigestIn(summariesOf(wanted)) === formerAddon && !isRepeated) return undefined;
  return { from, to, host };
}

/** Refuses to move Traefik from the workers to a single control plane node unasked, because each of its restarts is then an outage. */
export function ingressRefusals({ state, wanted }: Situation): Objection[] {
  const { ingress, controlPlanes, workers } = wanted.spec;
  if (!ingress?.enabled || ingress.pool !== undefined || ingress.onOneControlPlane) return [];
  const [only, second] = controlPlanes;
  if (only === undefined || second !== undefined) return [];
  if (ingressDigestIn(appliedAddons(state).summaries) === undefined) return [];
  const nodes = appliedPorts(state, state.hosts).get(80)?.nodes ?? [];
  const serving = workers.map(({ name }) => name).filter((name) => nodes.includes(name));
  if (serving.length === 0) return [];
  return [
    {
      problem: `Traefik can read all Secrets, so it leaves ${formatList(serving, 3)} for the control plane; but ${only.name} alone would serve the ingress, which would be down whenever that node is`,
      fix: `add two control plane nodes; or accept that, with this line in the section \`ingress\`:
    onOneControlPlane: true
  or keep Traefik on some workers, whose root can then read all Secrets. Add this item to \`pools\`:
    - { name: ingress, labels: { node-restriction.kubernetes.io/ingress: "true" } }
  and this line to the section \`ingress\`, and to the entries of these workers:
    pool: ingress`,
    },
  ];
}
