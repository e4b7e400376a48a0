// The course of `kubeadm-ha drill`: cause a fault on purpose, measure the API's downtime, and check that the cluster recovers.
import { setTimeout as sleep } from "node:timers/promises";

import { Failure } from "../../../config/common/failure";
import { problemLines, type Status } from "../../shared/health/status";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { withProgress } from "../../shared/terminal/progress";
import type { Client } from "./client";
import type { PlannedFault } from "./faults";

/** Time limits of a drill, in seconds. */
export const limits = {
  /** How long to wait for a healthy cluster before the fault, so that one slow answer does not make the command refuse the drill. */
  health: 15,
  /** For how long writes may fail before the drill counts as failed. */
  downtime: 10,
  /** How long the cluster may take to recover after the fault. */
  recovery: 300,
} as const;

/** What a drill needs. */
export interface DrillContext {
  readonly hosts: Pick<StackHosts, "run">;
  /** The clients on this machine that keep writing to the API. */
  readonly clients: readonly Pick<Client, "problem" | "downtimeSince">[];
  /** Waits until the cluster is healthy, at most until `deadline` (milliseconds since 1970). It returns the last status either way. */
  readonly waitForHealth: (deadline: number) => Promise<Status>;
  /** Runs the smoke test. @throws Failure if the cluster does not work. */
  readonly requireSmokeTest: () => Promise<void>;
  /** This optional function is called when the fault has begun. It reports what applications notice of the fault. */
  readonly watch?: (() => Promise<void>) | undefined;
  readonly print: (line: string) => void;
}

/**
 * Causes a fault while clients write, and waits until the cluster is healthy again and test pods work in it.
 *
 * @throws Failure if the fault could not begin, if writes failed for too long, or if the cluster does not recover.
 */
export async function runDrill(
  { host, parameters, seconds }: PlannedFault,
  { hosts, clients, waitForHealth, requireSmokeTest, watch, print }: DrillContext,
): Promise<void> {
  await requireWrites(clients);
  const begin = Date.now();
  const secondsSinceBegin = (): string => ((Date.now() - begin) / 1000).toFixed(0);
  // The step returns at once, and the host itself ends the fault after `DURATION` seconds.
  await hosts.run(host, "begin-drill", { ...parameters, DURATION: String(seconds) });
  print(`${host}: the fault has begun`);
  await watch?.();
  await withProgress(
    `${host}: the fault lasts ${seconds} s`,
    sleep(begin + seconds * 1000 - Date.now()),
  );
  const status = await withProgress(
    "waiting until the cluster is healthy",
    waitForHealth(Date.now() + limits.recovery * 1000),
  );
  const downtime = Math.max(...clients.map((client) => client.downtimeSince(begin)));
  print(`downtime: ${downtime.toFixed(1)} s`);
  if (status.state !== "healthy") {
    throw new Failure(
      `${secondsSinceBegin()} s after the fault began, the cluster still has problems:\n${problemLines(status.problems)}`,
    );
  }
  const recoverySeconds = secondsSinceBegin();
  await requireSmokeTest();
  print(`healthy after ${recoverySeconds} s`);
  if (downtime > limits.downtime)
    throw new Failure(`the API accepted no writes for more than ${limits.downtime} s`);
}

/** Waits up to ten seconds until each client has written once. @throws Failure if a client cannot write. */
async function requireWrites(clients: DrillContext["clients"]): Promise<void> {
  const deadline = Date.now() + 10_000;
  for (;;) {
    const problem = clients.map((client) => client.problem).find((text) => text !== undefined);
    if (problem === undefined) return;
    if (Date.now() > deadline) {
      throw new Failure(
        `this machine cannot write to the Kubernetes API, so no fault was caused: ${problem}`,
        "run the drill where kubectl reaches the cluster",
      );
    }
    await sleep(100);
  }
}
