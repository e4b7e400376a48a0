// Registers the Pulumi resources that check and prepare all hosts, in two phases:
// 1. Each entry of the stack file becomes a `Machine`, which runs its preflight. The outputs of all preflights are compared. A machine that
//    seems to conflict with another, as by its hostname, gets a "recheck": a second preflight, which fails if the conflict is real.
// 2. Each machine is claimed, and becomes a `Host`, whose step `prepare` installs the packages. To claim a machine is to register the
//    Commands that erase it when its entry leaves the stack file (removable.ts).
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { failureText } from "../../../config/common/failure";
import { configOfHost } from "../../../config/facts/formerLoadBalancer";
import {
  firstControlPlaneOf,
  hostEntriesOf,
  isKubernetesNode,
  type HostEntry,
} from "../../../config/facts/topology";
import type { HostSpec } from "../../../config/schema/spec";
import { inBatches } from "../../engine/batches";
import { firewallAdvice } from "../../render/hosts/firewallAdvice";
import type { StackState } from "../../state/state";
import { supersededHosts } from "../../state/supersededHosts";
import { suspectedConflicts } from "./conflicts";
import { admitOnRemovedHosts, awaitsAdmission } from "./firewall";
import { checkFirewall } from "./firewallCheck";
import { Host } from "./host";
import type { HostArgs } from "./hostArgs";
import { Machine } from "./machine";
import { postponeFirewalls } from "./postponedFirewalls";
import { checkRegistries } from "./registries";
import { claimMachine, LostHost, protectAdopted } from "./removable";
import { checkRollback } from "./rollbackCheck";

/** What {@link Hosts} need. */
export interface HostsArgs {
  readonly config: ClusterConfig;
  readonly state: StackState;
  readonly clusterId: pulumi.Input<string>;
  /** The cluster's CA, by which a host recognizes the API servers that show it the roster. */
  readonly caCertificate: pulumi.Input<string>;
  /** Whether the stack has taken the cluster over, or is about to. */
  readonly isAdopted: boolean;
  /** Whether the workers are left out until {@link Hosts.withWorkers}, because a restore must bring the control plane back first. */
  readonly workersWait: boolean;
  /** The component whose children the hosts are. */
  readonly parent: pulumi.Resource;
}

/** The output of each host's last preflight, by the host's name. */
type PreflightOutputs = pulumi.Output<Readonly<Record<string, string>>>;

/** Machines that are checked together. */
interface CheckedMachines {
  readonly machines: readonly Machine[];
  readonly results: PreflightOutputs;
  /** Once this resource exists, every machine has passed its preflight, and no two machines conflict. */
  readonly ready: pulumi.Resource;
}

/** All hosts of a cluster. No host is changed before all have passed their preflights, except for workers that wait for a restore. */
export class Hosts {
  /** Once this resource exists, every host has passed its preflight, and no two hosts conflict. */
  readonly ready: pulumi.Resource;
  /** The output of each host's last preflight, by the host's name. */
  readonly results: PreflightOutputs;

  private readonly byName: ReadonlyMap<string, Host>;

  /** @param waiting the workers that wait for a restore, and are not registered yet. */
  private constructor(
    private readonly name: string,
    private readonly parent: pulumi.Resource,
    private readonly checked: CheckedMachines,
    hosts: readonly Host[],
    private readonly waiting: ReadonlyMap<string, HostArgs> = new Map(),
  ) {
    this.byName = new Map(hosts.map((host) => [host.name, host]));
    this.results = checked.results;
    this.ready = checked.ready;
  }

