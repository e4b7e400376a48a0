// Writes the lines of a plan about upgrades of nodes, and about restarts for new settings. It compares the parameters with which each
// node's step `update` last succeeded with the parameters that the step will get.
// For example, another `KUBERNETES_VERSION` gives the line "take Kubernetes from 1.35.4 to 1.36.3 on …".
//
// A "held" worker is in a pool that keeps its kubelet at an older version than the cluster's.
import { minor } from "semver";

import { limitingPoolsOf } from "../../../config/facts/pools";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { NodeUpdate } from "../../state/state";
import type { NodeService } from "../../steps/node";
import { groupByNonEmptyKey } from "../groupByNonEmptyKey";
import { namesOf } from "../members";
import { kubeadmSettings, nodeSettings, otherSettings } from "../nodeSettings";
import { action, controlPlaneServices, onHosts, reasonsFor, type Action } from "../plan";
import type { Situation } from "../situation";
import { kubeletNeedsDrain } from "../updateEffects";
import { wantedUpdate } from "../wanted";
import {
  differences,
  formatList,
  inTurn,
  ofHosts,
  summarizeChanges,
  type FlatSettings,
} from "../words";

/** The parameters of a node's last update, and those of its next update. */
interface Update {
  readonly host: string;
  readonly before: NodeUpdate;
  readonly after: NodeUpdate;
}

/** Lists what the updates of the nodes do. */
export function nodeActions(situation: Situation): Action[] {
  const { state, wanted, stayingNodeNames } = situation;
  const stayingNames = new Set(stayingNodeNames);
  const updates = nodesOf(wanted.spec).flatMap((node): Update[] => {
    const before = stayingNames.has(node.name) ? state.applied(`${node.name}-update`) : undefined;
    return before ? [{ host: node.name, before, after: wantedUpdate(state, wanted, node) }] : [];
  });
  const heldUpdates = updates.filter(hasHeldKubelet);
  const ordinaryUpdates = updates.filter((update) => !hasHeldKubelet(update));
  return [
    ...upgrades(situation, ordinaryUpdates),
    ...heldUpgrades(situation, heldUpdates),
    ...containerdChanges(situation, updates),
    ...restartActions(situation, updates),
    ...possibleRestarts(situation, updates),
    ...certificateRenewals(situation, updates),
  ];
}

/** Groups the hosts by the text of their updates, so that one line covers them all. Updates without a text are left out. */
function hostsByText<U extends Update>(
  updates: readonly U[],
  textOf: (update: U) => string | undefined,
): [text: string, hosts: string[]][] {
  return groupByNonEmptyKey(updates, textOf).map(([text, group]) => [
    text,
    group.map(({ host }) => host),
  ]);
}

/** Says in which order these nodes are updated. */
function orderText({ stayingHosts, wanted }: Situation, hosts: readonly string[]): string {
  const { workersAtOnce } = wanted.spec.kubernetes.rollout;
  const controlPlanes = namesOf(stayingHosts, "control-plane").filter((name) =>
    hosts.includes(name),
  );
  const workers = hosts.filter((name) => !controlPlanes.includes(name));
  if (workersAtOnce === 1 || workers.length === 0) return inTurn(hosts);
  const first = controlPlanes.length === 0 ? "" : `${inTurn(controlPlanes)}, then `;
  return first + orderOfWorkers(wanted.spec, workers);
}

/** Says in which order these workers are updated. A pool's own `workersAtOnce` is only mentioned if it slows this update down. */
function orderOfWorkers(spec: Spec, workers: readonly string[]): string {
  const { workersAtOnce } = spec.kubernetes.rollout;
  const changing = new Set(workers);
  // These are the pools with a lower limit than `workersAtOnce`, and with more changing workers than that limit.
  const pools = limitingPoolsOf(spec)
    .map((pool) => ({ ...pool, count: pool.workers.filter((name) => changing.has(name)).length }))
    .filter(({ count, limit }) => count > limit);
  const [first] = pools;
  if (first === undefined) return inTurn(workers, workersAtOnce);
  // If all these workers are in one pool, only that pool's limit counts.
  if (first.count === workers.length) return inTurn(workers, first.limit);
  const limits = pools.map(({ name, limit }) => `${limit} of the pool ${name}`);
  return `${formatList(workers)}, at most ${workersAtOnce} at a time, and only ${formatList(limits)}`;
}

const drainNote = "; each node is drained";

