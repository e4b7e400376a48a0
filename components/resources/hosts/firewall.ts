// The steps of the setting `firewall` (docs/develop/design.md#the-firewall). Each host's firewall admits the other hosts by address. If
// the user turns the firewall off, the step `prepare` removes the rules.
//
// One script, `configure-firewall`, runs as three Commands. Their names in the state are:
//
//   <host>-firewall        early in a run, loads the rules and admits new hosts
//   <host>-admit-hosts     in a run that removes hosts, lets those and the others admit each other, where they do not yet
//   <host>-dismiss-hosts   at the end of a run, stops admitting the removed hosts
//
// A host that is down keeps the previous parameters of these Commands, so Pulumi does not contact it (postponedFirewalls.ts).
import type { remote } from "@pulumi/command";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { hostsOf } from "../../../config/facts/topology";
import { inBatches } from "../../engine/batches";
import { runStep, type Dependencies, type StepOptions } from "../../engine/command";
import {
  addressesOf,
  firewallParameters,
  hasFirewall,
  hasLoadedFirewall,
  isTrusted,
} from "../../render/hosts/firewall";
import type { Applied, StackState } from "../../state/state";
import { clusterPart } from "../../steps/repeats";
import type { Values } from "../../steps/steps";
import type { Machine } from "./machine";
import { removedHostsOf, siteOfRemoved } from "./removedHosts";

/** Gives a host the rules, and admits new hosts. Removed hosts stay admitted for now. Returns `undefined` without the setting. */
export function configureFirewall(
  machine: Machine,
  dependsOn: Dependencies,
): remote.Command | undefined {
  const { args } = machine;
  if (!hasFirewall(args.config.spec)) return undefined;
  const wanted = firewallParameters(args, args.config);
  const kept = args.isFirewallPostponed
    ? args.state.applied(`${machine.name}-firewall`)
    : undefined;
  return runStep(machine, "configure-firewall", {
    parameters: { ...wanted, HOSTS: kept?.HOSTS ?? wanted.HOSTS },
    // The state also keeps this value, for `awaitsAdmission` in the next run.
    runsAgainFor: { ADDRESS: machine.address },
    parent: machine,
    dependsOn: [...dependsOn, admitRemovedHosts(machine, wanted, dependsOn)],
  });
}

/**
 * Lets a host admit the hosts that this run removes, if it does not yet, as a new host or a new firewall. They work until they are
 * drained. `<host>-firewall` then finds them on the host, and keeps them until `<host>-dismiss-hosts`.
 */
function admitRemovedHosts(
  machine: Machine,
  { RULES, HOSTS }: Values<"configure-firewall">,
  dependsOn: Dependencies,
): remote.Command | undefined {
  const { state, config, isFirewallPostponed } = machine.args;
  const dismissal = lastDismissalOf(machine);
  // After the dismissal, only the teardown is left of a removal.
  const hasDismissed = dismissal?.RULES === RULES && dismissal.HOSTS === HOSTS;
  if (hasDismissed || isFirewallPostponed || machine.target.isOutOfReach) return undefined;
  const loaded = state.applied(`${machine.name}-firewall`);
  const admitted = `${loaded?.HOSTS ?? ""} ${dismissal?.HOSTS ?? ""}`.split(" ");
  const removed = removedHostsOf(state, config)
    .filter(({ isMember }) => isMember)
    .flatMap(({ name }) => {
      const { ADDRESS, IPV6_ADDRESS } = state.applied(`${name}-preflight`) ?? {};
      return [ADDRESS, IPV6_ADDRESS].filter((address) => address !== undefined);
    })
    .filter((address) => !isTrusted(address, config.spec));
  if (removed.every((address) => admitted.includes(address))) return undefined;
  return runStep(machine, "configure-firewall", {
    resource: "admit-hosts",
    parameters: { RULES, HOSTS: [HOSTS, ...removed].join(" ").trim() },
    parent: machine,
    dependsOn,
  });
}

/**
 * Lets the hosts that this run removes admit the new hosts. A new etcd member, for example, must reach the member that it replaces.
 *
 * @param postponed the names of the hosts that are down, and are left out.
 */
export function admitOnRemovedHosts(
  state: StackState,
  config: ClusterConfig,
  postponed: ReadonlySet<string>,
  options: StepOptions,
): remote.Command[] {
  const HOSTS = hostsOf(config.spec).flatMap(addressesOf).toSorted().join(" ");
  return removedHostsOf(state, config).flatMap((host) => {
    // A removed host keeps the rules that it last got. If it never got any, it has no firewall.
    const RULES = state.applied(`${host.name}-firewall`)?.RULES;
    if (RULES === undefined || postponed.has(host.name)) return [];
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
export function dismissFormerHostsIfFirewall(
  machines: readonly Machine[],
  dependsOn: Dependencies,
): Promise<remote.Command[]> {
  const dismiss = (machine: Machine): remote.Command => {
    const { args } = machine;
    const kept = args.isFirewallPostponed ? lastDismissalOf(machine) : undefined;
    const { RULES, HOSTS } = { ...firewallParameters(args, args.config), ...kept };
    const repeated = args.config.repeats?.[clusterPart]?.toString();
    return runStep(machine, "configure-firewall", {
      resource: "dismiss-hosts",
      parameters: { RULES, HOSTS, DISMISS: "yes" },
      // Suppose that a run admits a new host and fails, and the user takes that host out of the stack file again. The parameters are then
      // the same as before, so Pulumi would skip this step, and the host would stay admitted. `repeats[clusterPart]` is a counter that
      // grows after such a revert, and so makes the step run.
      runsAgainFor: { CLUSTER_REPEATED: kept ? kept.CLUSTER_REPEATED : repeated },
      parent: machine,
      dependsOn,
    });
  };
  const withFirewall = machines
    .filter(({ args }) => hasFirewall(args.config.spec))
    // A host that is down has no previous parameters to keep if the run that gave it the firewall has failed.
    .filter((machine) => !machine.args.isFirewallPostponed || lastDismissalOf(machine));
  return inBatches(withFirewall, dismiss, (command) => command);
}

function lastDismissalOf({ name, args }: Machine): Applied<"configure-firewall"> | undefined {
  return args.state.applied(`${name}-dismiss-hosts`);
}

/** Whether the other hosts' firewalls have yet to admit this machine, because it is new or has a new address. */
export function awaitsAdmission({ name, address, args: { state } }: Machine): boolean {
  // As long as no host has a firewall, nobody has to wait.
  return state.applied(`${name}-firewall`)?.ADDRESS !== address && hasLoadedFirewall(state);
}
