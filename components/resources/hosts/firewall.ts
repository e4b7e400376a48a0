// The steps of the setting `firewall` (docs/develop/design.md#the-firewall). Each host's firewall admits the other hosts by address. If
// the user removes the setting, the step `prepare` removes the rules.
//
// One script, `configure-firewall`, runs as three Commands, which are Pulumi's resources for steps. Their names in the state are:
//
//   <host>-firewall        early in a run, loads the rules and admits new hosts
//   <host>-admit-hosts     does the same on a host that this run removes
//   <host>-dismiss-hosts   at the end of a run, stops admitting the removed hosts
import type { remote } from "@pulumi/command";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { hostsOf } from "../../../config/facts/topology";
import { inBatches } from "../../engine/batches";
import { runStep, type Dependencies, type StepOptions } from "../../engine/command";
import { addressesOf, firewallParameters, hasFirewall } from "../../render/hosts/firewall";
import type { StackState } from "../../state/state";
import { clusterPart } from "../../steps/repeats";
import type { Machine } from "./machine";
import { removedHostsOf, siteOfRemoved } from "./removedHosts";

/** Gives a host the rules, and admits new hosts. Removed hosts stay admitted for now. Returns `undefined` without the setting. */
export function configureFirewall(
  machine: Machine,
  dependsOn: Dependencies,
): remote.Command | undefined {
  const { args } = machine;
  if (!hasFirewall(args.config.spec)) return undefined;
  return runStep(machine, "configure-firewall", {
    parameters: firewallParameters(args, args.config),
    // The step runs again when this value changes. The state also keeps the value, for `awaitingAdmission` in the next run.
    runsAgainFor: { ADDRESS: machine.address },
    parent: machine,
    dependsOn,
  });
}

/** Lets the hosts that this run removes admit the new hosts. A new etcd member, for example, must reach the member that it replaces. */
export function admitOnRemovedHosts(
  state: StackState,
  config: ClusterConfig,
  options: StepOptions,
): remote.Command[] {
  const HOSTS = hostsOf(config.spec).flatMap(addressesOf).toSorted().join(" ");
  return removedHostsOf(state, config).flatMap((host) => {
    // `applied` returns the parameters with which a Command has last succeeded. A removed host keeps the rules that it got then. If it
    // never got any, it has no firewall.
    const RULES = state.applied(`${host.name}-firewall`)?.RULES;
    if (RULES === undefined) return [];
    // The stack file no longer has the host's SSH login, so `siteOfRemoved` takes the login of `<host>-firewall` from the state.
    return runStep(siteOfRemoved(host, "firewall", state, config), "configure-firewall", {
      resource: "admit-hosts",
      parameters: { RULES, HOSTS },
      ...options,
    });
  });
}

/**
 * Makes each host drop the packets of the hosts that have left the stack file.
 *
 * @param dependsOn the last Commands of the run. A removed node needs its connections until it is drained and has left etcd.
 */
export function dismissFormerHosts(
  machines: readonly Machine[],
  dependsOn: Dependencies,
): Promise<remote.Command[]> {
  const dismiss = (machine: Machine): remote.Command => {
    const { args } = machine;
    return runStep(machine, "configure-firewall", {
      resource: "dismiss-hosts",
      parameters: { ...firewallParameters(args, args.config), DISMISS: "yes" },
      // Suppose that a run admits a new host and fails, and the user takes that host out of the stack file again. The parameters are then
      // the same as before, so Pulumi would skip this step, and the host would stay admitted. `repeats[clusterPart]` is a counter that
      // grows after such a revert, and so makes the step run.
      runsAgainFor: { CLUSTER_REPEATED: args.config.repeats?.[clusterPart]?.toString() },
      parent: machine,
      dependsOn,
    });
  };
  const withFirewall = machines.filter(({ args }) => hasFirewall(args.config.spec));
  // This is `withFirewall.map(dismiss)` in batches, which saves memory in a preview. The last argument picks the resource to wait for.
  return inBatches(withFirewall, dismiss, (command) => command);
}

/** Returns the machines that the other hosts' firewalls have yet to admit: the new machines, and those with a new address. */
export function awaitingAdmission(machines: readonly Machine[], state: StackState): Set<Machine> {
  const admittedAddressOf = (name: string): string | undefined =>
    state.applied(`${name}-firewall`)?.ADDRESS;
  // No host has a firewall yet, so nobody has to wait.
  if (state.hosts.every(({ name }) => admittedAddressOf(name) === undefined)) return new Set();
  return new Set(machines.filter(({ name, address }) => admittedAddressOf(name) !== address));
}