  /**
   * Registers the preflight and the preparation of all hosts.
   *
   * @param name the prefix of the logical names of all resources.
   */
  static async create(name: string, args: HostsArgs): Promise<Hosts> {
    const { config, state, workersWait, parent } = args;
    const postponed = await postponeFirewalls(state, config);
    const allHosts = hostEntriesOf(config.spec).map((entry) => ({
      ...hostArgsOf(entry, args),
      isFirewallPostponed: postponed.has(entry.host.name),
    }));
    const waiting = new Map(
      allHosts
        .filter(({ role }) => workersWait && role === "worker")
        .map((worker) => [worker.host.name, worker]),
    );
    const notWaiting = allHosts.filter(({ host }) => !waiting.has(host.name));
    const checked = await checkMachines(name, notWaiting, parent);
    const hosts = await prepareMachines(name, args, checked, postponed);
    registerLostHosts(name, args, checked.ready);
    warnOfMaintenance(allHosts);
    return new Hosts(name, parent, checked, hosts, waiting);
  }

  /** Whether {@link withWorkers} has anything to register. */
  get hasWaitingWorkers(): boolean {
    return this.waiting.size > 0;
  }

  /** Whether this entry of the stack file is a worker that is not registered yet. */
  waits({ name }: Pick<HostSpec, "name">): boolean {
    return this.waiting.has(name);
  }

  /**
   * Registers the preflight and the preparation of the workers that have waited.
   *
   * @param after what must have succeeded before any of them is contacted.
   * @returns all hosts.
   */
  async withWorkers(after: pulumi.Resource): Promise<Hosts> {
    const { name, parent } = this;
    const earlier = { ...this.checked, after };
    const checked = await checkMachines(name, [...this.waiting.values()], parent, earlier);
    const prepare = (machines: readonly Machine[], dependsOn: pulumi.Resource[]): Promise<Host[]> =>
      inBatches(
        machines,
        // `[]` stands for no resource that protects a takeover (see `prepareMachines`). Workers never wait in a takeover.
        (machine) => new Host(machine, claimMachine(machine, checked.ready), [], dependsOn),
        (host) => host.prepared,
      );
    // New workers come last, when the other workers' firewalls admit them.
    const admitted = await prepare(
      checked.machines.filter((machine) => !awaitsAdmission(machine)),
      [],
    );
    const admissions = admitted.map((host) => host.prepared);
    const newcomers = await prepare(checked.machines.filter(awaitsAdmission), admissions);
    return new Hosts(name, parent, checked, [...this.byName.values(), ...admitted, ...newcomers]);
  }

  /** The preparation of each host. */
  get prepared(): readonly pulumi.Resource[] {
    return [...this.byName.values()].map((host) => host.prepared);
  }

  /** The machine of each host. */
  get machines(): readonly Machine[] {
    return [...this.byName.values()].map((host) => host.machine);
  }

  /** The host of an entry of the stack file. */
  get({ name }: Pick<HostSpec, "name">): Host {
    const host = this.byName.get(name);
    if (host === undefined) throw new Error(`no host is called ${name}`);
    return host;
  }

  /** The hosts of several entries, in their order. */
  of(entries: readonly Pick<HostSpec, "name">[]): readonly Host[] {
    return entries.map((entry) => this.get(entry));
  }
}

/**
 * Registers the preflights of some hosts, and the resource that waits for all of them.
 *
 * @param earlier for workers that have waited for a restore: the hosts that were checked before, and what the workers wait for.
 */
async function checkMachines(
  name: string,
  hosts: readonly HostArgs[],
  parent: pulumi.Resource,
  earlier?: CheckedMachines & { readonly after: pulumi.Resource },
): Promise<CheckedMachines> {
  const machines = await inBatches(
    hosts,
    (args) => new Machine(`${name}-${args.host.name}`, args, { parent }, earlier?.after),
    (machine) => machine.preflight,
  );
  const results = checkTogether(machines, earlier);
  const preflights = machines.map(({ preflight }) => preflight);
  // Some machines have more checks: of the logins in `registries`, of a rollback of Kubernetes, and of the Nodes before a new firewall.
  const checks = [
    ...preflights,
    ...machines.flatMap((machine) => checkRegistries(machine) ?? []),
    ...machines.flatMap((machine) => checkRollback(machine) ?? []),
    ...(await checkFirewall(machines)),
  ];
  // All hosts wait for this one resource, whose random value is not used. If each host depended on every preflight, a thousand hosts would
  // have a million dependencies.
  const ready = new random.RandomId(
    `${name}-${earlier === undefined ? "hosts" : "workers"}-ready`,
    { byteLength: 4 },
    // `results.apply` adds a wait for the rechecks, which are not in `checks`: `results` only gets its value when they have passed.
    { parent, dependsOn: results.apply(() => checks), ignoreChanges: ["*"] },
  );
  return { machines, results, ready };
}

