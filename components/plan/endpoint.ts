// Writes the lines, refusals and warnings of a plan about a move of the API's endpoint (`host:port`), or of the load balancers to other
// hosts. A move takes two runs. In the first, the stack file keeps the old load balancer as `formerLoadBalancer`, and both endpoints work.
// In the second, that section is removed, and the old endpoint is given up.
//
// The step `leave-endpoint` records how far a move has come.
import type { Objection } from "../../config/common/failure";
import { ingressAddon } from "../../config/constants/builtInAddons";
import { formerEndpointText } from "../../config/facts/formerLoadBalancer";
import { apiServerPort } from "../../config/facts/ports";
import { loadBalancerOfRole, loadBalancerOnControlPlanes } from "../../config/facts/topology";
import {
  endpointMoveOf,
  establishedEndpoint,
  mentionPattern,
  splitEndpoint,
} from "../state/endpointMove";
import type { NodeUpdate } from "../state/state";
import { namesOf } from "./members";
import { nodeSettings } from "./nodeSettings";
import { action, onHosts, type Action } from "./plan";
import type { Situation } from "./situation";
import { wantedUpdate } from "./wanted";
import { formatList } from "./words";

const page = "kubeadm-ha/docs/operate/endpoint.md";

/** In the first run of a move, returns the cluster's present endpoint, which the stack file no longer asks for. */
function endpointBeingLeft({ state, wanted }: Situation): string | undefined {
  const presentEndpoint = establishedEndpoint(state);
  // A preview does not know the endpoint if it is the address of a machine that has yet to be created.
  const wantedEndpoint = wanted.kubeadm.endpoint;
  return presentEndpoint === wantedEndpoint || wanted.isUnknown(wantedEndpoint)
    ? undefined
    : presentEndpoint;
}

/** In the second run of a move, returns the former endpoint, which stops working because `formerLoadBalancer` has left the stack file. */
function endpointBeingShutDown({ state, wanted }: Situation): string | undefined {
  // KEPT is set if the stack file had `formerLoadBalancer` when the step last ran.
  const { KEPT, FORMER_ENDPOINT } = state.applied("leave-endpoint") ?? {};
  return KEPT && wanted.spec.formerLoadBalancer === undefined ? FORMER_ENDPOINT : undefined;
}

/** Whether an endpoint is an API server's own address, which keeps working without a `formerLoadBalancer`. */
function isApiServerAddress({ state }: Situation, endpoint: string): boolean {
  // The last smoke test (`verify`) lists all nodes. Before the first one, only the node that has run `init` is known.
  const { HOST_NAME, ADDRESS } = state.applied("init") ?? {};
  const nodes = state.applied("verify")?.NODES ?? `${HOST_NAME} ${ADDRESS} control-plane`;
  // Each line of NODES begins with a node's name, address and role, such as "cp1 10.0.0.11 control-plane".
  const lines = [...nodes.matchAll(/^(\S+) (\S+) control-plane\b/gm)];
  const namesAndAddresses = lines.flatMap((match) => match.slice(1));
  return namesAndAddresses.some((host) => endpoint === `${host}:${apiServerPort}`);
}

/** Lists the move itself, the end of the former endpoint, and control plane nodes that get or lose a load balancer. */
export function endpointActions(situation: Situation): Action[] {
  const { state, wanted, stayingHosts } = situation;
  const controlPlanes = namesOf(stayingHosts, "control-plane");
  const wantsBalancers = loadBalancerOfRole("control-plane", wanted.spec) !== undefined;
  // The step `<node>-configure` sets up a load balancer. A control plane node only has that step if it is a load balancer, too.
  const hasBalancer = (name: string): boolean => state.applied(`${name}-configure`) !== undefined;
  const changed = controlPlanes.filter((name) => hasBalancer(name) !== wantsBalancers);
  const actions = moveActions(situation);
  if (changed.length > 0) {
    const names = formatList(changed);
    actions.push(
      wantsBalancers
        ? action("change", `install the load balancer on ${names}`, changed)
        : action("delete", `remove the load balancer from ${names}`, changed, { interrupts: true }),
    );
  }
  const endingEndpoint = endpointBeingShutDown(situation);
  if (endingEndpoint !== undefined) {
    const text = `give up the former load balancer at ${endingEndpoint}; clients that still use it lose the API`;
    actions.push(action("delete", text, [], { interrupts: true }));
  }
  return actions;
}

function moveActions(situation: Situation): Action[] {
  const { state, wanted, stayingHosts, stayingNodeNames } = situation;
  const move = endpointMoveOf(state, wanted.spec, wanted.isUnknown);
  // `count` numbers the cluster's moves. It is 0 if the stack file has `formerLoadBalancer`, but the endpoint has never changed.
  if (!move?.count) return [];
  // MOVE is the number of the last move that has reached its last step, `leave-endpoint`.
  const isDone = state.applied("leave-endpoint")?.MOVE === String(move.count);
  if (isDone) return [];
  const remark =
    formerEndpointText(wanted.spec) === move.from
      ? "; the former endpoint stays until you remove `formerLoadBalancer`"
      : "";
  const text = `move the endpoint from ${move.from} to ${wanted.kubeadm.endpoint}, and restart the kubelets that use it and kube-proxy${remark}`;
  const mayRestart = [
    ...onHosts(stayingNodeNames, ["kubelet", "kube-proxy"]),
    ...onHosts(namesOf(stayingHosts, "control-plane"), [
      "kube-controller-manager",
      "kube-scheduler",
    ]),
  ];
  return [action("restart", text, stayingNodeNames, { mayRestart })];
}