/** Words a change of the version: a patch release, an upgrade to the next minor version, or a rollback with or without a restore. */
function versionText(situation: Situation, from: string, hosts: readonly string[]): string {
  const { version } = situation.wanted.spec.kubernetes;
  const span = `Kubernetes from ${from} to ${version} on`;
  if (minor(from) === minor(version)) return `take ${span} ${orderText(situation, hosts)}`;
  if (minor(from) < minor(version))
    return `take ${span} ${orderText(situation, hosts)}${drainNote}`;
  return situation.isRestoring
    ? `ROLL BACK ${span} ${formatList(hosts)}: first all control plane nodes at once, then each worker after a drain`
    : `ROLL BACK ${span} ${orderText(situation, hosts)}: first kube-proxy and all kubelets, then the control plane${drainNote}`;
}

/** Returns one line for each version of Kubernetes that these nodes come from. */
function upgrades(situation: Situation, updates: readonly Update[]): Action[] {
  const { stayingHosts, wanted, hasOnlyOne } = situation;
  const { version } = wanted.spec.kubernetes;
  const previousVersion = ({ before }: Update): string | undefined =>
    before.KUBERNETES_VERSION === version ? undefined : before.KUBERNETES_VERSION;
  return hostsByText(updates, previousVersion).map(([from, hosts]) => {
    const controlPlanes = namesOf(stayingHosts, "control-plane").filter((name) =>
      hosts.includes(name),
    );
    return action("upgrade", versionText(situation, from, hosts), hosts, {
      restarts: [
        ...onHosts(controlPlanes, controlPlaneServices),
        ...onHosts(hosts, ["kubelet", "kube-proxy"]),
      ],
      // The version decides which etcd and which sandbox image a node has.
      mayRestart: [
        ...onHosts(wanted.spec.etcd.topology === "stacked" ? controlPlanes : [], ["etcd"]),
        ...onHosts(hosts, ["containerd"]),
      ],
      apiAway: controlPlanes.length > 0 && hasOnlyOne.apiServer,
    });
  });
}

/** Whether a worker's pool holds its kubelet at an older version than the cluster's, before this run or after it. */
function hasHeldKubelet({ before, after }: Update): boolean {
  // Only a held worker has the parameter `CLUSTER_VERSION`. Its `KUBERNETES_VERSION` is then the kubelet's version.
  return "CLUSTER_VERSION" in before || "CLUSTER_VERSION" in after;
}

/** The hosts that go from the same version to the same other version. */
interface VersionChange {
  /** Such as "from 1.35.4 to 1.36.3". */
  readonly span: string;
  readonly hosts: string[];
  /** Whether the minor version changes, and not only the patch release. */
  readonly isMinor: boolean;
}

/** Groups the hosts by their change of the version that `versionIn` reads. Hosts that keep that version are left out. */
function versionChanges(
  updates: readonly Update[],
  versionIn: (parameters: NodeUpdate) => string | undefined,
): VersionChange[] {
  // The hosts are grouped by a text such as "1.35.4 1.36.3", which is split again below.
  const hostsByVersions = hostsByText(updates, ({ before, after }) => {
    const from = versionIn(before);
    const to = versionIn(after);
    return from === undefined || from === to ? undefined : `${from} ${to}`;
  });
  return hostsByVersions.map(([versions, hosts]) => {
    const [from = "", to = ""] = versions.split(" ");
    return { span: `from ${from} to ${to}`, hosts, isMinor: minor(from) !== minor(to) };
  });
}

/** A held worker can have two upgrades: its kubelet follows the pool's version, and everything else follows the cluster's. */
function heldUpgrades(situation: Situation, updates: readonly Update[]): Action[] {
  const kubeletChanges = versionChanges(updates, (parameters) => parameters.KUBERNETES_VERSION);
  const toolChanges = versionChanges(
    updates,
    (parameters) => parameters.CLUSTER_VERSION ?? parameters.KUBERNETES_VERSION,
  );
  const withNewKubelet = new Set(kubeletChanges.flatMap(({ hosts }) => hosts));

  const toolActions = toolChanges.map(({ span, hosts, isMinor }) => {
    // Even a kubelet that keeps its version may restart, because a new minor version of kubeadm may rewrite its files, as 1.34 does for
    // containerd's socket. That cannot wait for the kubelet's own upgrade, because later releases of kubeadm rely on the new files.
    const mayRestartHosts = isMinor ? hosts.filter((host) => !withNewKubelet.has(host)) : [];
    const note = "; that drains no node, but restarts a kubelet if kubeadm changes its files";
    const text = `take kubeadm, kubectl and kube-proxy ${span} on ${formatList(hosts)}${mayRestartHosts.length > 0 ? note : ""}`;
    return action("upgrade", text, hosts, {
      restarts: onHosts(hosts, ["kube-proxy"]),
      mayRestart: onHosts(mayRestartHosts, ["kubelet"]),
    });
  });
  const kubeletActions = kubeletChanges.map(({ span, hosts, isMinor }) => {
    const text = `take the kubelet ${span} on ${orderText(situation, hosts)}${isMinor ? drainNote : ""}`;
    return action("upgrade", text, hosts, {
      restarts: onHosts(hosts, ["kubelet"]),
      // The kubelet's minor version decides which sandbox image a node has.
      mayRestart: onHosts(isMinor ? hosts : [], ["containerd"]),
    });
  });
  return [...toolActions, ...kubeletActions];
}

