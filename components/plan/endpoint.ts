// What a plan says of a change of the endpoint, or of the load balancers' place.
import type { Objection } from "../../config/common/failure";
import { ingressAddon } from "../../config/constants/builtInAddons";
import { formerEndpointText } from "../../config/facts/formerLoadBalancer";
import { apiServerPort } from "../../config/facts/ports";
import { loadBalancerOfRole, loadBalancerOnControlPlanes } from "../../config/facts/topology";
import {
  endpointMoveOf,
  establishedEndpoint,
  mentionPattern,
  partsOf,
} from "../state/endpointMove";
import type { NodeUpdate } from "../state/state";
import { namesOf } from "./members";
import { nodeSettings } from "./nodeSettings";
import { action, onHosts, type Action } from "./plan";
import type { Situation } from "./situation";
import { wantedUpdate } from "./wanted";
import { formatList } from "./words";

const page = "kubeadm-ha/docs/operate/endpoint.md";

/** The endpoint that the cluster has, if the stack file asks for another one. */
function abandonedEndpoint({ state, wanted }: Situation): string | undefined {
  const was = establishedEndpoint(state);
  const is = wanted.kubeadm.endpoint;
  return was === is || wanted.isUnknown(is) ? undefined : was;
}

/** The former endpoint that this run gives up, because `formerLoadBalancer` has left the stack file. */
function droppedEndpoint({ state, wanted }: Situation): string | undefined {
  const { KEPT, FORMER_ENDPOINT } = state.applied("leave-endpoint") ?? {};
  return KEPT && wanted.spec.formerLoadBalancer === undefined ? FORMER_ENDPOINT : undefined;
}

/** An API server's own address needs nothing to keep it working. */
function isApiServer({ state }: Situation, endpoint: string): boolean {
  const { HOST_NAME, ADDRESS } = state.applied("init") ?? {};
  const nodes = state.applied("verify")?.NODES ?? `${HOST_NAME} ${ADDRESS} control-plane`;
  return [...nodes.matchAll(/^(\S+) (\S+) control-plane\b/gm)].some(([, ...hosts]) =>
    hosts.some((host) => endpoint === `${host}:${apiServerPort}`),
  );
}

/** The move itself, the end of the former endpoint, and control planes that get or lose a load balancer. */
export function endpointActions(situation: Situation): Action[] {
  const { state, wanted, kept } = situation;
  const controlPlanes = namesOf(kept, "control-plane");
  const wantsBalancers = loadBalancerOfRole("control-plane", wanted.spec) !== undefined;
  const changed = controlPlanes.filter(
    (name) => (state.applied(`${name}-configure`) !== undefined) !== wantsBalancers,
  );
  const balancerAction = wantsBalancers
    ? action("change", `install the load balancer on ${formatList(changed)}`, changed)
    : action("delete", `remove the load balancer from ${formatList(changed)}`, changed, {
        interrupts: true,
      });
  const dropped = droppedEndpoint(situation);
  const text = `give up the former load balancer at ${dropped}; clients that still use it lose the API`;
  return [
    ...moveActions(situation),
    ...(changed.length > 0 ? [balancerAction] : []),
    ...(dropped === undefined ? [] : [action("delete", text, [], { interrupts: true })]),
  ];
}

function moveActions(situation: Situation): Action[] {
  const { state, wanted, kept, nodes } = situation;
  const move = endpointMoveOf(state, wanted.spec, wanted.isUnknown);
  if (!move?.count || state.applied("leave-endpoint")?.MOVE === String(move.count)) return [];
  const stays =
    formerEndpointText(wanted.spec) === move.from
      ? "; the former endpoint stays until you remove `formerLoadBalancer`"
      : "";
  const text = `move the endpoint from ${move.from} to ${wanted.kubeadm.endpoint}, and restart the kubelets that use it and kube-proxy${stays}`;
  const mayRestart = [
    ...onHosts(nodes, ["kubelet", "kube-proxy"]),
    ...onHosts(namesOf(kept, "control-plane"), ["kube-controller-manager", "kube-scheduler"]),
  ];
  return [action("restart", text, nodes, { mayRestart })];
}

/** Only `formerLoadBalancer` allows a change, so a typing error moves nothing. */
export function endpointRefusals(situation: Situation): Objection[] {
  const { wanted } = situation;
  const present = abandonedEndpoint(situation);
  const former = formerEndpointText(wanted.spec);
  if (present === undefined)
    return former === undefined
      ? [...movedLoadBalancers(situation), ...dependentPodRefusals(situation)]
      : [];
  const [host, port] = partsOf(present);
  const unannounced = {
    problem: `endpoint is ${present} in the cluster, ${wanted.kubeadm.endpoint} in the stack file, which ${former ? `has ${former} as` : "has no"} formerLoadBalancer`,
    fix: `revert \`endpoint\`, or the load balancer's address and port. To move the cluster, copy the section \`loadBalancer\` as it was to \`formerLoadBalancer\`, with \`endpoint: ${host}\` and \`port: ${port}\` (${page})`,
  };
  const isAnnounced =
    former === present || (former === undefined && isApiServer(situation, present));
  return [
    ...(isAnnounced || wanted.isUnknown(former ?? "") ? [] : [unannounced]),
    ...controlPlanesInMaintenance(situation),
    ...issuerAtEndpoint(situation, present),
  ];
}

