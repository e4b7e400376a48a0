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
 * Does the work of `kubeadm-ha release`: hands the hosts of a stack over to plain kubeadm. Each phase is one action of the script
 * hand-over.sh, and ends on all hosts before the next begins. docs/develop/design.md#releasing-a-cluster explains their order.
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
    // `mark` changes a host's marker, so that `pulumi destroy` spares the host. While only some hosts are marked, a destroy would erase
    // the others. So `hold` first makes `pulumi destroy` fail on every host.
    await this.runAction(entries, "hold");
    await this.runAction(entries, "mark");
    this.print("Pulumi no longer changes the hosts, and the timers are removed");
    // The cluster and etcd are each cleaned through one host. There are no etcd members here if the user manages etcd.
    await this.runAction(this.firstControlPlane, "clean-cluster");
    await this.runAction(etcdMembers.slice(0, 1), "clean-etcd");
    this.print("the roles, records and annotations are removed");
    await this.runAction(entries, "clean-host");
    this.print("the scripts and files are removed");
  }

  private get firstControlPlane(): readonly HostEntry[] {
    return this.released.entries.filter(({ role }) => role === "control-plane").slice(0, 1);
  }

  /** Runs an action on all these hosts, even if it fails on one. @param closingLines the last lines of the failure's message. */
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
      // ADOPT is only set for a host in `adopt.hosts`. The script skips such a host if the takeover has not reached it.
      ADOPT: adoptionDigestOf(this.spec, host.name),
      // With these two, the script gives apt the source of Kubernetes' packages: the mirror, or else upstream's repository.
      APT_SOURCE: mirrorSource(mirror.apt),
      KUBERNETES_REPOSITORY:
        mirror.apt === undefined ? kubernetesRepository(kubernetes.version) : "",
    };
  }
}