/** Refuses a move that is unsafe or was not announced with `formerLoadBalancer`, so that a typing error moves nothing. */
export function endpointRefusals(situation: Situation): Objection[] {
  const { wanted } = situation;
  const present = endpointBeingLeft(situation);
  const former = formerEndpointText(wanted.spec);
  if (present === undefined) {
    // The endpoint does not change in this run. While the stack file has `formerLoadBalancer`, the old load balancer keeps running.
    // Otherwise, the load balancers may change their hosts unannounced, or the second run of a move may end an endpoint that pods use.
    if (former !== undefined) return [];
    return [...movedLoadBalancerRefusals(situation), ...dependentPodRefusals(situation)];
  }
  const [host, port] = splitEndpoint(present);
  const unannounced = {
    problem: `endpoint is ${present} in the cluster, ${wanted.kubeadm.endpoint} in the stack file, which ${former ? `has ${former} as` : "has no"} formerLoadBalancer`,
    fix: `revert \`endpoint\`, or the load balancer's address and port. To move the cluster, copy the section \`loadBalancer\` as it was to \`formerLoadBalancer\`, with \`endpoint: ${host}\` and \`port: ${port}\` (${page})`,
  };
  const needsNoAnnouncement = former === undefined && isApiServerAddress(situation, present);
  const isAnnounced = former === present || needsNoAnnouncement;
  // A preview that does not know the former endpoint cannot tell whether the move was announced.
  const mayBeAnnounced = isAnnounced || wanted.isUnknown(former ?? "");
  return [
    ...(mayBeAnnounced ? [] : [unannounced]),
    ...maintenanceRefusals(situation),
    ...issuerRefusals(situation, present),
  ];
}

/** Returns the warnings of the last `leave-endpoint`, which searches the cluster for uses of the former endpoint. */
function lastUsesOfFormerEndpoint({ state }: Situation): string[] {
  // A step prints a warning as "warning HOST: STEP: PROBLEM", followed by a tab and the fix. The pattern takes the problem.
  return [...state.printed("leave-endpoint").matchAll(/^warning \S+ \S+ (.+)\t/gm)].map(
    ([, text = ""]) => text,
  );
}

/**
 * Refuses to give up an endpoint that pods still depend on. For example, if the pod network's own pods lose the API, no new pod starts, and
 * the network may be unable to recover.
 */
function dependentPodRefusals(situation: Situation): Objection[] {
  if (endpointBeingShutDown(situation) === undefined) return [];
  return lastUsesOfFormerEndpoint(situation)
    .filter((finding) => finding.includes("reach the API only at the former endpoint"))
    .map((finding) => ({
      problem: `the former endpoint cannot be given up: when a run last looked, ${finding}`,
      fix: `put \`formerLoadBalancer\` back, give these pods ${situation.wanted.kubeadm.endpoint} and restart them, and look again with \`pulumi up --replace '**Command::*-leave-endpoint'\` (${page})`,
    }));
}

/**
 * Refuses to move the load balancers onto or off the control plane nodes without `formerLoadBalancer`, while the endpoint stays the same.
 * The old load balancers would stop before the new ones have taken over.
 */
function movedLoadBalancerRefusals(situation: Situation): Objection[] {
  const { state, wanted, stayingHosts, erasedHosts } = situation;
  const isOnControlPlanes = loadBalancerOnControlPlanes(wanted.spec);
  // A control plane node only has the steps `<node>-configure` and `<node>-verify` if it has been a load balancer.
  const controlPlanesRan = (step: "configure" | "verify"): boolean =>
    namesOf(stayingHosts, "control-plane").some(
      (name) => state.applied(`${name}-${step}`) !== undefined,
    );
  const erasesBalancerHost = erasedHosts.some(
    (host) => host.role === "load-balancer" && host.isMember,
  );
  const movesOntoControlPlanes =
    isOnControlPlanes && !controlPlanesRan("configure") && erasesBalancerHost;
  // In the second run of an announced move, the control plane nodes may lose their load balancers.
  const movesOffControlPlanes =
    !isOnControlPlanes &&
    controlPlanesRan("verify") &&
    endpointBeingShutDown(situation) === undefined;
  if (!movesOntoControlPlanes && !movesOffControlPlanes) return [];
  return [
    {
      problem: `loadBalancer.onControlPlanes is ${!isOnControlPlanes} in the cluster, ${isOnControlPlanes} in the stack file, which has no formerLoadBalancer`,
      fix: `revert it. To move the load balancers, copy the section \`loadBalancer\` as it was to \`formerLoadBalancer\`, with \`endpoint: ${splitEndpoint(wanted.kubeadm.endpoint)[0]}\` (${page})`,
    },
  ];
}

