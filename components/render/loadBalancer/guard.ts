// A guard is a small program on a load balancer that checks servers, and cuts the connections to those that fail. This file builds the
// guard for the API servers, and the guard for the nodes behind forwarded ports.
import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import { memberHealthPath } from "../../../config/facts/guards";
import { apiServerPort, etcdPorts } from "../../../config/facts/ports";
import { loadBalancerOnControlPlanes } from "../../../config/facts/topology";
import type { ManagedLoadBalancerSpec, Spec } from "../../../config/schema/spec";
import { guardProgram } from "../../programs/bundle";
import { apiHealthCheck, haproxyCaFile } from "./haproxy";

/** The user whose processes forward the connections. */
const users = { haproxy: "haproxy", nginx: "www-data" } as const;

/** Builds the guard that keeps the load balancer away from unhealthy API servers. It makes the same request as HAProxy's health check. */
export function apiGuard(spec: Spec, { kind }: ManagedLoadBalancerSpec): string {
  const { controlPlanes, etcd } = spec;
  return guardProgram("guard", controlPlanes, {
    GUARD: "api",
    CLIENT_USER: users[kind],
    PORT: String(apiServerPort),
    HEALTH_PATH: apiHealthCheck(etcd.topology).path,
    TLS_OPTIONS: `--cacert ${haproxyCaFile}`,
    // HAProxy waits longer with stacked etcd, to outlast an election. The guard need not, because it cuts nothing while all servers are
    // slow. The timeout is in seconds.
    TIMEOUT: "1",
    // A server is taken out after this many failed checks in a row.
    FALL: "3",
    ...(etcd.topology === "stacked" && loadBalancerOnControlPlanes(spec) && memberCheck),
  });
}

/**
 * `/readyz` repeats its last result for up to three seconds while etcd hangs. A control plane node has the keys to ask the members
 * themselves, as the guard of an external etcd does.
 */
const memberCheck = {
  MEMBER_URL: `https://ADDRESS:${etcdPorts.clients}${memberHealthPath}`,
  MEMBER_PKI: "/etc/kubernetes/pki/etcd",
};

/** Builds the guard that closes the connections to a dead node behind the forwarded ports. It is empty if no node serves any port. */
export function nodeGuard(spec: Spec, { kind }: ManagedLoadBalancerSpec): string {
  const ports = forwardedPortsOf(spec);
  const nodes = [...new Set(ports.flatMap((port) => port.nodes))];
  if (nodes.length === 0) return "";
  return guardProgram("node-guard", nodes, {
    CLIENT_USER: users[kind],
    PORTS: [...new Set(ports.map(({ nodePort }) => nodePort))].join(" "),
    // After this many seconds without an answer, the guard checks whether the node is dead, which takes three more seconds.
    SILENT_SECONDS: "6",
  });
}
