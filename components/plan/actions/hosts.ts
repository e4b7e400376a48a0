// Writes the lines of a plan about hosts that are added, taken over, replaced or removed.
import {
  etcdMembersOf,
  hostEntriesOf,
  isKubernetesNode,
  loadBalancerOfRole,
  nodesForPods,
  type HostEntry,
  type Role,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { StackHost } from "../../state/state";
import type { Service } from "../../steps/definition";
import { namesOf } from "../members";
import { action, controlPlaneServices, onHosts, type Action, type Restart } from "../plan";
import type { Situation } from "../situation";
import { formatList, inTurn } from "../words";

const roleNouns: Readonly<Record<Role, string>> = {
  "control-plane": "control plane",
  worker: "worker",
  etcd: "etcd host",
  "load-balancer": "load balancer",
};

const nodeServices = ["kubelet", "containerd", "kube-proxy", "pod-network"] as const;

/** Lists all services that run on these hosts, as pairs of a host and a service. */
export function servicesOf(entries: readonly HostEntry[], spec: Spec): Restart[] {
  const { etcd } = spec;
  const hasBalancer = loadBalancerOfRole("control-plane", spec) !== undefined;
  const servicesByRole: Readonly<Record<Role, readonly Service[]>> = {
    "control-plane": [
      ...controlPlaneServices,
      ...(etcd.topology === "stacked" ? (["etcd"] as const) : []),
      ...(hasBalancer ? (["load-balancer"] as const) : []),
      ...(spec.staticPods?.length ? (["static-pod"] as const) : []),
      ...nodeServices,
    ],
    worker: nodeServices,
    etcd: ["etcd"],
    "load-balancer": ["load-balancer"],
  };
  return entries.flatMap(({ host, role }) => onHosts([host.name], servicesByRole[role]));
}

/** Lists the removals, replacements, creations and takeovers of hosts. */
export function hostActions(situation: Situation): Action[] {
  return [...removals(situation), ...replacements(situation), ...creations(situation)];
}

function removals({ erasedHosts, lost, wanted: { spec } }: Situation): Action[] {
  // A host that has never joined needs no drain.
  const isJoinedNode = ({ role, isMember }: StackHost): boolean =>
    isMember && isKubernetesNode(role);
  const nodes = erasedHosts.filter(isJoinedNode).map(({ name }) => name);
  const others = erasedHosts.filter((host) => !isJoinedNode(host)).map(({ name }) => name);
  const gone = lost.map(({ name }) => name);
  const hadWorkers = [...erasedHosts, ...lost].some(
    (host) => isJoinedNode(host) && host.role === "worker",
  );
  const noNodeLeft =
    hadWorkers && nodesForPods(spec).length === 0 ? "; no node is left for your pods" : "";
  return [
    action("erase", `drain and erase ${formatList(nodes)}${noNodeLeft}`, nodes, {
      interrupts: true,
    }),
    action("erase", `erase ${formatList(others)}`, others),
    // The remark that no node is left must appear only once, so this line only gets it if there is no line about a drain.
    action("forget", lostHostsText(lost, spec) + (nodes.length === 0 ? noNodeLeft : ""), gone),
  ].filter(({ hosts }) => hosts.length > 0);
}

/** Builds a text such as "remove the dead node cp3: its Node and its etcd member". */
function lostHostsText(lost: Situation["lost"], spec: Spec): string {
  const nodes = lost.filter(({ role }) => isKubernetesNode(role));
  const etcdRole = spec.etcd.topology === "stacked" ? "control-plane" : "etcd";
  const members = lost.filter(({ role }) => role === etcdRole);
  const names = (hosts: readonly StackHost[]): string => formatList(hosts.map(({ name }) => name));
  // The phrase is "its etcd member" if all lost hosts have a member, and "the etcd member of cp3" if only some do.
  const phraseFor = (noun: string, hosts: readonly StackHost[]): string => {
    const isPlural = hosts.length > 1;
    if (hosts.length < lost.length) return `the ${noun}${isPlural ? "s" : ""} of ${names(hosts)}`;
    return isPlural ? `their ${noun}s` : `its ${noun}`;
  };
  const parts: string[] = [];
  if (nodes.length > 0) parts.push(phraseFor("Node", nodes));
  if (members.length > 0) parts.push(phraseFor("etcd member", members));
  const kind = nodes.length === lost.length ? "node" : "host";
  const removal = `remove the dead ${kind}${lost.length > 1 ? "s" : ""} ${names(lost)}`;
  return parts.length === 0 ? removal : `${removal}: ${formatList(parts)}`;
}

/** Writes the line for the hosts whose entries describe another machine than before. */
function replacements({ replacedHosts, stayingHosts, wanted: { spec } }: Situation): Action[] {
  const names = replacedHosts.map(({ host }) => host.name);
  if (names.length === 0) return [];
  const text = `set up ${formatList(names)} from scratch, if the machine${names.length > 1 ? "s are" : " is"} new or reinstalled`;
  const losesAllHostsOf = (role: Role): boolean =>
    namesOf(replacedHosts, role).length > 0 && namesOf(stayingHosts, role).length === 0;
  const apiAway =
    losesAllHostsOf("load-balancer") || losesAllHostsOf("control-plane") || losesAllHostsOf("etcd");
  return [action("create", text, names, { mayRestart: servicesOf(replacedHosts, spec), apiAway })];
}

/** Writes the line for the hosts that are not members yet: as a takeover, as a new cluster, or as an addition to the cluster. */
function creations({ addedHosts, clusterExists, state, wanted: { spec } }: Situation): Action[] {
  const names = addedHosts.map(({ host }) => host.name);
  if (names.length === 0) return [];
  const phrasesByRole = Object.entries(roleNouns).flatMap(([role, noun]) => {
    const hostsOfRole = namesOf(addedHosts, role as Role);
    return hostsOfRole.length === 0
      ? []
      : [`the ${noun}${hostsOfRole.length > 1 ? "s" : ""} ${formatList(hostsOfRole)}`];
  });
  // A takeover lasts until the first smoke test (`verify`) has passed. Until then, its hosts are among `addedHosts`.
  if (spec.adopt !== undefined && state.applied("verify") === undefined) {
    const order = inTurn(hostEntriesOf(spec).map(({ host }) => host.name));
    const text = `take over the running cluster, and restart what differs from the stack file on ${order}`;
    const apiAway = spec.controlPlanes.length === 1 || etcdMembersOf(spec).length === 1;
    return [action("adopt", text, names, { mayRestart: servicesOf(addedHosts, spec), apiAway })];
  }
  const verb = clusterExists
    ? "add"
    : `create a cluster with Kubernetes ${spec.kubernetes.version}:`;
  const creation = action("create", `${verb} ${phrasesByRole.join("; ")}`, names);
  return [creation, ...(clusterExists ? [] : omissions(spec))];
}

/** Names the settings for production that a new cluster lacks. This is the last moment at which the profile costs no restarts. */
function omissions({ profile, protect }: Spec): Action[] {
  const missing = [
    ...(protect ? [] : ["`protect: true`"]),
    ...(profile === "hardened" ? [] : ["`profile: hardened` (adding it later restarts services)"]),
  ];
  const text = `leave out what production needs: ${formatList(missing)}`;
  return missing.length === 0 ? [] : [action("create", text, [])];
}
