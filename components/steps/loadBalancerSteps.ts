import type { HostSpec, ManagedLoadBalancerSpec } from "../../config/schema/spec";
import { haproxyBackend } from "../loadBalancer/render/haproxy";
import { hostLines } from "./records";

/** The load balancer in front of the API servers. */
export interface LoadBalancerSteps {
  "configure-load-balancer": {
    HOST_NAME: string;
    ADDRESS: string;
    KIND: ManagedLoadBalancerSpec["kind"];
    PORT: string;
    CA_CERTIFICATE: string;
    BALANCER_CONFIG: string;
    /** A program whose exit status says whether the load balancer on its host answers. */
    BALANCER_CHECK: string;
    /** Empty without one. */
    VIRTUAL_IP: string;
    /** Empty without a virtual IP; `@INTERFACE@` stands for the interface with the host's address. */
    KEEPALIVED_CONFIG: string;
  };
  "verify-load-balancer": {
    HOST_NAME: string;
    KIND: ManagedLoadBalancerSpec["kind"];
    PORT: string;
    /** Name of the section with the API servers in HAProxy's statistics. */
    BACKEND: string;
    /** `name address`, a line for each API server that must answer; those in maintenance are left out. */
    SERVERS: string;
    /** Empty without one. */
    VIRTUAL_IP: string;
  };
}

/** What the verification of a load balancer needs beside its host's name. */
export function loadBalancerVerification(
  { kind, port, virtualIp }: ManagedLoadBalancerSpec,
  controlPlanes: readonly HostSpec[],
): Omit<LoadBalancerSteps["verify-load-balancer"], "HOST_NAME"> {
  return {
    KIND: kind,
    PORT: String(port),
    BACKEND: haproxyBackend,
    SERVERS: hostLines(controlPlanes.filter(({ maintenance }) => !maintenance)),
    VIRTUAL_IP: virtualIp ?? "",
  };
}
