// Lets one disruptive operation at a time work on a cluster (docs/develop/design.md#the-clusters-lock). The lock is a Kubernetes Lease,
// which this class takes and renews over SSH on a control plane node. The CLI uses it too, so it must not load Pulumi's library.
//
// A command calls `take` once, `confirm` before each disruptive step, and `close` at its end. The command that has the lock is its
// "holder". A holder that fails or is killed leaves its name in the Lease, and its steps may still run on the hosts. The next holder sees
// that name, and waits for those steps.
import { setTimeout as pause } from "node:timers/promises";

import { failureText } from "../../config/common/failure";
import { sshClientFault } from "../ssh/clientFault";
import { printableLine } from "../text/printable";
import { holderText, newHolder, type HeldLock } from "./holder";
import { awaitLeftWork, type LockReporter } from "./leftWork";
import type { LockHost } from "./lockHosts";

/** The times of a lock, in milliseconds. */
export interface LockTimes {
  /** How long the Lease of a killed holder lasts. */
  readonly lease: number;
  /** The interval between two renewals. */
  readonly renewal: number;
  /** The interval between two polls while the lock waits. */
  readonly pause: number;
  /** How long to wait for hosts that still run a step of the previous holder. */
  readonly work: number;
}

const usualTimes: LockTimes = { lease: 45_000, renewal: 10_000, pause: 2_000, work: 600_000 };

/** What a {@link ClusterLock} needs. */
export interface LockOptions extends LockReporter {
  /** The command that wants the lock, such as `kubeadm-ha maintenance`. */
  readonly operation: string;
  /** Returns the hosts to ask. It is called for each request, because the caller may learn of more hosts. */
  readonly hosts: () => readonly LockHost[];
  /** Turns a message into the error that the lock throws to stop the caller. */
  readonly refusal: (text: string) => Error;
  /** The holder's name, if a parent process has the lock already. That process also releases the lock. */
  readonly inherited?: string | undefined;
  readonly times?: LockTimes;
}

/**
 * A host's answer to a request for the Lease (`take_cluster_lock` in cluster-lock.sh). `taken` means that we have the Lease now, and `held`
 * that another operation has it. `holder` is the name that the Lease had before the request, and `renewed` the time of its last renewal.
 */
type LockAnswer =
  (HeldLock & { readonly state: "taken" | "held"; readonly renewed: string }) | Unavailable;

/** No control plane node could take the lock. */
interface Unavailable {
  readonly state: "unavailable";
  readonly reasons: readonly string[];
  /** Whether any node was reached over SSH, and has asked the API. If so, the API is what has failed, and not `ssh`. */
  readonly hasAskedApi: boolean;
}

/** The lock of one cluster. It is renewed in the background from {@link take} until {@link close}, or until the process ends. */
export class ClusterLock {
  /** This caller's name in the Lease. It says who runs which command, and other callers show it when they are refused. */
  readonly holder: string;

  private readonly times: LockTimes;
  /** The control plane node that answered last. It is asked first. */
  private lastAnsweringNode: string | undefined;
  /** When the last request for the Lease was sent, as `Date.now()`. */
  private askedAt = 0;
  /** The renewal that is in flight, if any. The timer and `confirm` both wait for it, instead of sending a second request. */
  private pendingRenewal: Promise<LockAnswer> | undefined;
  /** The timer is `undefined` before `take` and after `close`. */
  private renewalTimer: NodeJS.Timeout | undefined;
  /** Whether steps may still run on the hosts. If that is true at the release, the Lease keeps our name, and the next holder waits. */
  private mayHaveUnfinishedSteps = false;
  /** A description of the operation that has taken the lock away from this one. */
  private successor: string | undefined;

  constructor(private readonly options: LockOptions) {
    this.holder = options.inherited ?? newHolder(options.operation);
    this.times = options.times ?? usualTimes;
  }

