// The work of `kubeadm-ha maintenance`. Each host in turn is drained, updated, and rebooted or restarted, and must work again before the
// next host begins.
//
// A host goes through the steps `begin-maintenance` (leave service, update, reboot), `verify-host` and `end-maintenance`. A "call" is one
// execution of the command.
import { setTimeout as sleep } from "node:timers/promises";

import { warningsIn, withoutWarnings } from "../../../components/programs/warnings";
import { existingEtcdParameters } from "../../../components/render/etcd/existingEtcd";
import { loadBalancerVerification } from "../../../components/render/loadBalancer/parameters";
import { servedPortsParameter } from "../../../components/render/turns/servedPorts";
import { asFailure, Failure, ignoreFailure } from "../../../config/common/failure";
import { sha256Of } from "../../../config/common/sha256";
import { endpointOf, managedLoadBalancerOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { requireSmokeTest } from "../../shared/health/probe";
import { guardExistingEtcd } from "../../shared/hosts/existingEtcd";
import {
  availableLoadBalancersOf,
  chosenHosts,
  isNode,
  maintainedHostsOf,
  outageOf,
  maintenanceParametersOf,
  type MaintainedHost,
} from "../../shared/hosts/maintainedHosts";
import { inPool } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { withProgress } from "../../shared/terminal/progress";
import type { NodeTurns } from "../../shared/turns/nodeTurns";
import { askNeeds, mayReboot, needsWork, type Needs } from "./needs";

/** What to do on each host. */
export interface MaintenanceOptions {
  /** The names of the hosts to maintain, which this file calls the "wanted" hosts; empty for all. */
  readonly names: readonly string[];
  /** Whether to install all package updates. Otherwise, only the packages that automatic updates leave to this command are updated. */
  readonly packages: boolean;
  /** Whether to reboot every wanted host, even without need: `--reboot always`. */
  readonly always: boolean;
}

/** How long to wait for a host that reboots, and between two attempts to connect to it, in milliseconds. */
export interface RebootWait {
  readonly limit: number;
  readonly pause: number;
}
const defaultRebootWait: RebootWait = { limit: 20 * 60_000, pause: 2000 };

/**
 * Maintains the hosts of a stack, one at a time. The hosts and their Nodes record the progress, so a call continues an interrupted call.
 *
 * @param print gets a line for each thing that happens.
 * @throws Failure at the first host that cannot be maintained, and if the cluster does not work in the end.
 */
export async function maintain(
  spec: Spec,
  options: MaintenanceOptions,
  hosts: Pick<StackHosts, "run">,
  turns: Pick<NodeTurns, "begin" | "end" | "unfinished">,
  print: (line: string) => void,
  wait: RebootWait = defaultRebootWait,
): Promise<void> {
  const maintenance = new Maintenance(spec, options, hosts, turns, print, wait);
  const survey = await withProgress("asking the hosts what they need", maintenance.askAllHosts());
  await maintenance.finishInterruptedHosts(survey);
  requireAnswers(survey);
  if (options.always) await maintenance.markForReboots(survey);
  await maintenance.maintainWantedHosts();
  // The smoke test also runs if no host needed anything, because the previous call may have failed in its smoke test.
  await requireSmokeTest(spec, hosts, print).catch(stopWith(repeatSmokeTest));
}

const repeatSmokeTest =
  "the maintenance of the hosts is done; `kubeadm-ha status --probe` repeats this smoke test";

/** What each host needs, or why it has not answered. */
interface NeedsOfHosts {
  /** The answer of each host that has answered, by the host's name. */
  readonly needsByHost: ReadonlyMap<string, Needs>;
  /** The errors of the hosts that are to be maintained. Other hosts may fail to answer. */
  readonly failures: readonly string[];
}

/** Stops for a wanted host that does not answer, before another host is taken out of service. */
function requireAnswers({ failures }: NeedsOfHosts): void {
  if (failures.length === 0) return;
  throw new Failure(failures.join("\n"), {
    fix: "if a host is rebooting, wait; otherwise bring it back, or set `maintenance: true` in its entry; nothing else was changed",
  });
}

/** Returns an error handler that throws the failure again, with a further line. */
function stopWith(line: string): (error: unknown) => never {
  return (error) => {
    throw new Failure(`${asFailure(error).message}\n${line}`);
  };
}

/** The phases of one call of {@link maintain}. */
class Maintenance {
  private readonly wanted: readonly MaintainedHost[];

  constructor(
    private readonly spec: Spec,
    private readonly options: MaintenanceOptions,
    private readonly hosts: Pick<StackHosts, "run">,
    private readonly turns: Pick<NodeTurns, "begin" | "end" | "unfinished">,
    private readonly print: (line: string) => void,
    private readonly wait: RebootWait,
  ) {
    this.wanted = chosenHosts(maintainedHostsOf(spec), options.names);
  }

  /** Asks every host, also those that are not wanted, because an interrupted call may have left any host out of service. */
  async askAllHosts(): Promise<NeedsOfHosts> {
    const needsByHost = new Map<string, Needs>();
    const failures: string[] = [];
    await inPool(maintainedHostsOf(this.spec), async (host) => {
      const answer = await this.askWithoutUpdates(host, "needed").catch(asFailure);
      if (!(answer instanceof Failure)) needsByHost.set(host.name, answer);
      else if (this.wanted.some(({ name }) => name === host.name)) failures.push(answer.message);
    });
    return { needsByHost, failures };
  }

  /** Returns the hosts of an interrupted call to service, even if they are not wanted now. */
  async finishInterruptedHosts({ needsByHost }: NeedsOfHosts): Promise<void> {
    // An error is ignored here, because the API may be down until an interrupted host is back.
    const drainedNodes = (await this.turns.unfinished().catch(ignoreFailure)) ?? [];
    for (const host of maintainedHostsOf(this.spec)) {
      const needs = needsByHost.get(host.name);
      if (needs === undefined) continue;
      // A host is out of service from `begin-maintenance` to `end-maintenance`. A node is drained before the first step and uncordoned
      // after the second, so an interrupted call may also have left a node that is only drained.
      const hasLeftService = needs.begun;
      if (!hasLeftService && !drainedNodes.includes(host.name)) continue;
      this.print(`${host.name}: an earlier call was interrupted here`);
      await this.finish(host, hasLeftService);
      this.print(`${host.name}: back in service`);
    }
  }

  /**
   * For `--reboot always`, marks each wanted host with a file that a reboot removes. If this call is interrupted, the marks tell the next
   * call which hosts have yet to reboot.
   */
  async markForReboots({ needsByHost }: NeedsOfHosts): Promise<void> {
    // The last host gets its mark after all others, and reboots last. If it still has the mark, an interrupted call has marked all hosts.
    // Marking them again would repeat the reboots that are done.
    const lastHost = this.wanted.at(-1);
    if (lastHost === undefined) return;
    const isLastHostMarked = needsByHost.get(lastHost.name)?.asked === true;
    if (isLastHostMarked) {
      return this.print(
        "continuing an interrupted `--reboot always`: hosts that it has rebooted are not rebooted again",
      );
    }
    for (const group of [this.wanted.slice(0, -1), [lastHost]])
      await inPool(group, (host) => this.askWithoutUpdates(host, "ask"));
  }

  async maintainWantedHosts(): Promise<void> {
    for (const [i, host] of this.wanted.entries()) {
      const remaining = this.wanted.slice(i).map(({ name }) => name);
      const stopped = `stopped; the same command continues here. Not done: ${remaining.join(", ")}`;
      await this.maintainHost(host).catch(stopWith(stopped));
    }
  }

  /** Asks a host what it needs, apart from updates. With `REBOOT` set to `ask`, the host also marks itself for a reboot. */
  private askWithoutUpdates(host: MaintainedHost, REBOOT: "needed" | "ask"): Promise<Needs> {
    // `ROUND` identifies the set of wanted hosts. A mark for a reboot only counts if it was made for the same set.
    const ROUND = sha256Of(this.wanted.map(({ name }) => name).join(" "));
    return askNeeds(this.hosts, host, { PACKAGES: "no", REBOOT, ROUND });
  }

  private async maintainHost(host: MaintainedHost): Promise<void> {
    const { spec, options, hosts, print } = this;
    const { name } = host;
    const PACKAGES = options.packages ? "yes" : "held";
    const asking = askNeeds(hosts, host, {
      PACKAGES,
      REBOOT: options.always ? "always" : "needed",
    });
    const needs = await withProgress(`${name}: looking for updates and a reason to reboot`, asking);
    const { restarts = [] } = needs;
    if (!needsWork(needs)) return print(`${name}: nothing to do`);
    const startTime = Date.now();
    const outageReason = outageOf(spec, host);
    if (outageReason !== undefined)
      print(`${name}: warning: ${outageReason}, so the API is unavailable while it restarts`);
    await this.verifyLoadBalancers(host);
    // If the user manages etcd, a member may run on this host.
    await guardExistingEtcd(spec, hosts, name, "restart");
    if (isNode(host)) {
      print(`${name}: draining`);
      await this.turns.begin(name, "drain", { reboots: mayReboot(needs, options) });
    }
    if (needs.updates > 0) print(`${name}: installing package updates: ${needs.updates}`);
    if (!needs.reboot && restarts.length > 0) print(`${name}: restarting ${restarts.join(", ")}`);
    try {
      // This step takes the host out of service, installs the updates, and then reboots or restarts the outdated services.
      // With `REBOOT: "no"`, the host still reboots if it needs to. The step prints something only if the host reboots.
      const beginning = hosts.run(name, "begin-maintenance", {
        ...maintenanceParametersOf(spec, host),
        ...existingEtcdParameters(spec),
        ...servedPortsParameter(spec, name),
        PACKAGES: needs.updates > 0 ? PACKAGES : "no",
        REBOOT: options.always ? "yes" : "no",
        DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
        PORT: String(endpointOf(spec).port),
      });
      const what = needs.updates > 0 ? "leaving service and updating" : "leaving service";
      const isRebooting = (await withProgress(`${name}: ${what}`, beginning)) !== "";
      if (isRebooting) print(`${name}: rebooting`);
    } catch (error) {
      // The host is returned to service if it can be reached. The first failure is reported, whether or not that works.
      const isUnreachable = error instanceof Failure && error.isUnreachable;
      if (!isUnreachable) await this.returnToService(host).catch(ignoreFailure);
      throw error;
    }
    await this.finish(host);
    print(`${name}: back in service after ${Math.round((Date.now() - startTime) / 1000)} s`);
  }

  /** Returns a host to service after `begin-maintenance` has failed. Only the host knows whether it had left service by then. */
  private async returnToService(host: MaintainedHost): Promise<void> {
    const { begun } = await askNeeds(this.hosts, host, { PACKAGES: "no", REBOOT: "needed" });
    await this.finish(host, begun);
  }

  /**
   * Waits until a host has rebooted, if it does, and works. Then returns the host to service, and waits for its applications.
   *
   * @param hasLeftService whether the host itself has left service. If not, the node was only drained.
   */
  private async finish(host: MaintainedHost, hasLeftService = true): Promise<void> {
    const { name, role } = host;
    if (hasLeftService) {
      await withProgress(`${name}: waiting until it works`, this.waitFor(host));
      await this.hosts.run(name, "end-maintenance", { ROLE: role });
    }
    if (isNode(host)) await this.turns.end(name, "drain");
  }

  /** Waits until a host is back, and its part of the cluster works. */
  private async waitFor(host: MaintainedHost): Promise<void> {
    const { spec, hosts, wait } = this;
    const { name } = host;
    const deadline = Date.now() + wait.limit;
    for (;;) {
      // Once the host works, the step prints only warnings. Any other output, such as `rebooting` or ssh's error, is a reason to wait.
      const output = await hosts
        .run(name, "verify-host", maintenanceParametersOf(spec, host))
        .catch(unreachableReasonOf);
      warningsIn(output).forEach((text) => this.print(`warning: ${text}`));
      const waitingFor = withoutWarnings(output);
      if (waitingFor === "") break;
      if (Date.now() > deadline) {
        throw new Failure(
          `${name}: has not come back from its reboot within ${wait.limit / 60_000} minutes: ${waitingFor.trim()}`,
          "look at the console of this machine",
        );
      }
      await sleep(wait.pause);
    }
    await guardExistingEtcd(spec, hosts, name, "return");
    await this.verifyLoadBalancers(host);
  }

  /** Checks that every load balancer reaches every API server. It runs before and after a control plane node or load balancer restarts. */
  private async verifyLoadBalancers({ role }: MaintainedHost): Promise<void> {
    const { spec, hosts } = this;
    const balancer = managedLoadBalancerOf(spec);
    if (balancer === undefined || (role !== "control-plane" && role !== "load-balancer")) return;
    const values = loadBalancerVerification(balancer, spec);
    const balancers = availableLoadBalancersOf(spec);
    await inPool(balancers, (name) => hosts.run(name, "verify-load-balancer", values));
  }
}

/** Returns why a host cannot be reached, which is expected during a reboot. Every other error is thrown again. */
function unreachableReasonOf(error: unknown): string {
  if (error instanceof Failure && error.isUnreachable) return error.message;
  throw error;
}
