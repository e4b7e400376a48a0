import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ManagedLoadBalancerSpec, Spec } from "../../config/schema/spec";
import { loadBalancerHostsOf, loadBalancerOnControlPlanes } from "../../config/facts/topology";
import type { Host } from "../hosts/host";
import type { Hosts } from "../hosts/hosts";
import type { JoinedNode } from "../kubernetes/join";
import type { ClusterPki } from "../pki/clusterPki";
import { runStep } from "../engine/command";
import type { StackState } from "../plan/state";
import { balancerOf, balancerParameters, loadBalancerVerification } from "./render/parameters";

/** What a {@link LoadBalancer} needs. */
export interface LoadBalancerArgs {
  readonly spec: Spec;
  readonly state: StackState;
  readonly hosts: Hosts;
  /** Only API servers whose certificate the cluster's CA has issued are healthy. */
  readonly pki: Pick<ClusterPki, "caCertificate" | "hasOwnCa" | "droppedKeys">;
}

/**
 * The load balancer in front of the API servers, and the virtual IP that moves between its hosts. These are configured one
 * after the other, so that a change never takes all of them down at once. With an existing load balancer nothing is installed.
 */
export class LoadBalancer extends pulumi.ComponentResource {
  /** The configuration of each host: it answers on its port. What needs the endpoint depends on these. */
  readonly configured: readonly remote.Command[];

  private readonly args: LoadBalancerArgs;
  private readonly balancer: ManagedLoadBalancerSpec | undefined;
  /** In the order of the stack file; none with an existing load balancer. */
  private readonly hosts: readonly Host[];

  constructor(name: string, args: LoadBalancerArgs, opts: pulumi.ComponentResourceOptions) {
    super("kubeadm-ha:index:LoadBalancer", name, {}, opts);
    this.args = args;
    this.hosts = args.hosts.of(loadBalancerHostsOf(args.spec));
    this.balancer = balancerOf(args.spec);
    const configured: remote.Command[] = [];
    if (this.balancer !== undefined) {
      // New hosts come last, because the one that has the virtual IP must know them before they start.
      const isNew = (host: Host): boolean => !args.state.has(`${host.name}-configure`);
      for (const host of [
        ...this.hosts.filter((one) => !isNew(one)),
        ...this.hosts.filter(isNew),
      ]) {
        configured.push(this.configure(this.balancer, host, configured.at(-1)));
      }
    }
    this.configured = configured;
    this.registerOutputs();
  }

  /**
   * Verifies, after the joins, that every load balancer reaches every API server, and that the virtual IP leads to them. When a control
   * plane has joined again, it runs again.
   *
   * @param verified the verification of the cluster. It may run for long, and a host runs one step at a time.
   */
  verify(controlPlanes: readonly JoinedNode[], verified: remote.Command): remote.Command[] {
    const { balancer } = this;
    if (balancer === undefined) return [];
    const after = loadBalancerOnControlPlanes(this.args.spec) ? [verified] : [];
    return this.hosts.map((host) =>
      runStep(
        `${host.resourceName}-verify`,
        "verify-load-balancer",
        host.target,
        loadBalancerVerification(balancer, this.args.spec),
        {
          parent: this,
          runsAgainFor: {
            JOINED: pulumi.all(controlPlanes.map(({ uid }) => uid)).apply((all) => all.join(" ")),
          },
          dependsOn: [...this.configured, ...controlPlanes.map(({ joined }) => joined), ...after],
          publicOutput: true,
        },
      ),
    );
  }

  private configure(
    balancer: ManagedLoadBalancerSpec,
    host: Host,
    previous: remote.Command | undefined,
  ): remote.Command {
    const { spec, pki } = this.args;
    return runStep(
      `${host.resourceName}-configure`,
      "configure-load-balancer",
      host.target,
      balancerParameters(balancer, spec, host, pki),
      { parent: this, dependsOn: [host.prepared, previous] },
    );
  }
}