  /**
   * Takes the lock, and waits for the steps that an unfinished operation has left running. If the API or `ssh` does not work, there is no
   * lock, and the caller continues with a warning.
   *
   * @returns whether the caller has the lock.
   * @throws the refusal if another operation is under way.
   */
  async take(): Promise<boolean> {
    const answer = await this.askUntilDecided();
    // The renewals also start if the lock is unavailable, so that the Lease is taken as soon as the API works again.
    this.renewalTimer = setInterval(() => void this.renew(), this.times.renewal).unref();
    // This listener must be first: other exit listeners delete the files that `ssh` needs.
    process.prependOnceListener("exit", this.atExit);
    if (answer.state === "unavailable") {
      this.options.warn(withoutLockWarning(answer));
      return false;
    }
    // The answer names who had the Lease before. That name is empty if the previous holder has finished.
    const followsUnfinishedHolder = answer.holder !== "" && answer.holder !== this.holder;
    if (followsUnfinishedHolder) await this.awaitPreviousHolder(answer);
    return true;
  }

  /**
   * Checks that the caller still has the lock. Call it before each step that disturbs the cluster.
   *
   * @param stopsIfLockIsLost with `false`, nothing is checked or thrown. The call then only records that a step is about to run.
   * @throws the refusal if another operation has taken the lock meanwhile.
   */
  async confirm(stopsIfLockIsLost = true): Promise<void> {
    this.mayHaveUnfinishedSteps = true;
    if (!stopsIfLockIsLost) return;
    // Timers do not run while a laptop sleeps, so the Lease may have expired. If a renewal was missed, the Lease is requested now.
    if (Date.now() - this.askedAt > 2 * this.times.renewal) await this.renew();
    if (this.successor === undefined) return;
    throw this.refusal(
      `stopped, because the cluster's lock now belongs to ${this.successor}`,
      `when that has ended, run \`${this.options.operation}\` again, which goes on here`,
    );
  }

  /** Releases the lock. @param hasFinished whether the operation has succeeded. If not, the next holder waits for its remaining steps. */
  close(hasFinished: boolean): void {
    if (this.renewalTimer === undefined) return;
    clearInterval(this.renewalTimer);
    this.renewalTimer = undefined;
    process.off("exit", this.atExit);
    if (hasFinished) this.mayHaveUnfinishedSteps = false;
    this.release();
  }

  private release(): void {
    // There is nothing to release if no node has ever answered, or if the lock is a parent process's.
    if (this.lastAnsweringNode === undefined || this.options.inherited !== undefined) return;
    // Both actions free the lock. `leave` keeps this holder's name in the Lease, and `end` removes the name.
    const request = this.request(this.mayHaveUnfinishedSteps ? "leave" : "end");
    // The request is synchronous, because it may run in an exit listener. Only two nodes are tried: the Lease also expires by itself.
    for (const host of this.controlPlanes().slice(0, 2)) {
      if (host.askSync(request)) return;
    }
  }

  private readonly atExit = (code: number): void => this.close(code === 0);

  /** Requests the Lease. If another operation has it, this waits to see whether the holder lives and renews it, or is dead. */
  private async askUntilDecided(): Promise<LockAnswer> {
    const first = await this.requestLease();
    if (first.state !== "held") return first;
    let latest = first;
    const deadline = Date.now() + 2 * this.times.lease;
    this.options.say(`waiting to see whether this is under way: ${holderText(latest)}`);
    // A new time of renewal proves that the holder lives, and ends the wait with the refusal below.
    while (latest.renewed === first.renewed && Date.now() < deadline) {
      await pause(this.times.pause);
      const answer = await this.requestLease();
      if (answer.state === "taken") return answer;
      if (answer.state === "held") latest = answer;
      // While the API does not answer, the other holder may still be at work. So only the deadline lets the caller go on without the lock.
      if (answer.state === "unavailable" && Date.now() >= deadline) return answer;
    }
    throw this.refusal(
      `another operation is under way on this cluster: ${holderText(latest)}; nothing was changed`,
      `wait until it has ended, or stop it; then run \`${this.options.operation}\` again (kubeadm-ha/docs/operate/teams.md)`,
    );
  }