/**
 * Lists the nodes that get another package of containerd. It also has a line for "unrecorded" nodes, which an earlier release of kubeadm-ha
 * has last updated. That release recorded neither `CONTAINERD_PACKAGE` nor `OPEN_FILES`, containerd's limit of open files. There is
 * nothing to compare, so the line only says that containerd may restart.
 */
function containerdChanges(situation: Situation, updates: readonly Update[]): Action[] {
  const bothServices = (hosts: readonly string[]) => onHosts(hosts, ["containerd", "kubelet"]);
  const packages = hostsByText(updates, ({ before, after }) => {
    const was = before.CONTAINERD_PACKAGE;
    const is = after.CONTAINERD_PACKAGE;
    return was === undefined || was === is ? undefined : `${was} → ${is}`;
  });
  const unrecordedHosts = updates
    .filter(({ before }) => !("OPEN_FILES" in before))
    .map(({ host }) => host);
  const unrecordedText = `restart containerd and the kubelet where their package or limits differ: on ${orderText(situation, unrecordedHosts)}`;
  const actions = packages.map(([change, hosts]) => {
    const text = `drain ${orderText(situation, hosts)}, and replace containerd's package: ${change}`;
    return action("upgrade", text, hosts, { restarts: bothServices(hosts) });
  });
  if (unrecordedHosts.length > 0)
    actions.push(
      action("restart", unrecordedText, unrecordedHosts, {
        mayRestart: bothServices(unrecordedHosts),
      }),
    );
  return actions;
}

interface RestartableService {
  readonly service: NodeService;
  /** The service's name in a line of the plan. */
  readonly noun: string;
  /** Another service that restarts with it. */
  readonly companion?: NodeService;
}

const services: readonly RestartableService[] = [
  { service: "etcd", noun: "etcd member", companion: "kube-apiserver" },
  { service: "kube-apiserver", noun: "API server" },
  { service: "kube-controller-manager", noun: "controller manager" },
  { service: "kube-scheduler", noun: "scheduler" },
  { service: "containerd", noun: "containerd and the kubelet", companion: "kubelet" },
  { service: "kubelet", noun: "the kubelet" },
];

/** Lists the restarts for changed settings. The hosts on which a service restarts for the same changes share a line. */
function restartActions(situation: Situation, updates: readonly Update[]): Action[] {
  const compared = updates.map((update) => ({ ...update, changesTo: serviceChangesOf(update) }));

  const restart = (
    { service, noun, companion }: RestartableService,
    why: string,
    hosts: string[],
  ): Action => {
    const isStaticPod = service !== "kubelet" && service !== "containerd";
    const servesApi = service === "etcd" || service === "kube-apiserver";
    const needsDrain = ({ host, before, after }: Update): boolean =>
      hosts.includes(host) && kubeletNeedsDrain(before, after);
    const drains = service === "kubelet" && updates.some(needsDrain);
    const what = isStaticPod ? ofHosts(noun, hosts) : `${noun} on ${orderText(situation, hosts)}`;
    const etcdNote = service === "etcd" ? "; its API server restarts with each member" : "";
    const text = `restart ${what}: ${why}${etcdNote}${drains ? drainNote : ""}`;
    return action("restart", text, hosts, {
      restarts: onHosts(hosts, companion ? [service, companion] : [service]),
      // The kubelet is stopped while static pods are replaced.
      mayRestart: onHosts(isStaticPod ? hosts : [], ["kubelet"]),
      apiAway: servesApi && situation.hasOnlyOne.apiServer,
    });
  };

  return services.flatMap((entry) => {
    const hostsByReason = hostsByText(compared, ({ changesTo }) =>
      summarizeChanges(changesTo(entry.service)),
    );
    return hostsByReason.map(([why, hosts]) => restart(entry, why, hosts));
  });
}

