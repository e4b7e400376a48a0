// Builds the parameters of the steps that configure and verify a load balancer. The other files of this directory render the
// configurations of HAProxy, nginx and keepalived that go into them.
import { sharedFormerBalancerOf } from "../../../config/facts/formerLoadBalancer";
import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import { hasApiGuard } from "../../../config/facts/guards";
import {
  loadBalancerHostsOf,
  loadBalancerOfRole,
  loadBalancerOnControlPlanes,
} from "../../../config/facts/topology";
import type { HostAddress, ManagedLoadBalancerSpec, Spec } from "../../../config/schema/spec";
import { droppedKeys } from "../../steps/common";
import type { BuiltParameters, Values, ValuesOf } from "../../steps/steps";
import { hostLines } from "../../text/records";
import { apiGuard, nodeGuard } from "./guard";
import { haproxyBackend, haproxyConfig } from "./haproxy";
import { keepalivedConfig } from "./keepalived";
import { loadBalancerCheck, type BalancerNetwork } from "./loadBalancerCheck";
import { nginxConfig } from "./nginx";

/** Returns the settings of the load balancers that the stack sets up; `undefined` if it sets up none. */
export function balancerOf(spec: Spec): ManagedLoadBalancerSpec | undefined {
  if (loadBalancerHostsOf(spec).length === 0) return undefined;
  return loadBalancerOfRole(
    loadBalancerOnControlPlanes(spec) ? "control-plane" : "load-balancer",
    spec,
  );
}

/** What a load balancer needs of the cluster's keys. `T` is the certificate's type: a Pulumi input in a run, and a string in the plan. */
export interface BalancerKeys<T> {
  readonly caCertificate: T;
  /** Whether the user has provided the cluster's CA. */
  readonly hasOwnCa: boolean;
  /** A ready-made parameter of the step, with the digests of the old public keys that rotations have removed. */
  readonly droppedKeys: ValuesOf<typeof droppedKeys>;
}

/** Builds the parameters of the step that configures a load balancer, for the run and for the plan. */
export function balancerParameters<T>(
  balancer: ManagedLoadBalancerSpec,
  spec: Spec,
  host: HostAddress,
  keys: BalancerKeys<T>,
): BuiltParameters<"configure-load-balancer", T, "CA_CERTIFICATE"> {
  return {
    ADDRESS: host.address,
    KIND: balancer.kind,
    PORT: String(balancer.port),
    CA_CERTIFICATE: keys.caCertificate,
    ...keys.droppedKeys,
    BALANCER_CONFIG: balancerConfig(balancer, spec, host, keys.hasOwnCa),
    BALANCER_CHECK: loadBalancerCheck(balancer, networkToCheck(balancer, spec, host)),
    ...virtualIpParameters(balancer, spec),
    KEEPALIVED_CONFIG: keepalivedConfigOf(balancer, spec, host),
    // Each port has a line such as `https 443 w1 w2`.
    FORWARDED_PORTS: forwardedPortsOf(spec)
      .map(({ name, port, nodes }) => [name, port, ...nodes.map((node) => node.name)].join(" "))
      .join("\n"),
    GUARD_PROGRAM: hasApiGuard(spec, balancer) ? apiGuard(spec, balancer) : "",
    NODE_GUARD_PROGRAM: nodeGuard(spec, balancer),
  };
}

/**
 * Returns the addresses that a load balancer's health check tries. They show whether its host is cut off from the network, and must give
 * the virtual IP up. The result is `undefined` without a virtual IP, or if no other load balancer could take it.
 */
function networkToCheck(
  { virtualIp, port }: ManagedLoadBalancerSpec,
  spec: Spec,
  { address: own }: HostAddress,
): BalancerNetwork | undefined {
  const peers = loadBalancerHostsOf(spec)
    .map(({ address }) => address)
    .filter((address) => address !== own);
  if (virtualIp === undefined || peers.length === 0) return undefined;
  return {
    virtualIp,
    port,
    own,
    peers,
    apiServers: spec.controlPlanes.map(({ address }) => address),
  };
}

/** Builds keepalived's configuration for the host `own`. It is empty without a virtual IP. */
function keepalivedConfigOf(
  { virtualIp, vrrp }: ManagedLoadBalancerSpec,
  spec: Spec,
  own: HostAddress,
): string {
  if (virtualIp === undefined) return "";
  const hosts = loadBalancerHostsOf(spec);
  return keepalivedConfig({
    ...vrrp,
    virtualIp,
    formerVirtualIp: sharedFormerBalancerOf(spec)?.virtualIp,
    own,
    peers: hosts.filter(({ name }) => name !== own.name),
    position: hosts.findIndex(({ name }) => name === own.name),
  });
}

/** Builds the configuration of HAProxy or nginx on one host. `hasOwnCa` says whether the user has provided the cluster's CA. */
function balancerConfig(
  balancer: ManagedLoadBalancerSpec,
  spec: Spec,
  { address }: HostAddress,
  hasOwnCa: boolean,
): string {
  const { controlPlanes, etcd, monitoring } = spec;
  const formerPort = sharedFormerBalancerOf(spec)?.port;
  const forwarded = forwardedPortsOf(spec);
  if (balancer.kind !== "haproxy")
    return nginxConfig({ ...balancer, formerPort }, controlPlanes, forwarded);
  const metricsAddress = monitoring === undefined ? undefined : address;
  return haproxyConfig({ ...balancer, formerPort }, controlPlanes, {
    etcdTopology: etcd.topology,
    metricsAddress,
    hasOwnCa,
    forwarded,
  });
}

/** Builds the parameters about the virtual IP, for the step that configures a load balancer and for the step that verifies it. */
function virtualIpParameters(
  { virtualIp, vrrp }: ManagedLoadBalancerSpec,
  spec: Spec,
): Record<"VIRTUAL_IP" | "VRRP_HOSTS" | "TAKEOVER_SECONDS", string> {
  if (virtualIp === undefined) return { VIRTUAL_IP: "", VRRP_HOSTS: "", TAKEOVER_SECONDS: "" };
  return {
    VIRTUAL_IP: virtualIp,
    VRRP_HOSTS: hostLines(loadBalancerHostsOf(spec)),
    // Another keepalived takes the virtual IP over after the holder has been silent for almost four of its VRRP advertisement intervals.
    TAKEOVER_SECONDS: String(Math.floor((4 * vrrp.advertIntervalMs) / 1000)),
  };
}

/** Builds the parameters of the step that verifies a load balancer. */
export function loadBalancerVerification(
  balancer: ManagedLoadBalancerSpec,
  spec: Spec,
): Values<"verify-load-balancer"> {
  return {
    KIND: balancer.kind,
    PORT: String(balancer.port),
    BACKEND: haproxyBackend,
    SERVERS: hostLines(spec.controlPlanes.filter(({ maintenance }) => !maintenance)),
    ...virtualIpParameters(balancer, spec),
  };
}
