// Writes the lines and warnings of a plan about `failover: fast`, which shortens the time until pods leave a dead node. The restarts for
// its shorter timers are listed by nodes.ts.
// Two timers matter: a silent node is NotReady after `grace` seconds, and its pods are evicted `toleration` seconds later.
import { minor } from "semver";

import type { Objection } from "../../../config/common/failure";
import {
  endpointSurvivesMachine,
  hasFastFailover,
  hasNodeDns,
  nodeDnsFrom,
} from "../../../config/facts/failover";
import { timersOf } from "../../../config/presets/timers";
import type { ControlPlaneSpec, Spec } from "../../../config/schema/spec";
import {
  controlPlaneNamesInMaintenance,
  failoverParameters,
} from "../../render/kubernetes/failover";
import { establishedEndpoint } from "../../state/endpointMove";
import { namesOf } from "../members";
import { action, onHosts, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList } from "../words";

const manualPage = "kubeadm-ha/docs/configure/failover.md";

/** Reads from the last run's parameters which parts of the fast failover the cluster has. */
function appliedFailover({ state }: Situation): { isFast: boolean; hasNodeDns: boolean } {
  // The step `addons` only gets CLIENT_ENVIRONMENT with `failover: fast`, and NODE_DNS only if each node has a DNS server.
  const { CLIENT_ENVIRONMENT, NODE_DNS } = state.applied("addons") ?? {};
  return { isFast: CLIENT_ENVIRONMENT !== undefined, hasNodeDns: NODE_DNS !== undefined };
}

/** Lists the changes of a running cluster's timers and DNS. */
export function failoverActions(situation: Situation): Action[] {
  const { state, wanted, stayingNodeNames } = situation;
  // A new cluster has nothing to switch.
  if (state.applied("addons") === undefined) return [];
  const applied = appliedFailover(situation);
  const actions: Action[] = [];
  if (applied.isFast !== hasFastFailover(wanted.spec)) {
    const { grace, toleration } = timersOf(wanted.spec);
    const text =
      `switch the fast failover ${applied.isFast ? "off" : "on"}: a silent node is NotReady after ${grace} s, and new pods leave it ${toleration} s later; ` +
      `pods that exist keep their tolerations until you restart them (${manualPage}#pods-that-exist)`;
    actions.push(
      action("change", text, [], { mayRestart: onHosts(stayingNodeNames, ["kube-proxy"]) }),
    );
  }
  if (applied.hasNodeDns !== hasNodeDns(wanted.spec)) {
    actions.push(
      applied.hasNodeDns
        ? action("change", "remove the nodes' own DNS servers; CoreDNS's Deployment stays", [])
        : action("create", "give each node a DNS server of its own", []),
    );
  }
  return actions;
}

/**
 * With `failover: fast`, a control plane node's kubelet and controller manager reach the API through the load balancer, and otherwise
 * through the node's own API server. Returns a line for the nodes on which this run may switch between the two.
 */
export function serverMoveActions({ state, wanted: { spec }, stayingHosts }: Situation): Action[] {
  const stayingNames = namesOf(stayingHosts, "control-plane");
  const hosts = spec.controlPlanes
    .filter((node) => stayingNames.includes(node.name) && !node.maintenance)
    .filter((node) => maySwitchServer(state, spec, node))
    .map(({ name }) => name);
  if (hosts.length === 0) return [];
  const usesLoadBalancer = hasFastFailover(spec) && spec.loadBalancer.kind !== "none";
  const text = `point the kubelet and the controller manager of ${formatList(hosts)} at ${usesLoadBalancer ? "the load balancer" : "their own API server"}`;
  const mayRestart = onHosts(hosts, ["kubelet", "kube-controller-manager"]);
  return [action("restart", text, hosts, { mayRestart })];
}

function maySwitchServer(state: Situation["state"], spec: Spec, node: ControlPlaneSpec): boolean {
  const before = state.applied(`${node.name}-use-load-balancer`);
  const after = failoverParameters(spec, node);
  // `FAILOVER_SERVER` is the address that the kubelet and the controller manager use. It is only set with `failover: fast`.
  if (before?.FAILOVER_SERVER !== after.FAILOVER_SERVER) return true;
  if (!hasFastFailover(spec)) return false;
  // Kubernetes forbids both components to talk to an API server older than they are, and the load balancer could choose one. So they
  // use their node's own API server during an upgrade, and also while a control plane node is in maintenance and may miss an upgrade.
  const changesVersion = before?.KUBERNETES_VERSION !== after.KUBERNETES_VERSION;
  // IN_MAINTENANCE has the names of the control plane nodes that were in maintenance.
  const changesMaintenance =
    before?.IN_MAINTENANCE !== undefined &&
    before.IN_MAINTENANCE !== controlPlaneNamesInMaintenance(spec);
  return changesVersion || changesMaintenance;
}

