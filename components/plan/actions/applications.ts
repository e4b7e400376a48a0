// Writes the lines of a plan about what applications rely on: the ports that the load balancers forward to nodes, the ingress controller
// and the local storage.
import { redirectPolicyKind } from "../../../config/addons/httpsRedirect";
import { allowHttpAnnotation } from "../../../config/addons/ingressRules";
import type { Objection } from "../../../config/common/failure";
import { ingressAddon, storageAddon } from "../../../config/constants/builtInAddons";
import { forwardedPortsOf, ingressNodesOf } from "../../../config/facts/forwardedPorts";
import { ingressPorts } from "../../../config/facts/ports";
import { loadBalancerHostsOf } from "../../../config/facts/topology";
import { appliedAddons, summariesOf, type AddonSummary } from "../../state/addonSummaries";
import { appliedPorts, ingressMoveOf, type IngressMove } from "../ingressMove";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import type { Unfinished } from "../unfinished";
import { formatList } from "../words";

/** Lists the ports that open or close, a move of Traefik, and what stops working because a built-in add-on is turned off. */
export function applicationActions(situation: Situation, unfinished: Unfinished): Action[] {
  const move = ingressMoveOf(situation, unfinished);
  return [
    ...portActions(situation, move),
    ...(move ? [moveAction(move)] : []),
    ...trustActions(situation),
    ...redirectActions(situation),
    ...switchedOffActions(situation),
  ];
}

function moveAction({ from, to }: IngressMove): Action {
  const text = `move Traefik from ${formatList(from, 3)} to ${formatList(to, 3)}: its new pods answer before the load balancers switch, and the former pods stop last`;
  const pause = "; the ingress pauses when its only pod is replaced at the end";
  return to.length > 1
    ? action("change", text, [])
    : action("change", text + pause, [], { interrupts: true });
}

/** Says why Traefik restarts if the load balancers' addresses change: it reads the addresses that it trusts only when it starts. */
function trustActions({ state, wanted }: Situation): Action[] {
  const daemonSetIn = (addons: readonly AddonSummary[]): string | undefined =>
    addons
      .find(({ name }) => name === ingressAddon)
      ?.objects.find(([, kind]) => kind === "DaemonSet")?.[4];
  const before = daemonSetIn(appliedAddons(state).summaries);
  const after = daemonSetIn(summariesOf(wanted));
  if (before === undefined || after === undefined || before === after) return [];
  const former = state.hosts.flatMap(
    ({ name }) => state.applied(`${name}-configure`)?.ADDRESS ?? [],
  );
  const present = loadBalancerHostsOf(wanted.spec).map(({ address }) => address);
  if (former.toSorted().join() === present.toSorted().join()) return [];
  const how =
    ingressNodesOf(wanted.spec).length > 1 ? "one node at a time" : "which pauses the ingress";
  const text = `restart Traefik, ${how}, because the load balancers' addresses change`;
  return [action("change", text, [], { interrupts: true })];
}

/** Says that a running Traefik begins to redirect, as with the upgrade to Kubernetes 1.36. */
function redirectActions({ state, wanted }: Situation): Action[] {
  const redirects = (addons: readonly AddonSummary[]): boolean | undefined =>
    addons
      .find(({ name }) => name === ingressAddon)
      ?.objects.some(([, kind]) => kind === redirectPolicyKind);
  if (redirects(appliedAddons(state).summaries) !== false || !redirects(summariesOf(wanted)))
    return [];
  const text = `redirect plain HTTP to HTTPS for each Ingress with tls, unless it has the annotation ${allowHttpAnnotation}: "true"`;
  return [action("change", text, [])];
}

const ingressNodePorts: readonly number[] = [ingressPorts.http, ingressPorts.https];

/** Lists the ports that open or close, and the ports whose nodes are all replaced. A port that keeps one of its nodes gets no line. */
function portActions({ state, wanted }: Situation, move: IngressMove | undefined): Action[] {
  const previousPorts = appliedPorts(state, state.hosts);
  const actions: Action[] = [];
  for (const { name, port, nodePort, nodes } of forwardedPortsOf(wanted.spec)) {
    const previousNodes = previousPorts.get(port)?.nodes ?? [];
    // The ports that remain in this map after the loop are no longer wanted.
    previousPorts.delete(port);
    const names = nodes.map((node) => node.name);
    const isMoved = move !== undefined && ingressNodePorts.includes(nodePort);
    const keepsServing = isMoved || names.some((node) => previousNodes.includes(node));
    const staysWithoutNodes = names.length === 0 && previousNodes.length === 0;
    if (keepsServing || staysWithoutNodes) continue;
    const text = `forward port ${port} (${name}) of the load balancers to port ${nodePort} of ${formatList(names, 3) || "no node"}`;
    const outage =
      "; none of its present nodes stays, so its clients get no answer until a new one works";
    actions.push(
      previousNodes.length === 0
        ? action("create", text, [])
        : action("change", text + outage, [], { interrupts: true }),
    );
  }
  for (const [port, { name }] of previousPorts) {
    const text = `close port ${port} (${name}) of the load balancers; its clients get no answer any more`;
    actions.push(action("delete", text, [], { interrupts: true }));
  }
  return actions;
}

/** What the plan says when a built-in add-on is turned off, by the add-on's name. */
const removalTexts: Readonly<Record<string, string>> = {
  [ingressAddon]:
    "remove Traefik: its Ingresses and routes stay in the cluster, but nothing serves them",
  [storageAddon]:
    "remove the local storage: its volumes keep their data and keep working, but new claims stay Pending, and a deleted claim leaves its directory behind",
};

function switchedOffActions({ state, wanted }: Situation): Action[] {
  const isAmong = (addons: readonly { readonly name: string }[], name: string): boolean =>
    addons.some((addon) => addon.name === name);
  return Object.entries(removalTexts)
    .filter(
      ([name]) => isAmong(appliedAddons(state).summaries, name) && !isAmong(wanted.addons, name),
    )
    .map(([, text]) => action("delete", text, [], { interrupts: true }));
}

/** Warns of forwarded ports that lead nowhere. */
export function portWarnings({ wanted }: Situation): Objection[] {
  return forwardedPortsOf(wanted.spec)
    .filter(({ nodes }) => nodes.length === 0)
    .map(({ name, port, pool }) => ({
      problem: `the load balancers have no node for port ${port} (${name})`,
      fix: pool
        ? `add a worker to the pool ${pool}`
        : "add a worker without taints, or make a control plane node schedulable",
    }));
}
