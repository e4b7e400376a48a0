// Writes the lines of a plan about what Kubernetes depends on: the load balancers, etcd, and the preparation of nodes.
//
// Each function compares the parameters of a step's last success with the parameters that the step will get.
import { specOfSeparateFormer } from "../../../config/facts/formerLoadBalancer";
import {
  isKubernetesNode,
  loadBalancerHostsOf,
  type HostEntry,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { etcdGuard } from "../../render/etcd/guard";
import { memberParameters } from "../../render/etcd/parameters";
import { prepareParameters } from "../../render/hosts/preparation";
import { balancerOf, balancerParameters } from "../../render/loadBalancer/parameters";
import { intermediateEtcd, wantedEtcdRelease } from "../../state/intermediateEtcd";
import { groupByNonEmptyKey } from "../groupByNonEmptyKey";
import { action, onHosts, reasonsFor, type Action } from "../plan";
import type { Situation } from "../situation";
import { differences, formatList, ofHosts, summarizeChanges, type FlatSettings } from "../words";

/** Lists reloads and restarts of the load balancers, restarts of etcd's members, and changes of the guards against unhealthy members. */
export function foundationActions(situation: Situation): Action[] {
  const { spec } = situation.wanted;
  const formerSpec = specOfSeparateFormer(spec);
  return [
    ...loadBalancerActions(situation, spec),
    ...(formerSpec ? loadBalancerActions(situation, formerSpec) : []),
    ...etcdMemberActions(situation),
    ...etcdGuardActions(situation),
  ];
}

function loadBalancerActions(
  { state, wanted, stayingHosts, hasOnlyOne }: Situation,
  spec: Spec,
): Action[] {
  const balancer = balancerOf(spec);
  // The user manages the load balancer, or there is none.
  if (balancer === undefined) return [];
  const replaced: string[] = [];
  const reloaded: string[] = [];
  for (const host of loadBalancerHostsOf(spec)) {
    const before = state.applied(`${host.name}-configure`);
    if (before === undefined || !stayingHosts.some((entry) => entry.host.name === host.name))
      continue;
    // The certificates and keys are left empty, because the plan has another line for a change of keys.
    const keys = { caCertificate: "", hasOwnCa: wanted.hasOwnCa, droppedKeys: {} };
    const after = balancerParameters(balancer, spec, host, keys);
    // Another kind, such as nginx for HAProxy, is another program. Any other change only needs a reload.
    if (before.KIND !== after.KIND) replaced.push(host.name);
    else if (reasonsFor("load-balancer", "configure-load-balancer", before, after).length > 0)
      reloaded.push(host.name);
  }
  return [
    action(
      "restart",
      `replace ${ofHosts("load balancer", replaced)}: the new kind is ${balancer.kind}`,
      replaced,
      {
        restarts: onHosts(replaced, ["load-balancer"]),
        apiAway: hasOnlyOne.loadBalancer,
      },
    ),
    action(
      "change",
      `reload the load balancer on ${formatList(reloaded)}; connections stay open`,
      reloaded,
    ),
  ].filter(({ hosts }) => hosts.length > 0);
}

function etcdMemberActions({
  state,
  wanted: { spec },
  stayingHosts,
  hasOnlyOne,
}: Situation): Action[] {
  const { etcd } = spec;
  if (etcd.topology !== "external") return [];
  // Describes why a member restarts, or returns "" if it does not. A member's step `join` also applies its later changes.
  const changeOf = ({ host }: HostEntry): string => {
    const before = state.applied(`${host.name}-join`) ?? {};
    const after = memberParameters(spec, etcd, host, before.CLUSTER_ID);
    const previousVersion = before.ETCD_VERSION;
    if (previousVersion !== after.ETCD_VERSION)
      return `etcd ${previousVersion} → ${after.ETCD_VERSION}`;
    return summarizeChanges([
      ...differences(
        variablesIn(before.ETCD_ENVIRONMENT ?? ""),
        variablesIn(after.ETCD_ENVIRONMENT),
      ),
      ...reasonsFor("etcd", "join-etcd", before, after),
    ]);
  };
  const members = stayingHosts.filter(({ role }) => role === "etcd");
  return groupByNonEmptyKey(members, changeOf).map(([why, entries]) => {
    const hosts = entries.map(({ host }) => host.name);
    const effects = { restarts: onHosts(hosts, ["etcd"]), apiAway: hasOnlyOne.etcd };
    const text = `restart ${ofHosts("etcd member", hosts)}: ${why}`;
    return action("restart", text, hosts, effects);
  });
}

function etcdGuardActions({ state, wanted: { spec }, stayingHosts }: Situation): Action[] {
  const { etcd } = spec;
  if (etcd.topology !== "external") return [];
  const hasOutdatedGuard = ({ host }: HostEntry): boolean =>
    state.applied(`${host.name}-etcd-guard`)?.GUARD_PROGRAM !== etcdGuard(spec, etcd, host);
  const hosts = stayingHosts
    .filter(({ role, host }) => role === "control-plane" && !host.maintenance)
    .filter(hasOutdatedGuard)
    .map(({ host }) => host.name);
  if (hosts.length === 0) return [];
  const text = `set up the guard against sick etcd members on ${formatList(hosts)}; connections stay open`;
  return [action("change", text, hosts)];
}

/** Parses etcd's environment file, and names each variable like its flag: `ETCD_SNAPSHOT_COUNT` becomes `snapshot-count`. */
function variablesIn(environment: string): FlatSettings {
  return Object.fromEntries(
    [...environment.matchAll(/^ETCD_(\w+)=(.*)$/gm)].map(([, name = "", value = ""]) => [
      name.toLowerCase().replaceAll("_", "-"),
      value,
    ]),
  );
}

/** Lists the restarts of containerd that happen in a node's preparation, before its update. */
export function preparationActions({ state, wanted, stayingHosts }: Situation): Action[] {
  // Describes why containerd restarts on a node, or returns "" if it does not.
  const restartReasonOf = (entry: HostEntry): string => {
    const before = state.applied(`${entry.host.name}-prepare`);
    if (before === undefined) return "";
    const clusterId = before.CLUSTER_ID ?? "";
    const after = prepareParameters({ ...entry, config: wanted, clusterId }).inputs;
    return summarizeChanges(reasonsFor("containerd", "prepare-node", before, after));
  };
  const nodes = stayingHosts.filter(({ role }) => isKubernetesNode(role));
  return groupByNonEmptyKey(nodes, restartReasonOf).map(([why, entries]) => {
    const hosts = entries.map(({ host }) => host.name);
    const text = `restart containerd on ${formatList(hosts)} if the host has an HTTP proxy: ${why}`;
    return action("restart", text, hosts, { mayRestart: onHosts(hosts, ["containerd"]) });
  });
}

/** Lists the extra restarts of etcd's members when they must run a certain patch release before they can go to the next minor version. */
export function intermediateEtcdActions({
  state,
  wanted,
  stayingHosts,
  hasOnlyOne,
}: Situation): Action[] {
  const { spec } = wanted;
  const { release, waiting = [] } = intermediateEtcd(state, spec) ?? {};
  const hosts = waiting.filter((name) => stayingHosts.some(({ host }) => host.name === name));
  if (hosts.length === 0) return [];
  const isStacked = spec.etcd.topology === "stacked";
  const text = `first restart ${ofHosts("etcd member", hosts)}: etcd must run ${release} before ${wantedEtcdRelease(spec)}`;
  return [
    action("upgrade", text, hosts, {
      restarts: onHosts(hosts, isStacked ? ["etcd", "kube-apiserver"] : ["etcd"]),
      // The kubelet is stopped while a static pod is replaced.
      mayRestart: onHosts(isStacked ? hosts : [], ["kubelet"]),
      apiAway: hasOnlyOne.etcd,
    }),
  ];
}