/**
 * Warns of what the fast failover cannot do in this cluster. To avoid repeating the warnings, a run only warns if it switches the
 * fast failover on, adds or removes the nodes' DNS servers, or moves the endpoint.
 */
export function failoverWarnings(situation: Situation): Objection[] {
  const { spec } = situation.wanted;
  if (!hasFastFailover(spec)) return [];
  const applied = appliedFailover(situation);
  if (!applied.isFast) return [...singlePointOfFailureWarnings(spec), ...dnsWarnings(spec)];
  const aboutDns = applied.hasNodeDns === hasNodeDns(spec) ? [] : dnsWarnings(spec);
  return [...endpointMoveWarnings(situation), ...aboutDns];
}

/**
 * Warns of a move to a new endpoint. The nodes move one at a time. If the old endpoint is dead, the first controller manager that has moved
 * gets no heartbeats from the nodes that have not moved yet, and takes them for dead.
 */
function endpointMoveWarnings({ state, wanted }: Situation): Objection[] {
  const { spec, kubeadm } = wanted;
  const keepsEndpoint = establishedEndpoint(state) === kubeadm.endpoint;
  // A preview may not know the new endpoint yet, and then cannot tell whether it moves.
  if (keepsEndpoint || wanted.isUnknown(kubeadm.endpoint)) return [];
  const { grace, toleration } = timersOf(spec);
  return [
    {
      problem: `if the former endpoint is dead, the nodes that move later than ${grace + toleration} s after the first one have their pods evicted`,
      fix: "if you can, bring the former endpoint back for this run (kubeadm-ha/docs/operate/endpoint.md#if-the-previous-endpoint-is-dead)",
    },
  ];
}

function singlePointOfFailureWarnings(spec: Spec): Objection[] {
  if (endpointSurvivesMachine(spec)) return [];
  const { grace, toleration } = timersOf(spec);
  const cost = `their pods leave their Services after ${grace} s, and are evicted ${toleration} s later`;
  if (spec.controlPlanes.length === 1) {
    const problem = `with \`failover: fast\` and one control plane node, healthy nodes can count as dead after a crash of the API server: ${cost}`;
    return [
      { problem, fix: `use three control plane nodes, or remove \`failover\` (${manualPage})` },
    ];
  }
  const isExisting = spec.loadBalancer.kind === "existing";
  const problem = `with \`failover: fast\`, a failure of ${isExisting ? "your" : "the only"} load balancer also stops the controller managers, and if only some nodes lose it, ${cost}`;
  const fix = isExisting
    ? "see that it survives the loss of a machine, and closes the connections to an API server within 10 s after /readyz has failed"
    : "give the cluster several load balancers with a virtual IP";
  return [{ problem, fix: `${fix} (${manualPage}#what-it-needs)` }];
}

function dnsWarnings(spec: Spec): Objection[] {
  const cost = "some DNS queries fail until a dead node is NotReady";
  const fix = `see ${manualPage}#dns-on-each-node`;
  if (minor(spec.kubernetes.version) < nodeDnsFrom) {
    const problem = `before Kubernetes 1.${nodeDnsFrom} the nodes get no DNS server of their own, so ${cost}`;
    return [{ problem, fix: `none is needed: the upgrade to 1.${nodeDnsFrom} adds these servers` }];
  }
  if (!hasNodeDns(spec))
    return [
      { problem: `without CoreDNS the nodes get no DNS server of their own, so ${cost}`, fix },
    ];
  // With the built-in pod networks, Services are known to prefer the DNS server of the same node.
  if (["flannel", "cilium"].includes(spec.network.cni.plugin)) return [];
  const problem = `if your pod network implements Services itself, it must follow \`trafficDistribution: PreferSameNode\`, or ${cost}`;
  return [{ problem, fix }];
}
