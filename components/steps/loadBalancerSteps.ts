import { loadBalancerHostsOf } from "../../config/facts/topology";
import type { ManagedLoadBalancerSpec, Spec } from "../../config/schema/spec";
import { haproxyBackend } from "../loadBalancer/render/haproxy";
import { hostLines } from "./records";

/** The load balancer in front of the API servers. */
export interface LoadBalancerSteps {
  "configure-load-balancer": VirtualIpParameters & {
    HOST_NAME: string;
    ADDRESS: string;
    KIND: ManagedLoadBalancerSpec["kind"];
    PORT: string;
    CA_CERTIFICATE: string;
    BALANCER_CONFIG: string;
    /** A program whose exit status says whether the load balancer on its host answers. */
    BALANCER_CHECK: string;
    /** Empty without a virtual IP; `@INTERFACE@` stands for the interface with the host's address. */
    KEEPALIVED_CONFIG: string;
  };
  "verify-load-balancer": VirtualIpParameters & {
    HOST_NAME: string;
    KIND: ManagedLoadBalancerSpec["kind"];
    PORT: string;
    /** Name of the section with the API servers in HAProxy's statistics. */
    BACKEND: string;
    /** `name address`, a line for each API server that must answer; those in maintenance are left out. */
    SERVERS: string;
  };
}

/** How the load balancers share a virtual IP. All of these are empty without one. */
export interface VirtualIpParameters {
  VIRTUAL_IP: string;
  /** `name address`, a line for each load balancer, this one included. */
  VRRP_HOSTS: string;
  /** How long keepalived waits for advertisements before it takes the virtual IP, in whole seconds. */
  TAKEOVER_SECONDS: string;
}

/** What the steps of a load balancer are told about the virtual IP. */
export function virtualIpParameters(
  { virtualIp, vrrp }: ManagedLoadBalancerSpec,
  spec: Spec,
): VirtualIpParameters {
  if (virtualIp === undefined) return { VIRTUAL_IP: "", VRRP_HOSTS: "", TAKEOVER_SECONDS: "" };
  return {
    VIRTUAL_IP: virtualIp,
    VRRP_HOSTS: hostLines(loadBalancerHostsOf(spec)),
    // keepalived takes the address when almost four advertisements were missed.
    TAKEOVER_SECONDS: String(Math.floor((4 * vrrp.advertIntervalMs) / 1000)),
  };
}

/** What the verification of a load balancer needs beside its host's name. */
export function loadBalancerVerification(
  balancer: ManagedLoadBalancerSpec,
  spec: Spec,
): Omit<LoadBalancerSteps["verify-load-balancer"], "HOST_NAME"> {
  return {
    KIND: balancer.kind,
    PORT: String(balancer.port),
    BACKEND: haproxyBackend,
    SERVERS: hostLines(spec.controlPlanes.filter(({ maintenance }) => !maintenance)),
    ...virtualIpParameters(balancer, spec),
  };
}
