// Before the firewall first loads on a running cluster, asks that cluster for its Nodes, and stops the run if the firewall would shut one
// out. A machine that somebody has joined by hand is such a Node.
import { isIP, isIPv4 } from "node:net";

import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { Netmask } from "netmask";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { apiServerPort } from "../../../config/facts/ports";
import { firstControlPlaneOf, hostsOf } from "../../../config/facts/topology";
import { onlyIfDue, runStep } from "../../engine/command";
import { runError } from "../../engine/plainError";
import { valueIfKnown } from "../../engine/settle";
import { membersOf, namesOf } from "../../plan/members";
import { formatList } from "../../plan/words";
import { addressesOf, bringsFirewall, hasFirewall, isTrusted } from "../../render/hosts/firewall";
import { restoreId } from "../../state/restoreProgress";
import type { StackState } from "../../state/state";
import type { Machine } from "./machine";

/**
 * Registers the step that lists the Nodes, and waits for its answer. Every run asks again until a host has the firewall. Afterwards the
 * step stays in the state without running.
 *
 * @returns the steps that all preparations must wait for.
 * @throws RunError if the firewall would shut a Node out.
 */
export async function checkFirewall(machines: readonly Machine[]): Promise<remote.Command[]> {
  const [anyMachine] = machines;
  if (anyMachine === undefined || !hasFirewall(anyMachine.args.config.spec)) return [];
  const { state, config } = anyMachine.args;
  const { spec } = config;
  // A restore must work without an API. The plan warns that nothing is checked.
  const isRestoring =
    spec.restore !== undefined && state.applied("verify")?.RESTORED !== restoreId(spec.restore);
  if (!bringsFirewall(state, spec) || isRestoring) {
    return machines
      .filter(({ name }) => state.has(`${name}-firewall-check`))
      .map((machine) => listNodes(machine, { isDue: false }));
  }
  // The first control plane node may be a new machine. In a takeover, all are new to the stack.
  const { stayingHosts } = membersOf(state, config);
  const asked = namesOf(stayingHosts, "control-plane")[0] ?? firstControlPlaneOf(spec).name;
  const machine = machines.find(({ name }) => name === asked);
  if (machine === undefined) return [];
  const step = listNodes(machine, { isDue: true });
  if (pulumi.runtime.isDryRun()) return [step];
  const printed = (await valueIfKnown(step.stdout)) ?? "";
  const shutOut = shutOutNodes(printed, state, config);
  if (shutOut.length === 0) return [step];
  throw runError(
    `the firewall would shut out ${shutOut.length > 1 ? "the Nodes" : "the Node"} ${formatList(shutOut)}, because the stack file has no host at such an address; nothing was changed`,
    "add these addresses or their network to firewall.trustedNetworks, or delete a Node whose machine no longer exists with `kubectl delete node`; or set firewall: { enabled: false }",
  );
}

function listNodes(machine: Machine, { isDue }: { isDue: boolean }): remote.Command {
  // Pulumi only repeats a step whose inputs have changed, so each run passes the previous run's ATTEMPT plus one.
  const lastAttempt = machine.args.state.registered(`${machine.name}-firewall-check`)?.ATTEMPT;
  return runStep(machine, "list-node-addresses", {
    parameters: { API_SERVER: `${machine.address}:${apiServerPort}` },
    parent: machine,
    dependsOn: [machine.preflight],
    publicOutput: true,
    runsAgainFor: { ATTEMPT: String(Number(lastAttempt ?? 0) + 1) },
    options: onlyIfDue(isDue),
  });
}

/** Returns the Nodes whose packets the firewall would drop, each as `w9 (10.0.0.9)`. @param printed the output of the step. */
function shutOutNodes(printed: string, state: StackState, config: ClusterConfig): string[] {
  const { spec } = config;
  // These Nodes belong to machines that the run takes out of the cluster.
  const { replacedHosts, erasedHosts, lost } = membersOf(state, config);
  const replaced = [...replacedHosts, ...config.lostHosts].map(({ host }) => host);
  const leaving = new Set([...replaced, ...erasedHosts, ...lost].map(({ name }) => name));
  // `Netmask` gives each IPv6 address one spelling.
  const admitted = new Set(
    hostsOf(spec)
      .flatMap(addressesOf)
      .map((address) => new Netmask(address).base),
  );
  const isAdmitted = (address: string): boolean =>
    admitted.has(new Netmask(address).base) || isTrusted(address, spec);
  return [...printed.matchAll(/^node ([a-z0-9.-]+) (.*)$/gm)].flatMap(
    ([, name = "", words = ""]) => {
      if (leaving.has(name)) return [];
      const addresses = words
        .replaceAll("%3A", ":")
        .split(" ")
        .filter((word) => !word.includes("%") && isIP(word) !== 0);
      // The pod network and the API servers use a Node's first address of each of the cluster's families.
      const used = [
        addresses.find(isIPv4),
        spec.network.ipv6 && addresses.find((address) => !isIPv4(address)),
      ];
      const dropped = used.filter((address) => address !== undefined && !isAdmitted(address));
      return dropped.length > 0 ? `${name} (${dropped.join(", ")})` : [];
    },
  );
}
