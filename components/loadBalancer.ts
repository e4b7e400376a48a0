import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { loadBalancerHostsOf, loadBalancerOnControlPlanes } from "../config/facts/topology";
import type { ManagedLoadBalancerSpec, Spec } from "../config/schema/spec";
import { runStep } from "./engine/command";
import {
  balancerOf,
  balancerParameters,
  loadBalancerVerification,
} from "./render/loadBalancer/parameters";
import type { Host } from "./resources/hosts/host";
import type { Hosts } from "./resources/hosts/hosts";
import type { JoinedNode } from "./resources/kubernetes/join";
import type { ClusterPki } from "./resources/pki/clusterPki";
import type { StackState } from "./state/state";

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
    this.configured = this.balancer ? this.configure(this.balancer) : [];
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
    const smokeTest = loadBalancerOnControlPlanes(this.args.spec) ? [verified] : [];
    return this.hosts.map((host) =>
      runStep(host, "verify-load-balancer", {
        parameters: loadBalancerVerification(balancer, this.args.spec),
        parent: this,
        runsAgainFor: {
          JOINED: pulumi.all(controlPlanes.map(({ uid }) => uid)).apply((uids) => uids.join(" ")),
        },
        dependsOn: [...this.configured, ...controlPlanes.map(({ joined }) => joined), ...smokeTest],
        publicOutput: true,
      }),
    );
  }

  private configure(balancer: ManagedLoadBalancerSpec): remote.Command[] {
    const { spec, state, pki } = this.args;
    // New hosts come last, because the host that has the virtual IP must know them before they start.
    const existingHosts = this.hosts.filter((host) => state.has(`${host.name}-configure`));
    const newHosts = this.hosts.filter((host) => !existingHosts.includes(host));
    const configured: remote.Command[] = [];
    for (const host of [...existingHosts, ...newHosts]) {
      const parameters = balancerParameters(balancer, spec, host, pki);
      const options = { parent: this, dependsOn: [host.prepared, configured.at(-1)] };
      configured.push(runStep(host, "configure-load-balancer", { parameters, ...options }));
    }
    return configured;
  }
}
