import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import { apiServerPort } from "../../../config/facts/ports";
import type { ManagedLoadBalancerSpec, Spec } from "../../../config/schema/spec";
import { guardProgram } from "../../programs/bundle";
import { apiHealthCheck, haproxyCaFile } from "./haproxy";

/** The user whose processes forward the connections. */
const users = { haproxy: "haproxy", nginx: "www-data" } as const;

/** Builds the guard that keeps the load balancer away from sick API servers. It asks what HAProxy's health check asks. */
export function apiGuard(spec: Spec, { kind }: ManagedLoadBalancerSpec): string {
  const { controlPlanes, etcd } = spec;
  return guardProgram("guard", controlPlanes, {
    GUARD: "api",
    CLIENT_USER: users[kind],
    PORT: String(apiServerPort),
    HEALTH_PATH: apiHealthCheck(etcd.topology).path,
    TLS_OPTIONS: `--cacert ${haproxyCaFile}`,
    // HAProxy waits longer with stacked etcd, to sit out an election. A guard takes nothing out while all servers wait.
    TIMEOUT: "1",
    FALL: "3",
  });
}

/** Builds the guard that closes the connections to a dead node behind the forwarded ports. It is empty if no node serves any port. */
export function nodeGuard(spec: Spec, { kind }: ManagedLoadBalancerSpec): string {
  const ports = forwardedPortsOf(spec);
  const nodes = [...new Set(ports.flatMap((port) => port.nodes))];
  if (nodes.length === 0) return "";
  return guardProgram("node-guard", nodes, {
    CLIENT_USER: users[kind],
    PORTS: [...new Set(ports.map(({ nodePort }) => nodePort))].join(" "),
    // The last questions take three more seconds.
    SILENT_SECONDS: "6",
  });
}
