// Measures what applications notice when `kubeadm-ha drill node` disconnects a node. The measuring is done on a host, by the step
// `watch-drill`, whose parameter ACTION says what to do. drill/command.ts calls the methods below in the order in which they stand here.
import { Failure } from "../../../config/common/failure";
import type { Spec } from "../../../config/schema/spec";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { withProgress } from "../../shared/terminal/progress";
import {
  costLines,
  costsIn,
  crowdedIn,
  crowdedLines,
  watchValues,
  type ApplicationCosts,
} from "./applications";
import type { PlannedFault } from "./faults";

/** For how many seconds the test clients may run before the fault begins. */
const leadSeconds = 60;

/** Watches test applications from a control plane node that stays up. One of them has a single replica, on the node that fails. */
export class NodeDrill {
  /** The name of the control plane node that runs `watch-drill`. */
  private readonly watcher: string;
  /** Cancels the removal of the test pods that {@link begin} has scheduled for the end of this process. */
  private cancelCleanup?: () => void;
  /** The result of {@link report}: how long DNS, a Service and the single replica were unavailable. */
  private costs?: ApplicationCosts;

  /**
   * @param node the node to take away; `undefined` in a dry run for all nodes.
   * @throws Failure if no other control plane node can watch.
   */
  constructor(
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "run" | "runAtExit">,
    private readonly node: string | undefined,
  ) {
    const watcher = spec.controlPlanes.find(
      ({ name, maintenance }) => !maintenance && name !== node,
    );
    if (watcher === undefined)
      throw new Failure(
        `without ${node} the cluster would have no API server; no fault was caused`,
      );
    this.watcher = watcher.name;
  }

  /** Returns lines that name the user's "crowded" applications. All their Ready pods are on one node, whose loss would interrupt them. */
  async crowdedApplications(): Promise<string[]> {
    const printed = await this.hosts.run(this.watcher, "watch-drill", { ACTION: "list" });
    return crowdedLines(crowdedIn(printed), this.node);
  }

  /** Creates the test pods, and starts their clients. {@link report} removes both, or else the end of this process does. */
  async begin({ host, seconds }: PlannedFault): Promise<void> {
    const { spec, hosts, watcher } = this;
    this.cancelCleanup = hosts.runAtExit(watcher, "watch-drill", { ACTION: "end" });
    const values = watchValues(spec, host, seconds + leadSeconds);
    await withProgress("starting test pods", hosts.run(watcher, "watch-drill", values));
  }

  /** Waits until the single replica has been replaced, or until the fault ends. Then prints the downtimes, and removes the test pods. */
  async report({ seconds }: PlannedFault, print: (line: string) => void): Promise<void> {
    const { hosts, watcher } = this;
    // The watch ends three seconds before the node returns, because the old replica could then answer from there.
    const values = { ACTION: "report", LIMIT_SECONDS: String(seconds - 3) } as const;
    const printed = await withProgress(
      "waiting until Kubernetes has replaced a pod",
      hosts.run(watcher, "watch-drill", values),
    );
    this.costs = costsIn(printed);
    for (const line of costLines(this.costs)) print(line);
    await hosts.run(watcher, "watch-drill", { ACTION: "end" });
    this.cancelCleanup?.();
  }

  /** @throws Failure if the single replica has not come back during the fault. */
  requireReplica(): void {
    if (this.costs?.replica !== undefined) return;
    throw new Failure(
      "no other node has replaced the test pod during the fault",
      "see whether the other nodes take pods, and `kubectl -n kube-system get events`",
    );
  }
}