/**
 * Returns a function that lists the changed settings of one service. If the setting `profile` changes, the list has a single phrase, such
 * as "profile default → hardened (7 settings)".
 */
function serviceChangesOf({ before, after }: Update): (service: NodeService) => string[] {
  const was = nodeSettings(before);
  const is = nodeSettings(after);
  const previousProfile = before.PROFILE ?? "default";
  const nextProfile = after.PROFILE ?? "default";
  // Only a control plane node's update has the parameter KUBEADM_CONFIG.
  const step = "KUBEADM_CONFIG" in after ? "update-control-plane" : "update-worker";
  // The limit of open files is only compared if both updates have it. For an unrecorded node, `containerdChanges` writes the line.
  const openFilesSetting = (openFiles: string | undefined): FlatSettings =>
    before.OPEN_FILES === undefined || openFiles === undefined ? {} : { openFiles };
  return (service) => {
    const changes = [
      ...differences(was[service], is[service]),
      ...reasonsFor(service, step, before, after),
    ];
    if (service === "containerd")
      changes.push(
        ...differences(openFilesSetting(before.OPEN_FILES), openFilesSetting(after.OPEN_FILES)),
      );
    // The node compares the kubelet's arguments as a text, so another order restarts it too.
    const isReordered = (before.KUBELET_ARGUMENTS ?? "") !== after.KUBELET_ARGUMENTS;
    if (service === "kubelet" && changes.length === 0 && isReordered)
      return ["the order of its arguments"];
    if (previousProfile === nextProfile || changes.length === 0) return changes;
    const count = `${changes.length} setting${changes.length > 1 ? "s" : ""}`;
    return [`profile ${previousProfile} → ${nextProfile} (${count})`];
  };
}

/** Lists changes of a control plane node for which only the run can find out which components restart. */
function possibleRestarts({ wanted, hasOnlyOne }: Situation, updates: readonly Update[]): Action[] {
  const isStacked = wanted.spec.etcd.topology === "stacked";
  const reasonsOf = ({ before, after }: Update): string => {
    const was = otherSettings(kubeadmSettings(before));
    const is = otherSettings(kubeadmSettings(after));
    const reasons = [...differences(was, is)];
    // A preview does not know these two settings if they come from resources that have yet to be created.
    if (wanted.secretFiles === undefined) reasons.push("secretFiles (not known yet)");
    if ("ETCD_CAS" in after && wanted.etcdCas === undefined)
      reasons.push("etcd's CAs (not known yet)");
    return summarizeChanges(reasons);
  };
  const controlPlaneUpdates = updates.filter(({ after }) => "KUBEADM_CONFIG" in after);
  return hostsByText(controlPlaneUpdates, reasonsOf).map(([why, hosts]) =>
    action("restart", `restart the components that change on ${inTurn(hosts)}: ${why}`, hosts, {
      mayRestart: onHosts(hosts, [
        ...controlPlaneServices,
        ...(isStacked ? (["etcd"] as const) : []),
        "kubelet",
      ]),
      apiAway: hasOnlyOne.apiServer,
    }),
  );
}

/**
 * Lists renewals of certificates. The controller manager and the scheduler restart, because they only read their certificates at the start.
 * An API server before 1.36 restarts too, because it only creates its loopback certificate at the start.
 */
function certificateRenewals({ wanted }: Situation, updates: readonly Update[]): Action[] {
  const validityIn = (parameters: NodeUpdate): unknown =>
    kubeadmSettings(parameters)["certificateValidityPeriod"];
  // CERTIFICATES_UNTIL is the time of the next renewal, and only control plane nodes have it. A changed validity period also counts as due.
  const isDue = ({ before, after }: Update): boolean =>
    "CERTIFICATES_UNTIL" in before &&
    (Date.parse(before.CERTIFICATES_UNTIL ?? "") <= wanted.now.getTime() ||
      validityIn(before) !== validityIn(after));
  const hosts = updates.filter(isDue).map(({ host }) => host);
  if (hosts.length === 0) return [];
  const text = `renew the certificates of ${formatList(hosts)} that are due, and restart the components that need it`;
  return [
    action("restart", text, hosts, {
      mayRestart: onHosts(hosts, [...controlPlaneServices, "kubelet"]),
    }),
  ];
}