/** What the step `leave-endpoint` has warned of when it last ran. */
function lastFindings({ state }: Situation): string[] {
  return [...state.printed("leave-endpoint").matchAll(/^warning \S+ \S+ (.+)\t/gm)].map(
    ([, text = ""]) => text,
  );
}

/** A pod network that loses the API starts no pod, and may not start again itself. */
function dependentPodRefusals(situation: Situation): Objection[] {
  if (droppedEndpoint(situation) === undefined) return [];
  return lastFindings(situation)
    .filter((finding) => finding.includes("reach the API only at the former endpoint"))
    .map((finding) => ({
      problem: `the former endpoint cannot be given up: when a run last looked, ${finding}`,
      fix: `put \`formerLoadBalancer\` back, give these pods ${situation.wanted.kubeadm.endpoint} and restart them, and look again with \`pulumi up --replace '**Command::*-leave-endpoint'\` (${page})`,
    }));
}

/** The endpoint stays, and the hosts that serve it would stop before the others have taken over. */
function movedLoadBalancers(situation: Situation): Objection[] {
  const { state, wanted, kept, erased } = situation;
  const isOnControlPlanes = loadBalancerOnControlPlanes(wanted.spec);
  const controlPlanesRan = (step: "configure" | "verify"): boolean =>
    namesOf(kept, "control-plane").some((name) => state.applied(`${name}-${step}`) !== undefined);
  const hasMoved = isOnControlPlanes
    ? !controlPlanesRan("configure") &&
      erased.some((host) => host.role === "load-balancer" && host.isMember)
    : controlPlanesRan("verify") && droppedEndpoint(situation) === undefined;
  if (!hasMoved) return [];
  return [
    {
      problem: `loadBalancer.onControlPlanes is ${!isOnControlPlanes} in the cluster, ${isOnControlPlanes} in the stack file, which has no formerLoadBalancer`,
      fix: `revert it. To move the load balancers, copy the section \`loadBalancer\` as it was to \`formerLoadBalancer\`, with \`endpoint: ${partsOf(wanted.kubeadm.endpoint)[0]}\` (${page})`,
    },
  ];
}

function controlPlanesInMaintenance({ wanted }: Situation): Objection[] {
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

/** Tokens name their issuer. It must neither change at once, nor stay only at an address that goes away. */
function issuerAtEndpoint({ state, wanted }: Situation, present: string): Objection[] {
  const pattern = new RegExp(mentionPattern(present, wanted.kubeadm.endpoint));
  const issuersIn = (update: NodeUpdate = {}): string[] =>
    nodeSettings(update)["kube-apiserver"]["service-account-issuer"]?.split(",") ?? [];
  const dependsOnEndpoint = wanted.effective.controlPlanes.some((node) => {
    const before = issuersIn(state.applied(`${node.name}-update`));
    const after = issuersIn(wantedUpdate(state, wanted, node));
    const atEndpoint = [...before, ...after].filter((issuer) => pattern.test(issuer));
    const hasBoth =
      atEndpoint.every((issuer) => after.includes(issuer)) &&
      after.some((issuer) => !pattern.test(issuer));
    return atEndpoint.length > 0 && !hasBoth;
  });
  if (!dependsOnEndpoint) return [];
  return [
    {
      problem: `the API servers' service-account-issuer names the endpoint ${present}, and so does every service account token`,
      fix: `keep that argument, and add a second service-account-issuer, such as https://kubernetes.default.svc.${wanted.spec.network.dnsDomain} (${page})`,
    },
  ];
}

/** Names what of the user's own still points to the endpoint that the cluster leaves. */
export function endpointWarnings(situation: Situation): Objection[] {
  const { wanted } = situation;
  const { endpoint } = wanted.kubeadm;
  const abandoned = abandonedEndpoint(situation);
  const dropped = droppedEndpoint(situation);
  const former = abandoned ?? formerEndpointText(wanted.spec) ?? dropped;
  if (former === undefined || !situation.exists) return [];
  const files = mentioningFiles(situation, mentionPattern(former, endpoint));
  const inFiles = {
    problem: `these still mention the former endpoint ${former}: ${formatList(files, 10)}`,
    fix: `put ${endpoint} there`,
  };
  const outside = {
    problem: `kubeconfigs of people and pipelines, Prometheus and other clients outside the cluster may still use ${former}`,
    fix: `give them ${endpoint} ${abandoned ? "after" : "before"} this run, for example with \`kubectl config set-cluster ${wanted.spec.name} --server=https://${endpoint}\` (${page})`,
  };
  const inCluster = lastFindings(situation).map((finding) => ({
    problem: `when a run last looked, ${finding}`,
    fix: "correct them before you remove `formerLoadBalancer`; to look again, keep that section and run `pulumi up --replace '**Command::*-leave-endpoint'`",
  }));
  return [
    ...(files.length > 0 ? [inFiles] : []),
    ...(abandoned === undefined ? inCluster : []),
    ...((abandoned ?? dropped ?? endpoint) === endpoint ? [] : [outside]),
  ];
}

function mentioningFiles({ wanted }: Situation, pattern: string): string[] {
  if (pattern === "") return [];
  const files = { ...wanted.spec.kubernetes.files, ...wanted.secretFiles };
  const texts = [
    // Traefik trusts the former load balancers for as long as the stack file has them.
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