/**
 * Compares what all preflights have printed, and checks those hosts again that seem to conflict with others.
 *
 * @param earlier hosts that have passed before. They take part in the comparison, but are not checked again.
 * @returns the output of each host's last preflight, by name. The value is known when all hosts have passed.
 */
function checkTogether(machines: readonly Machine[], earlier?: CheckedMachines): PreflightOutputs {
  // Of two hosts with the same machine-id or hostname, the later one in the list is rechecked. So the hosts are sorted:
  // - Hosts in maintenance come first, because they cannot be rechecked.
  // - Members come before new hosts, so that the new host is the one that must change.
  // - Hosts that an earlier run has rechecked come last, because their first output may show a conflict that has since been fixed.
  const comparisonRank = ({ target, wasRechecked, wasPrepared }: Machine): number => {
    if (target.isOutOfReach) return 0;
    if (wasRechecked) return 3;
    return wasPrepared ? 1 : 2;
  };
  const hosts = [...machines].sort(
    (first, second) => comparisonRank(first) - comparisonRank(second),
  );
  const outputs = pulumi.all(hosts.map(({ preflight }) => preflight.stdout));
  const earlierResults: PreflightOutputs =
    earlier?.results ?? pulumi.output<Record<string, string>>({});
  return pulumi.all([outputs, earlierResults]).apply(([printed, earlierOutputs]) => {
    const earlierHosts = (earlier?.machines ?? []).map(({ name, role, address }) => ({
      name,
      role,
      address,
      printed: earlierOutputs[name] ?? "",
    }));
    const presentHosts = hosts.map(({ name, role, address, target, wasRechecked }, i) => {
      // A rechecked host's first output may be out of date. It is ignored if the host is in maintenance, and so cannot be asked again.
      const isOutdated = target.isOutOfReach && wasRechecked;
      return { name, role, address, printed: isOutdated ? "" : (printed[i] ?? "") };
    });
    for (const [i, host] of hosts.entries()) warnOfUsersFirewall(host, printed[i] ?? "");
    const conflicts = suspectedConflicts([...earlierHosts, ...presentHosts]);
    const results = hosts.map((host, i): [string, pulumi.Input<string>] => {
      const conflict = conflicts.get(host.name);
      // A host that was rechecked before keeps that step even without a conflict, because the recheck has the host's newer output.
      const needsRecheck = conflict !== undefined || host.wasRechecked;
      return [host.name, needsRecheck ? host.recheck(conflict ?? "").stdout : (printed[i] ?? "")];
    });
    return pulumi.output({ ...earlierOutputs, ...Object.fromEntries(results) });
  });
}

