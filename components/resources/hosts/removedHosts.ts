// A host whose entry has left the stack file keeps working until the run removes it. This file finds such hosts in Pulumi's state, and lets
// a step run on them meanwhile, for example to update their firewall. The next run no longer registers such a step.
import type { ClusterConfig } from "../../../config/clusterConfig";
import { hostEntriesOf } from "../../../config/facts/topology";
import type { StepSite } from "../../engine/command";
import { connectionOf } from "../../engine/connection";
import type { StackHost, StackState } from "../../state/state";
import { supersededHosts } from "../../state/supersededHosts";

/** Returns the hosts that have left the stack file, sorted by name. A superseded host counts as lost, and is left out. */
export function removedHostsOf(state: StackState, config: ClusterConfig): StackHost[] {
  const entries = [...hostEntriesOf(config.spec), ...config.lostHosts];
  const listedOrLost = [...entries.map(({ host }) => host), ...supersededHosts(state, entries)];
  const names = new Set(listedOrLost.map(({ name }) => name));
  return state.hosts
    .filter(({ name }) => !names.has(name))
    .sort((first, second) => (first.name < second.name ? -1 : 1));
}

/**
 * Returns what `runStep` needs to reach a removed host: the prefix of its Commands' names, and its SSH connection.
 *
 * @param step an earlier step of that host. Its login in the state is used, because the stack file no longer has the host's login.
 */
export function siteOfRemoved(
  { name, role }: StackHost,
  step: "static-pods" | "firewall" | "configure",
  state: StackState,
  config: ClusterConfig,
): StepSite {
  const login = state.login(`${name}-${step}`);
  if (login === undefined) throw new Error(`the state has no SSH login for ${name}`);
  const { bastion, spec } = config;
  const target = {
    connection: connectionOf({ ...config, logins: new Map([[name, login]]) }, name),
    host: { name, login, bastion, usesAgent: spec.ssh.agent, isRemoved: true },
    roles: [role],
    generation: 1,
    isOutOfReach: false,
  };
  return { resourceName: `${state.cluster}-${name}`, target };
}
