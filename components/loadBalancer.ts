import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import { sharedFormerBalancerOf } from "../config/facts/formerLoadBalancer";
import { loadBalancerHostsOf, loadBalancerOnControlPlanes } from "../config/facts/topology";
import type { ManagedLoadBalancerSpec, Spec } from "../config/schema/spec";
import { runStep } from "./engine/command";
import { LastingPart } from "./engine/part";
import {
  balancerOf,
  balancerParameters,
  loadBalancerVerification,
} from "./render/loadBalancer/parameters";
import type { Host } from "./resources/hosts/host";
import type { Hosts } from "./resources/hosts/hosts";
import { removedHostsOf, siteOfRemoved } from "./resources/hosts/removedHosts";
import type { JoinedNode } from "./resources/kubernetes/join";
import type { ClusterPki } from "./resources/pki/clusterPki";
import type { StackState } from "./state/state";
import { clusterPart } from "./steps/repeats";

/** What a {@link LoadBalancer} needs. */
export interface LoadBalancerArgs {
  /** The settings of the whole cluster: the section `loadBalancer`, and the nodes that get the connections. */
  readonly spec: Spec;
  /** The whole stack file, which tells the hosts that have left it, and has the keys for their logins. */
  readonly config: ClusterConfig;
  /** What earlier runs have done. It tells new load balancers from running ones. */
  readonly state: StackState;
  /** All prepared hosts of the cluster. The load balancer runs on dedicated hosts, or on the control plane nodes. */
  readonly hosts: Hosts;
  /** The cluster's CA. An API server only counts as healthy if this CA has issued its certificate. */
  readonly pki: Pick<ClusterPki, "clusterId" | "caCertificate" | "hasOwnCa" | "droppedKeys">;
  /** The step after which new nodes behind the forwarded ports answer. Default: none. */
  readonly backendsReady?: remote.Command | undefined;
}

/**
 * The load balancer in front of the API servers: HAProxy or nginx on each of its hosts, and the virtual IP that moves between them.
 *
 * The hosts are configured one after the other, so that a change never takes all of them down at once. With `kind: existing`, the user
 * manages the load balancer, and this component registers no step.
 */
export class LoadBalancer extends LastingPart {
  /** The Commands after which the hosts accept connections. Whatever needs the API's endpoint depends on these Commands. */
  readonly configured: readonly remote.Command[];

  private readonly args: LoadBalancerArgs;
  /** The section `loadBalancer`; `undefined` for an existing load balancer. */
  private readonly balancer: ManagedLoadBalancerSpec | undefined;
  /** The load balancer's hosts, in the order of the stack file; empty for an existing load balancer. */
  private readonly hosts: readonly Host[];

  constructor(name: string, args: LoadBalancerArgs, opts: pulumi.ComponentResourceOptions) {
    super("LoadBalancer", name, {}, opts);
    this.args = args;
    this.hosts = args.hosts.of(loadBalancerHostsOf(args.spec));
    this.balancer = balancerOf(args.spec);

    this.configured = this.balancer ? this.configure(this.balancer) : [];
  }

  /**
   * Registers the steps that verify that every load balancer reaches every API server, and that the virtual IP leads to the API servers.
   * The steps come after the joins of the control plane nodes, and complete the component.
   *
   * @param clusterSmokeTest the step with the cluster's smoke test. A host runs one step at a time, and the smoke test may take long, so
   *   load balancers on control plane nodes wait for it.
   */
  verify(controlPlanes: readonly JoinedNode[], clusterSmokeTest: remote.Command): remote.Command[] {
    const verified = this.balancer
      ? this.verifyHosts(this.balancer, controlPlanes, clusterSmokeTest)
      : [];
    this.complete();
    return verified;
  }

  private verifyHosts(
    balancer: ManagedLoadBalancerSpec,
    controlPlanes: readonly JoinedNode[],
    clusterSmokeTest: remote.Command,
  ): remote.Command[] {
    const smokeTest = loadBalancerOnControlPlanes(this.args.spec) ? [clusterSmokeTest] : [];
    return this.hosts.map((host) =>
      runStep(host, "verify-load-balancer", {
        parameters: loadBalancerVerification(balancer, this.args.spec),
        parent: this,
        // A node that joins again gets a new Node object with a new UID, which makes this step run again.
        runsAgainFor: {
          JOINED: pulumi.all(controlPlanes.map(({ uid }) => uid)).apply((uids) => uids.join(" ")),
        },
        dependsOn: [...this.configured, ...controlPlanes.map(({ joined }) => joined), ...smokeTest],
        publicOutput: true,
      }),
    );
  }

  private configure(balancer: ManagedLoadBalancerSpec): remote.Command[] {
    const { spec, state, pki, backendsReady } = this.args;
    // New hosts come last, so that the running hosts, including the host with the virtual IP, already know a new host when it starts.
    // In the state, the step `configure-load-balancer` has the name `<host>-configure`.
    // A host counts as new again if a failed run has let it leave, because the others may have forgotten it.
    const runningHosts = this.hosts.filter(
      ({ name }) => state.has(`${name}-configure`) && !state.has(`${name}-leave-load-balancer`),
    );
    const newHosts = this.hosts.filter((host) => !runningHosts.includes(host));
    const lastLeft = this.releaseVirtualIp(balancer);
    const configured: remote.Command[] = [];
    for (const host of [...runningHosts, ...newHosts]) {
      const parameters = balancerParameters(balancer, spec, host, pki);
      // Each step waits for the step of the previous host.
      const dependsOn = [host.prepared, backendsReady, configured.at(-1) ?? lastLeft];
      const options = { parent: this, dependsOn };
      configured.push(runStep(host, "configure-load-balancer", { parameters, ...options }));
    }
    return configured;
  }

  /**
   * Lets the removed hosts give the virtual IP up, one after the other, before the remaining hosts stop listing them as peers.
   *
   * @returns the last of these steps; `undefined` if there is none.
   */
  private releaseVirtualIp(balancer: ManagedLoadBalancerSpec): remote.Command | undefined {
    const { spec, config, state, pki } = this.args;
    const virtualIps = [balancer.virtualIp, sharedFormerBalancerOf(spec)?.virtualIp];
    let last: remote.Command | undefined;
    for (const removed of removedHostsOf(state, config)) {
      const before = state.applied(`${removed.name}-configure`) ?? {};
      const { VIRTUAL_IP = "", VRRP_HOSTS = "", PORT = "", TAKEOVER_SECONDS = "" } = before;
      // Without a peer that stays, nobody could take over. The step `configure` of the new hosts then refuses the address as taken.
      const peers: readonly string[] = VRRP_HOSTS.match(/^\S+/gm) ?? [];
      const hasPeerThatStays = this.hosts.some(({ name }) => peers.includes(name));
      if (!virtualIps.includes(VIRTUAL_IP) || !hasPeerThatStays) continue;
      last = runStep(siteOfRemoved(removed, "configure", state, config), "leave-load-balancer", {
        parameters: { CLUSTER_ID: pki.clusterId, VIRTUAL_IP, PORT, TAKEOVER_SECONDS },
        runsAgainFor: { ATTEMPT: String(config.repeats?.[clusterPart] ?? 0) },
        parent: this,
        dependsOn: [...this.hosts.map(({ prepared }) => prepared), last],
      });
    }
    return last;
  }
}