/** Registers the claim and the preparation of each checked machine: first a canary, then the others, and last the new hosts. */
async function prepareMachines(
  name: string,
  { config, state, caCertificate, isAdopted, parent }: HostsArgs,
  { machines, results, ready }: CheckedMachines,
  postponed: ReadonlySet<string>,
): Promise<Host[]> {
  // In a takeover, the resource of `protectAdopted` depends on all claims, and must exist before any preparation. So a takeover registers
  // all claims first. In any other cluster, `prepare` below registers each claim together with its host.
  const earlyClaims = new Map(
    isAdopted ? machines.map((machine) => [machine, claimMachine(machine, ready)]) : [],
  );
  const claimed = [...earlyClaims.values()].map(({ claim }) => claim);
  const protection = isAdopted ? [protectAdopted(name, config.spec, claimed, parent)] : [];
  const prepare = (machine: Machine, dependsOn: readonly pulumi.Resource[] = []): Host => {
    const claim = earlyClaims.get(machine) ?? claimMachine(machine, ready);
    const roster = machine.role === "worker" ? undefined : { results, caCertificate };
    return new Host(machine, claim, protection, dependsOn, roster);
  };

  // In a running cluster, the first control plane node is prepared before the other nodes, as a canary. It shows whether the new packages
  // and images are available, and whether containerd works with a new proxy.
  const { name: firstName } = firstControlPlaneOf(config.spec);
  const isCanary = (machine: Machine): boolean => machine.name === firstName && machine.wasPrepared;
  // With the setting `firewall`, a host drops the packets of a new host until its own preparation has added the new host to its rules.
  // `notAdmitted` are the new hosts that must wait for this.
  const notAdmitted = machines.filter(awaitsAdmission);
  const admitted = machines.filter((machine) => !awaitsAdmission(machine));
  const canaries = admitted.filter(isCanary).map((machine) => prepare(machine));
  const canariesPrepared = canaries.map((host) => host.prepared);
  const others = await inBatches(
    admitted.filter((machine) => !isCanary(machine)),
    (machine) => prepare(machine, isKubernetesNode(machine.role) ? canariesPrepared : []),
    (host) => host.prepared,
  );

  // New hosts come last, when the other hosts' firewalls admit them. Even the hosts that this run removes must admit them: a new etcd
  // member, for example, must reach the member that it replaces.
  const admissions = [...canaries, ...others].map((host) => host.prepared);
  if (notAdmitted.length > 0)
    admissions.push(
      ...admitOnRemovedHosts(state, config, postponed, { parent, dependsOn: [ready] }),
    );
  const newcomers = await inBatches(
    notAdmitted,
    (machine) => prepare(machine, admissions),
    (host) => host.prepared,
  );
  return [...canaries, ...others, ...newcomers];
}

/**
 * Registers the hosts that Pulumi must forget without contacting or erasing them. A host is lost if it has `gone: true`, or if its entry
 * was deleted and another entry, its successor, has its address.
 */
function registerLostHosts(name: string, args: HostsArgs, ready: pulumi.Resource): void {
  const { config, state, parent } = args;
  for (const entry of config.lostHosts) {
    new LostHost(`${name}-${entry.host.name}`, hostArgsOf(entry, args), ready, { parent });
  }
  const entries = [...hostEntriesOf(config.spec), ...config.lostHosts];
  for (const { name: hostName, successor } of supersededHosts(state, entries)) {
    // The deleted host has no entry, so it borrows that of its successor. Pulumi ignores a lost host's new inputs, so any entry will do.
    const entry = { ...successor, host: { ...successor.host, gone: true } };
    new LostHost(`${name}-${hostName}`, hostArgsOf(entry, args), ready, { parent });
  }
}

/** Builds a host's arguments. All hosts share `config`, but one of `formerLoadBalancer` may keep the settings of the old endpoint. */
function hostArgsOf(entry: HostEntry, { config, state, clusterId }: HostsArgs): HostArgs {
  return { ...entry, config: configOfHost(config, entry), state, clusterId };
}

/** Warns if a preflight has found the user's own firewall. Only new hosts get the warning: later runs would see the same stored output. */
function warnOfUsersFirewall({ name, role, args, wasPrepared }: Machine, printed: string): void {
  const advice = wasPrepared
    ? undefined
    : firewallAdvice({ name, role, printed }, args.config.spec);
  if (advice !== undefined) void pulumi.log.warn(advice);
}

/** Warns of the hosts in maintenance, in every run and every preview. */
function warnOfMaintenance(entries: readonly HostEntry[]): void {
  const names = entries.filter(({ host }) => host.maintenance).map(({ host }) => host.name);
  if (names.length === 0) return;
  const problem = `in maintenance: ${names.join(", ")}. Nothing contacts them, and no change reaches them.`;
  const fix =
    "when they are back, take `maintenance: true` out of their entries and run `pulumi up`";
  void pulumi.log.warn(failureText(problem, fix));
}
