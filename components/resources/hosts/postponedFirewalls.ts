// When hosts come or go, all other hosts' firewalls must learn of it. A host that is down must not stop such a run, which may replace
// another dead host. So that host's steps keep their previous list of hosts, and Pulumi has no reason to contact it. The state then still
// has the previous list, which makes the next run try again.
import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { objectionText } from "../../../config/common/failure";
import { configOfHost } from "../../../config/facts/formerLoadBalancer";
import type { HostEntry } from "../../../config/facts/topology";
import { silentHosts } from "../../engine/silentHosts";
import { membersOf } from "../../plan/members";
import {
  firewallCheckParameters,
  firewallParameters,
  hasFirewall,
} from "../../render/hosts/firewall";
import type { StackState } from "../../state/state";
import { clusterPart } from "../../steps/repeats";
import { removedHostsOf } from "./removedHosts";

/** Returns the names of the hosts that would have to learn of other hosts, and do not answer. It warns of those that stay. */
export async function postponeFirewalls(
  state: StackState,
  config: ClusterConfig,
): Promise<ReadonlySet<string>> {
  const { stayingHosts, addedHosts, replacedHosts } = membersOf(state, config);
  const outdated = stayingHosts
    .filter((entry) => hasFirewall(config.spec) && lacksOnlyHosts(entry, state, config))
    .map(({ host }) => host.name);
  const logins = new Map([...config.logins].filter(([name]) => outdated.includes(name)));
  // The hosts that leave admit the new hosts too. The stack file no longer has their logins.
  const hasNewHosts = addedHosts.length + replacedHosts.length > 0;
  for (const { name } of hasNewHosts ? removedHostsOf(state, config) : []) {
    const login = state.login(`${name}-firewall`);
    if (login !== undefined) logins.set(name, login);
  }
  const silent = await silentHosts({ ...config, logins });
  for (const name of outdated.filter((host) => silent.has(host))) {
    const problem = `${name} does not answer, so this run leaves its firewall as it is: it drops the packets of hosts that have come since, and admits those that have gone`;
    const fix = `when ${name} is back, run \`pulumi up\`, which brings its firewall up to date`;
    void pulumi.log.warn(objectionText({ problem, fix }));
  }
  return silent;
}

/** Whether a host's firewall steps would run only because hosts have come or gone. New rules are the user's wish, and never postponed. */
function lacksOnlyHosts(entry: HostEntry, state: StackState, config: ClusterConfig): boolean {
  const { name } = entry.host;
  const { RULES, HOSTS } = firewallParameters(entry, configOfHost(config, entry));
  const loaded = state.applied(`${name}-firewall`);
  if (loaded?.RULES !== RULES) return false;
  const dismissal = state.applied(`${name}-dismiss-hosts`);
  const { FIREWALL_PEERS } = firewallCheckParameters(config.spec);
  return (
    loaded.HOSTS !== HOSTS ||
    dismissal?.HOSTS !== HOSTS ||
    dismissal.CLUSTER_REPEATED !== config.repeats?.[clusterPart]?.toString() ||
    state.applied(`${name}-preflight`)?.FIREWALL_PEERS !== FIREWALL_PEERS
  );
}
