import { kubernetesRepository, mirrorSource } from "../../../components/render/hosts/apt";
import type { Values } from "../../../components/steps/steps";
import { asFailure, Failure } from "../../../config/common/failure";
import { adoptionDigestOf, hasEtcd, type HostEntry } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { inPool } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import type { ReleasedHosts } from "./hosts";

type Action = Values<"hand-over">["ACTION"];

/**
 * Does the work of `kubeadm-ha release`: hands the hosts of a stack over to plain kubeadm, while the cluster goes on running.
 *
 * The work has several phases, called actions. For each action the script hand-over.sh runs on the hosts, and must end on all of them
 * before the next action begins. docs/develop/design.md#releasing-a-cluster explains the order.
 */
export class Release {
  constructor(
    private readonly spec: Spec,
    private readonly released: ReleasedHosts,
    private readonly hosts: Pick<StackHosts, "run">,
    private readonly print: (line: string) => void,
  ) {}

  /** Checks that the hosts and the cluster can be released, and changes nothing. @throws Failure with the problems of all hosts. */
  async check(): Promise<void> {
    const closingLines = ["Nothing was changed."];
    await this.runAction(this.released.entries, "check", closingLines);
    await this.runAction(this.firstControlPlane, "check-cluster", closingLines);
  }

  /** Releases the cluster, or continues an interrupted release. @throws Failure with the problems of all hosts. */
  async run(): Promise<void> {
    const { entries } = this.released;
    const etcdMembers = entries.filter(({ role }) => hasEtcd(role, this.spec));
    // `mark` writes another cluster id into a host's marker, so that `pulumi destroy` no longer erases the host. A destroy in the middle of
    // that action would still erase the hosts that are not marked yet. So `hold` comes first, which makes `pulumi destroy` fail.
    await this.runAction(entries, "hold");
    await this.runAction(entries, "mark");
    this.print("Pulumi no longer changes the hosts, and the timers are removed");
    // One host is enough to remove kubeadm-ha's objects from Kubernetes, and one to remove its keys from etcd. If the user manages etcd,
    // the list of members is empty, and `clean-etcd` runs nowhere.
    await this.runAction(this.firstControlPlane, "clean-cluster");
    await this.runAction(etcdMembers.slice(0, 1), "clean-etcd");
    this.print("the roles, records and annotations are removed");
    await this.runAction(entries, "clean-host");
    this.print("the scripts and files are removed");
  }

  /** The first control plane node, as a list for {@link runAction}. */
  private get firstControlPlane(): readonly HostEntry[] {
    return this.released.entries.filter(({ role }) => role === "control-plane").slice(0, 1);
  }

  /**
   * Runs an action on these hosts, and prints their output. A failure on one host does not stop the others.
   *
   * @param closingLines lines to append to the message if any host fails.
   * @throws Failure with the problems of all hosts.
   */
  private async runAction(
    entries: readonly HostEntry[],
    action: Action,
    closingLines: readonly string[] = [],
  ): Promise<void> {
    const problems: string[] = [];
    const handOver = (entry: HostEntry): Promise<string | Failure> =>
      this.hosts.run(entry.host.name, "hand-over", this.parameters(entry, action)).catch(asFailure);
    for (const result of await inPool(entries, handOver)) {
      if (result instanceof Failure) problems.push(result.message);
      else if (result.trim() !== "") this.print(result.trim());
    }
    if (problems.length > 0) throw new Failure([...problems, ...closingLines].join("\n"));
  }

  private parameters({ host, role }: HostEntry, action: Action): Values<"hand-over"> {
    const { mirror, kubernetes } = this.spec;
    return {
      ADDRESS: host.address,
      ROLE: role,
      CLUSTER_ID: this.released.clusterId,
      ACTION: action,
      // ADOPT is only set for a host that the stack file lists in `adopt.hosts`. If the takeover failed before it changed that host,
      // there is nothing to hand over, and the script skips the host.
      ADOPT: adoptionDigestOf(this.spec, host.name),
      // The released host needs its own apt source for later upgrades of Kubernetes: the user's mirror, or else the official repository.
      APT_SOURCE: mirrorSource(mirror.apt),
      KUBERNETES_REPOSITORY:
        mirror.apt === undefined ? kubernetesRepository(kubernetes.version) : "",
    };
  }
}
