// The lines of a plan about what Kubernetes stands on: the load balancers, and an external etcd.
import { specOfSeparateFormer } from "../../../config/facts/formerLoadBalancer";
import { loadBalancerHostsOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { memberParameters } from "../../render/etcd/parameters";
import { balancerOf, balancerParameters } from "../../render/loadBalancer/parameters";
import { groupBy } from "../groupBy";
import { action, onHosts, reasonsFor, type Action } from "../plan";
import type { Situation } from "../situation";
import { differences, formatList, ofHosts, summarizeChanges, type Flat } from "../words";

/** Reloads and restarts of the load balancers, and restarts of etcd's members. */
export function foundationActions(situation: Situation): Action[] {
  const { spec } = situation.wanted;
  const former = specOfSeparateFormer(spec);
  return [
    ...loadBalancers(situation, spec),
    ...(former ? loadBalancers(situation, former) : []),
    ...etcdMembers(situation),
  ];
}

function loadBalancers({ state, wanted, kept, isAlone }: Situation, spec: Spec): Action[] {
  const balancer = balancerOf(spec);
  if (balancer === undefined) return [];
  const [replaced, reloaded]: [string[], string[]] = [[], []];
  for (const host of loadBalancerHostsOf(spec)) {
    const before = state.applied(`${host.name}-configure`);
    if (before === undefined || !kept.some((one) => one.host.name === host.name)) continue;
    // A change of keys has its own line.
    const keys = { caCertificate: "", hasOwnCa: wanted.hasOwnCa, droppedKeys: {} };
    const after = balancerParameters(balancer, spec, host, keys);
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
        apiAway: isAlone.loadBalancer,
      },
    ),
    action(
      "change",
      `reload the load balancer on ${formatList(reloaded)}; connections stay open`,
      reloaded,
    ),
  ].filter(({ hosts }) => hosts.length > 0);
}

function etcdMembers({ state, wanted: { spec }, kept, isAlone }: Situation): Action[] {
  const { etcd } = spec;
  if (etcd.topology !== "external") return [];
  const changeOf = ({ host }: (typeof kept)[number]): string => {
    const before = state.applied(`${host.name}-join`) ?? {};
    const after = memberParameters(spec, etcd, host, before.CLUSTER_ID);
    const was = before.ETCD_VERSION;
    if (was !== after.ETCD_VERSION) return `etcd ${was} → ${after.ETCD_VERSION}`;
    return summarizeChanges([
      ...differences(
        variablesIn(before.ETCD_ENVIRONMENT ?? ""),
        variablesIn(after.ETCD_ENVIRONMENT),
      ),
      ...reasonsFor("etcd", "join-etcd", before, after),
    ]);
  };
  const members = kept.filter(({ role }) => role === "etcd");
  return groupBy(members, changeOf).map(([why, entries]) => {
    const hosts = entries.map(({ host }) => host.name);
    const effects = { restarts: onHosts(hosts, ["etcd"]), apiAway: isAlone.etcd };
    const text = `restart ${ofHosts("etcd member", hosts)}: ${why}`;
    return action("restart", text, hosts, effects);
  });
}

/** The variables in etcd's settings file, by the names of their flags. */
function variablesIn(environment: string): Flat {
  return Object.fromEntries(
    [...environment.matchAll(/^ETCD_(\w+)=(.*)$/gm)].map(([, name = "", value = ""]) => [
      name.toLowerCase().replaceAll("_", "-"),
      value,
    ]),
  );
}
