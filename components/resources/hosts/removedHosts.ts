// Steps on hosts that have left the stack file, and that the run has yet to remove. The next run drops such a step's resource.
import type { ClusterConfig } from "../../../config/clusterConfig";
import { hostEntriesOf } from "../../../config/facts/topology";
import type { StepSite } from "../../engine/command";
import { connectionOf } from "../../engine/connection";
import type { StackHost, StackState } from "../../state/state";
import { supersededHosts } from "../../state/supersededHosts";

/** The hosts that have left the stack file, and that do not count as lost, sorted by name. */
export function removedHostsOf(state: StackState, config: ClusterConfig): StackHost[] {
  const entries = [...hostEntriesOf(config.spec), ...config.lostHosts];
  const listedOrLost = [...entries.map(({ host }) => host), ...supersededHosts(state, entries)];
  return state.hosts
    .filter(({ name }) => !listedOrLost.some((other) => other.name === name))
    .sort((first, second) => (first.name < second.name ? -1 : 1));
}

/**
 * Where a step runs on a removed host.
 *
 * @param step an earlier step of that host, whose login is used, because the stack file no longer has one.
 */
export function siteOfRemoved(
  { name, role }: StackHost,
  step: "static-pods" | "firewall",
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
