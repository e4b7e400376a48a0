// Defines the steps for the load balancers in front of the API servers.
import type { ManagedLoadBalancerSpec } from "../../config/schema/spec";
import { droppedKeys, loadBalancers } from "./common";
import {
  defineSteps,
  harmless,
  optional,
  readByPlan,
  required,
  restarts,
  type WithEffects,
} from "./definition";

type Kind = ManagedLoadBalancerSpec["kind"];

/** How the load balancers share a virtual IP; all empty without one. They are `harmless`, because `KEEPALIVED_CONFIG` changes with them. */
const virtualIp = {
  VIRTUAL_IP: harmless(required()),
  /** `name address`, a line for each load balancer, this one included. */
  VRRP_HOSTS: harmless(required()),
  /** How long keepalived waits for advertisements before it takes the virtual IP, in whole seconds. */
  TAKEOVER_SECONDS: harmless(required()),
};

/** The steps that configure, verify and remove a load balancer. */
export const loadBalancerSteps = defineSteps({
  /** Configures HAProxy or nginx without closing a connection, and then the virtual IP. */
  "configure-load-balancer": {
    roles: loadBalancers,
    resources: ["configure"],
    hasBaseline: true,
    parameters: {
      ADDRESS: harmless(required()),
      KIND: readByPlan(required<Kind>()),
      /** The port is `harmless` by itself, because `BALANCER_CONFIG` changes with it. */
      PORT: harmless(required()),
      /** The certificate only changes with the cluster's keys, which have their own line in the plan. */
      CA_CERTIFICATE: harmless(required()),
      ...droppedKeys,
      BALANCER_CONFIG: restarts("load-balancer", "its settings", required()),
      /** A program whose exit code says whether the load balancer on its host answers. */
      BALANCER_CHECK: harmless(required()),
      ...virtualIp,
      /** keepalived's configuration; empty without a virtual IP. In it, `@INTERFACE@` stands for the interface with the host's address. */
      KEEPALIVED_CONFIG: restarts("load-balancer", "the virtual IP", required()),
      /** A line for each forwarded port: its name, its number, and the names of its nodes. `BALANCER_CONFIG` changes with them. */
      FORWARDED_PORTS: readByPlan(optional()),
      /** The guard that keeps connections away from unhealthy API servers. Not given if the load balancer needs none. */
      GUARD_PROGRAM: restarts("load-balancer", "its guard", optional()),
      /** The guard that closes the connections to a dead node. `BALANCER_CONFIG` changes with the guard's nodes and ports. */
      NODE_GUARD_PROGRAM: harmless(optional()),
    } satisfies WithEffects<"load-balancer">,
  },
  /**
   * Stops keepalived on a load balancer that has left the stack file. No run prepares that host any more, so the step brings its program.
   * `ATTEMPT` changes after an unfinished run, which may have started keepalived again.
   */
  "leave-load-balancer": {
    program: "short",
    parameters: {
      CLUSTER_ID: required(),
      VIRTUAL_IP: required(),
      PORT: required(),
      TAKEOVER_SECONDS: required(),
    },
    runsAgainFor: { ATTEMPT: required() },
  },
  /** Checks that a load balancer reaches every API server whose host is up, and that the virtual IP leads to an API server. */
  "verify-load-balancer": {
    roles: loadBalancers,
    resources: ["verify"],
    parameters: {
      KIND: required<Kind>(),
      PORT: required(),
      /** Name of the section with the API servers in HAProxy's statistics. */
      BACKEND: required(),
      /** `name address`, a line for each API server that must answer; those in maintenance are left out. */
      SERVERS: required(),
      ...virtualIp,
    },
    /** `JOINED` has the UIDs of the control plane Nodes, so the step runs again when such a node has joined. */
    runsAgainFor: { JOINED: required() },
  },
});
