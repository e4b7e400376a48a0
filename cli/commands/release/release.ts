import { kubernetesRepository, mirrorSource } from "../../../components/render/hosts/apt";
import type { StepParameters } from "../../../components/steps/steps";
import { adoptionDigestOf, hasEtcd, type HostEntry } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { groupsOf, type StackHosts } from "../../shared/hosts/stackHosts";
import { Failure } from "../../shared/terminal/failure";
import type { ReleasedHosts } from "./hosts";

type Action = StepParameters["hand-over"]["ACTION"];

/** Hands the hosts of a stack over to plain kubeadm. Its order is explained in docs/develop/design.md#releasing-a-cluster. */
export class Release {
  constructor(
    private readonly spec: Spec,
    private readonly released: ReleasedHosts,
    private readonly hosts: Pick<StackHosts, "handOver">,
    private readonly print: (line: string) => void,
  ) {}

  /** Changes nothing. @throws Failure with the problems of all hosts. */
  async check(): Promise<void> {
    const end = ["Nothing was changed."];
    await this.on(this.released.entries, "check", end);
    await this.on(this.firstControlPlane, "check-cluster", end);
  }

  /** Also continues an interrupted release. @throws Failure with the problems of all hosts. */
  async run(): Promise<void> {
    const { entries } = this.released;
    const members = entries.filter(({ role }) => hasEtcd(role, this.spec));
    await this.on(entries, "hold");
    await this.on(entries, "mark");
    this.print("Pulumi no longer changes the hosts, and the timers are removed");
    await this.on(this.firstControlPlane, "clean-cluster");
    await this.on(members.slice(0, 1), "clean-etcd");
    this.print("the roles, records and annotations are removed");
    await this.on(entries, "clean-host");
    this.print("the scripts and files are removed");
  }

  private get firstControlPlane(): readonly HostEntry[] {
    return this.released.entries.filter(({ role }) => role === "control-plane").slice(0, 1);
  }

  /** Tries all hosts, even if one fails. @param end the last lines of a failure. */
  private async on(
    entries: readonly HostEntry[],
    action: Action,
    end: readonly string[] = [],
  ): Promise<void> {
    const problems: string[] = [];
    for (const group of groupsOf(entries)) {
      const tries = group.map((entry) => this.hosts.handOver(this.parameters(entry, action)));
      for (const result of await Promise.allSettled(tries)) {
        if (result.status === "fulfilled") {
          if (result.value.trim() !== "") this.print(result.value.trim());
        } else if (result.reason instanceof Failure) problems.push(result.reason.message);
        else throw result.reason;
      }
    }
    if (problems.length > 0) throw new Failure([...problems, ...end].join("\n"));
  }

  private parameters({ host, role }: HostEntry, action: Action): StepParameters["hand-over"] {
    const { mirror, kubernetes } = this.spec;
    return {
      HOST_NAME: host.name,
      ADDRESS: host.address,
      ROLE: role,
      CLUSTER_ID: this.released.clusterId,
      ACTION: action,
      ADOPT: adoptionDigestOf(this.spec, host.name),
      APT_SOURCE: mirrorSource(mirror.apt),
      KUBERNETES_REPOSITORY:
        mirror.apt === undefined ? kubernetesRepository(kubernetes.version) : "",
    };
  }
}