  /** Waits for the steps of the previous holder, which did not finish. */
  private async awaitPreviousHolder(held: HeldLock): Promise<void> {
    const former = holderText(held);
    const patience = { limit: this.times.work, pause: this.times.pause };
    // The action `look` makes a host say whether a step or a reboot is still under way there.
    const ask = (host: LockHost): ReturnType<LockHost["ask"]> => host.ask(this.request("look"));
    // If this process dies during the wait, the next holder must wait too.
    this.mayHaveUnfinishedSteps = true;
    const busy = await awaitLeftWork(this.options.hosts(), ask, {
      ...this.options,
      former,
      patience,
    });
    if (busy.length > 0) {
      throw this.refusal(
        `still at work for ${former}: ${busy.join(", ")}; nothing was changed`,
        `see \`kubeadm-ha logs ${busy[0]}\`, and try again when that step or reboot has ended`,
      );
    }
    this.mayHaveUnfinishedSteps = false;
  }

  /** Renews the Lease, unless the lock is closed or lost. If another operation has the Lease, that operation is noted as `successor`. */
  private async renew(): Promise<void> {
    if (this.renewalTimer === undefined || this.successor !== undefined) return;
    this.pendingRenewal ??= this.requestLease().finally(() => (this.pendingRenewal = undefined));
    const answer = await this.pendingRenewal;
    if (answer.state === "held") this.successor = holderText(answer);
    // A renewal that was in flight during `close` may have taken the lock again.
    const wasClosedMeanwhile = this.renewalTimer === undefined;
    if (answer.state === "taken" && wasClosedMeanwhile) this.release();
  }

  /** Takes or renews the Lease through the first control plane node that reaches the API. */
  private async requestLease(): Promise<LockAnswer> {
    const reasons: string[] = [];
    let hasAskedApi = false;
    for (const host of this.controlPlanes()) {
      this.askedAt = Date.now();
      // The last line that is not empty is the answer: a state, and then either the holder and two times, or the reason for a failure.
      const fields = await host.ask(this.request("take")).then(
        (lines) => lines.findLast(([word]) => word !== "") ?? [],
        (error: Error) => ["failed", error.message],
      );
      const [state, holderOrReason = "", since = "", renewed = ""] = fields;
      if (state === "taken" || state === "held") {
        this.lastAnsweringNode = host.name;
        return { state, holder: holderOrReason, since, renewed };
      }
      hasAskedApi ||= state === "unavailable";
      reasons.push(`${host.name} (${printableLine(holderOrReason) || "no answer"})`);
    }
    return { state: "unavailable", reasons, hasAskedApi };
  }

  private refusal(problem: string, fix: string): Error {
    return this.options.refusal(failureText(problem, fix));
  }

  /** The control plane nodes, beginning with the node that answered last. */
  private controlPlanes(): readonly LockHost[] {
    const rank = ({ name }: LockHost): number => (name === this.lastAnsweringNode ? 0 : 1);
    return this.options
      .hosts()
      .filter(({ isControlPlane }) => isControlPlane)
      .toSorted((a, b) => rank(a) - rank(b));
  }

  /** Builds the parameters for the lock's script on a host. */
  private request(ACTION: "take" | "end" | "leave" | "look"): Parameters<LockHost["ask"]>[0] {
    const LEASE_SECONDS = String(Math.ceil(this.times.lease / 1000));
    return { ACTION, HOLDER: this.holder, LEASE_SECONDS };
  }
}

/** The warning for a caller that goes on without the lock. */
function withoutLockWarning({ reasons, hasAskedApi }: Unavailable): string {
  // If no node was reached, the cause may be on this machine.
  const fault = hasAskedApi ? undefined : sshClientFault();
  const failure = hasAskedApi
    ? "no API server stores it"
    : "no control plane can be asked with `ssh`";
  const cause = fault?.problem ?? `${failure}: ${reasons.join(", ")}`;
  const precaution = "make sure yourself that nobody else works on this cluster";
  const fix = fault === undefined ? precaution : `${fault.fix}; until then, ${precaution}`;
  return failureText(`going on without the cluster's lock, because ${cause}`, fix);
}
