import { setTimeout as sleep } from "node:timers/promises";

import { warningsIn, withoutWarnings } from "../../../components/programs/warnings";
import { existingEtcdParameters } from "../../../components/render/etcd/existingEtcd";
import { loadBalancerVerification } from "../../../components/render/loadBalancer/parameters";
import { endpointOf, managedLoadBalancerOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { sha256Of } from "../../../config/sha256";
import { guardExistingEtcd } from "../../shared/hosts/existingEtcd";
import { inPool } from "../../shared/hosts/pool";
import {
  availableLoadBalancersOf,
  chosenHosts,
  isNode,
  maintainedHostsOf,
  outageOf,
  parametersOf,
  type MaintainedHost,
} from "../../shared/hosts/maintainedHosts";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { Failure, Unreachable } from "../../shared/terminal/failure";
import { withProgress } from "../../shared/terminal/progress";
import type { NodeTurns } from "../../shared/turns/nodeTurns";
import { requireProof } from "../status/probe";
import { askNeeds, needsWork, type Needs } from "./needs";

/** What to do on each host. */
export interface MaintenanceOptions {
  /** The wanted hosts; empty for all. */
  readonly names: readonly string[];
  /** Whether to install all updates of the operating system, and not only those that it holds back for this command. */
  readonly packages: boolean;
  /** Whether to reboot hosts that do not need it, too. */
  readonly always: boolean;
}

/** How long to wait for a host that reboots, and between two attempts to connect to it, in milliseconds. */
export interface RebootWait {
  readonly limit: number;
  readonly pause: number;
}
const defaultRebootWait: RebootWait = { limit: 20 * 60_000, pause: 2000 };

/**
 * Maintains the hosts of a stack, one at a time. All that must outlive an interruption is on the hosts and the Nodes, so the next call continues.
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
  const all = maintainedHostsOf(spec);
  const wanted = chosenHosts(all, options.names);
  const { plans, failures } = await withProgress("asking the hosts what they need", planAll());
  // The API may be down until an interrupted host is back.
  const inTurn = await turns.unfinished().catch((error: unknown): string[] => {
    if (error instanceof Failure) return [];
    throw error;
  });
  // Also hosts that are not wanted now.
  for (const host of all) {
    const begun = plans.get(host.name)?.begun;
    if (begun === undefined || !(begun || inTurn.includes(host.name))) continue;
    print(`${host.name}: an earlier call was interrupted here`);
    await finish(host, begun);
    print(`${host.name}: back in service`);
  }
  if (failures.length > 0) {
    throw new Failure(
      `${failures.join("\n")}\n  fix: if a host is rebooting, wait; otherwise bring it back, or set \`maintenance: true\` in its entry; nothing else was changed`,
    );
  }
  if (options.always) await askForReboots();
  for (const [i, host] of wanted.entries()) {
    try {
      await maintainHost(host);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const left = wanted.slice(i).map(({ name }) => name);
      throw new Failure(
        `${error.message}\nstopped; the same command continues here. Not done: ${left.join(", ")}`,
      );
    }
  }
  // Also if no host needed anything: the call before may have failed here.
  await requireProof(spec, hosts, print).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(
      `${error.message}\nthe maintenance of the hosts is done; \`kubeadm-ha status --probe\` repeats this smoke test`,
    );
  });

  /** The plans of all hosts that answer, and why wanted ones do not: this is noticed before another host is out of service. */
  async function planAll(): Promise<{ plans: ReadonlyMap<string, Needs>; failures: string[] }> {
    const plans = new Map<string, Needs>();
    const failures: string[] = [];
    await inPool(all, async (host) => {
      try {
        plans.set(host.name, await askNeeds(hosts, host, { ...ofRound(), REBOOT: "needed" }));
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        if (wanted.includes(host)) failures.push(error.message);
      }
    });
    return { plans, failures };
  }

  function ofRound(): { readonly PACKAGES: "no"; readonly ROUND: string } {
    const names = wanted.map(({ name }) => name).join(" ");
    return { PACKAGES: "no", ROUND: sha256Of(names) };
  }

  /** The last host is asked last: if it was asked before, then all were, and those that no longer know it have been rebooted. */
  async function askForReboots(): Promise<void> {
    const last = wanted.slice(-1);
    if (last.some(({ name }) => plans.get(name)?.asked === true)) {
      return print(
        "continuing an interrupted `--reboot always`: hosts that it has rebooted are not rebooted again",
      );
    }
    for (const group of [wanted.slice(0, -1), last]) {
      await inPool(group, (host) => askNeeds(hosts, host, { ...ofRound(), REBOOT: "ask" }));
    }
  }

  async function maintainHost(host: MaintainedHost): Promise<void> {
    const { name } = host;
    const packages = options.packages ? "yes" : "held";
    const planning = askNeeds(hosts, host, {
      PACKAGES: packages,
      REBOOT: options.always ? "always" : "needed",
    });
    const plan = await withProgress(
      `${name}: looking for updates and a reason to reboot`,
      planning,
    );
    const { restarts = [] } = plan;
    if (!needsWork(plan)) return print(`${name}: nothing to do`);
    const begin = Date.now();
    const outage = outageOf(spec, host);
    if (outage !== undefined) {
      print(`${name}: warning: ${outage}, so the API is unavailable while it restarts`);
    }
    await verifyLoadBalancers(host);
    await guardExistingEtcd(spec, hosts, name, "restart");
    if (isNode(host)) {
      print(`${name}: draining`);
      await turns.begin(name, "drain");
    }
    if (plan.updates > 0) print(`${name}: installing package updates: ${plan.updates}`);
    if (!plan.reboot && restarts.length > 0) print(`${name}: restarting ${restarts.join(", ")}`);
    try {
      const beginning = hosts.run(name, "begin-maintenance", {
        ...parametersOf(spec, host),
        ...existingEtcdParameters(spec),
        PACKAGES: plan.updates > 0 ? packages : "no",
        REBOOT: options.always ? "yes" : "no",
        DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
        PORT: String(endpointOf(spec).port),
      });
      const what = plan.updates > 0 ? "leaving service and updating" : "leaving service";
      const printed = await withProgress(`${name}: ${what}`, beginning);
      if (printed !== "") print(`${name}: rebooting`);
    } catch (error) {
      if (!(error instanceof Unreachable)) await returnToService(host);
      throw error;
    }
    await finish(host);
    print(`${name}: back in service after ${Math.round((Date.now() - begin) / 1000)} s`);
  }

  /** After a failure, which is reported, whatever becomes of this. */
  async function returnToService(host: MaintainedHost): Promise<void> {
    try {
      const { begun } = await askNeeds(hosts, host, { PACKAGES: "no", REBOOT: "needed" });
      await finish(host, begun);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }

  /**
   * Waits until a host has rebooted, if it does, and works. Then it returns to service, and its applications are awaited.
   *
   * @param hasLeft whether the host itself has left service, and not only its pods.
   */
  async function finish(host: MaintainedHost, hasLeft = true): Promise<void> {
    const { name, role } = host;
    if (hasLeft) {
      await withProgress(`${name}: waiting until it works`, waitFor(host));
      await hosts.run(name, "end-maintenance", { ROLE: role });
    }
    if (isNode(host)) await turns.end(name, "drain");
  }

  async function waitFor(host: MaintainedHost): Promise<void> {
    const { name } = host;
    const deadline = Date.now() + wait.limit;
    for (;;) {
      const said = await hosts.run(name, "verify-host", parametersOf(spec, host)).catch(reasonOf);
      warningsIn(said).forEach((text) => print(`warning: ${text}`));
      const waits = withoutWarnings(said);
      if (waits === "") break;
      if (Date.now() > deadline) {
        throw new Failure(
          `${name}: has not come back from its reboot within ${wait.limit / 60_000} minutes: ${waits.trim()}\n` +
            "  fix: look at the console of this machine",
        );
      }
      await sleep(wait.pause);
    }
    await guardExistingEtcd(spec, hosts, name, "return");
    await verifyLoadBalancers(host);
  }

  /** Every load balancer must reach every API server before and after a host that serves the API restarts. */
  async function verifyLoadBalancers({ role }: MaintainedHost): Promise<void> {
    const balancer = managedLoadBalancerOf(spec);
    if (balancer === undefined || (role !== "control-plane" && role !== "load-balancer")) return;
    const parameters = loadBalancerVerification(balancer, spec);
    await Promise.all(
      availableLoadBalancersOf(spec).map((name) =>
        hosts.run(name, "verify-load-balancer", parameters),
      ),
    );
  }
}

/** Why a host cannot be reached. @throws every other error. */
function reasonOf(error: unknown): string {
  if (error instanceof Unreachable) return error.message;
  throw error;
}