function maintenanceRefusals({ wanted }: Situation): Objection[] {
  const inMaintenance = wanted.spec.controlPlanes
    .filter((node) => node.maintenance)
    .map(({ name }) => name);
  if (inMaintenance.length === 0) return [];
  return [
    {
      problem: `the endpoint cannot change while ${formatList(inMaintenance)} ${inMaintenance.length > 1 ? "are" : "is"} in maintenance: the new load balancer would lead to an API server without a certificate for it`,
      fix: "bring all control planes back, and remove `maintenance: true`; set `gone: true` for one that is permanently lost",
    },
  ];
}

/**
 * Checks a move if the API servers' argument `service-account-issuer` names the present endpoint. Every token names its issuer, and is only
 * valid while the argument lists that issuer. So the move is refused unless the argument keeps each issuer at the present endpoint, and
 * also has an issuer at another address.
 */
function issuerRefusals({ state, wanted }: Situation, present: string): Objection[] {
  const pattern = new RegExp(mentionPattern(present, wanted.kubeadm.endpoint));
  const issuersIn = (update: NodeUpdate = {}): string[] =>
    nodeSettings(update)["kube-apiserver"]["service-account-issuer"]?.split(",") ?? [];
  // The step `<node>-update` has a node's arguments.
  const dependsOnEndpoint = wanted.effective.controlPlanes.some((node) => {
    const before = issuersIn(state.applied(`${node.name}-update`));
    const after = issuersIn(wantedUpdate(state, wanted, node));
    const atEndpoint = [...before, ...after].filter((issuer) => pattern.test(issuer));
    const isSafe =
      atEndpoint.every((issuer) => after.includes(issuer)) &&
      after.some((issuer) => !pattern.test(issuer));
    return atEndpoint.length > 0 && !isSafe;
  });
  if (!dependsOnEndpoint) return [];
  return [
    {
      problem: `the API servers' service-account-issuer names the endpoint ${present}, and so does every service account token`,
      fix: `keep that argument, and add a second service-account-issuer, such as https://kubernetes.default.svc.${wanted.spec.network.dnsDomain} (${page})`,
    },
  ];
}

/** Warns of the user's files, objects and clients that still point to the endpoint that the cluster leaves. */
export function endpointWarnings(situation: Situation): Objection[] {
  const { wanted } = situation;
  const { endpoint } = wanted.kubeadm;
  const beingLeft = endpointBeingLeft(situation);
  const beingShutDown = endpointBeingShutDown(situation);
  const former = beingLeft ?? formerEndpointText(wanted.spec) ?? beingShutDown;
  if (former === undefined || !situation.clusterExists) return [];
  const files = mentioningFiles(situation, mentionPattern(former, endpoint));
  const inFiles = {
    problem: `these still mention the former endpoint ${former}: ${formatList(files, 10)}`,
    fix: `put ${endpoint} there`,
  };
  const outside = {
    problem: `kubeconfigs of people and pipelines, Prometheus and other clients outside the cluster may still use ${former}`,
    fix: `give them ${endpoint} ${beingLeft ? "after" : "before"} this run, for example with \`kubectl config set-cluster ${wanted.spec.name} --server=https://${endpoint}\` (${page})`,
  };
  const inCluster = lastUsesOfFormerEndpoint(situation).map((finding) => ({
    problem: `when a run last looked, ${finding}`,
    fix: "correct them before you remove `formerLoadBalancer`; to look again, keep that section and run `pulumi up --replace '**Command::*-leave-endpoint'`",
  }));
  const warnings: Objection[] = [];
  if (files.length > 0) warnings.push(inFiles);
  // In the first run of a move, `leave-endpoint` has not yet searched for this former endpoint, so its findings are left out.
  if (beingLeft === undefined) warnings.push(...inCluster);
  // If only the load balancers' hosts change, the former endpoint equals the new one, and clients notice nothing.
  const endpointToAvoid = beingLeft ?? beingShutDown;
  if (endpointToAvoid !== undefined && endpointToAvoid !== endpoint) warnings.push(outside);
  return warnings;
}

/** Names the add-ons, the pod network's manifest and the control plane's files whose text matches the pattern. */
function mentioningFiles({ wanted }: Situation, pattern: string): string[] {
  // The pattern is empty if the former endpoint equals the new one.
  if (pattern === "") return [];
  const files = { ...wanted.spec.kubernetes.files, ...wanted.secretFiles };
  const texts = [
    // The built-in ingress is left out. Traefik lists the former load balancers on purpose, to trust their connections during the move.
    ...wanted.addons
      .filter(({ name }) => name !== ingressAddon)
      .map(({ name, manifest }) => [`the add-on ${name}`, manifest] as const),
    [
      wanted.spec.network.cni.plugin === "chart" ? "network.cni.chart" : "network.cni.file",
      wanted.cniManifest ?? "",
    ] as const,
    ...Object.entries(files).map(
      ([name, text]) => [`the control planes' file ${name}`, text] as const,
    ),
  ];
  const expression = new RegExp(pattern);
  return texts.filter(([, text]) => expression.test(text)).map(([name]) => name);
}
