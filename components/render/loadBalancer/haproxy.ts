// Builds haproxy.cfg for a load balancer: the API's endpoint, the metrics, and the ports that are forwarded to applications.
import {
  idleSecondsOf,
  type ClientLimits,
  type ForwardedPort,
} from "../../../config/facts/forwardedPorts";
import { apiServerPort } from "../../../config/facts/ports";
import type { EtcdTopology, HostAddress } from "../../../config/schema/spec";
import { header } from "../../text/header";

/** The cluster's CA certificate on a load balancer host: the health check accepts only API servers of this cluster. */
export const haproxyCaFile = "/var/lib/kubeadm-ha/pki/ca.crt";

/**
 * A copy of that certificate, which the step `configure-load-balancer` marks as trusted. It is for a CA that the user provides. That may
 * be an intermediate CA, and without the mark HAProxy would look for its root.
 */
export const haproxyTrustedCaFile = "/var/lib/kubeadm-ha/pki/trusted-ca.pem";

/** The path of HAProxy's statistics socket. */
export const haproxySocket = "/run/haproxy.sock";

/** The name of the backend with the API servers, as the statistics show it. */
export const haproxyBackend = "kubernetes-backend";

/** The settings of {@link haproxyConfig} from the stack file. */
export interface HaproxySettings {
  readonly port: number;
  /** The port of the former endpoint, if these hosts still serve it. */
  readonly formerPort?: number | undefined;
  /** The health checks' interval, and after how many results in a row a server counts as down (`fall`) or as up (`rise`). */
  readonly check: { readonly intervalMs: number; readonly fall: number; readonly rise: number };
  /** Where `/metrics` and `/healthz` are served, in addition to the loopback address. */
  readonly metrics: { readonly address: string; readonly port: number };
}

/**
 * Builds HAProxy's configuration: TCP load balancing for the API servers, with a health check of `/readyz` over TLS.
 *
 * The timeouts are chosen for a control plane node that fails without closing its connections. The health check is chosen for an etcd that
 * loses its leader (docs/develop/design.md#haproxy).
 *
 * - `timeout connect` is 500 ms, because the second attempt must succeed before a client with a timeout of one second gives up.
 * - Each server is listed a second time, as a backup without checks. So HAProxy still tries the servers when all of them fail the check.
 * - The connections to a server that is marked as down are closed, because they would otherwise hang.
 */
export function haproxyConfig(
  settings: HaproxySettings,
  backends: readonly HostAddress[],
  options: {
    readonly etcdTopology: EtcdTopology;
    /** The host's own address, if its metrics are served there, too. */
    readonly metricsAddress?: string | undefined;
    /** Whether the user has provided the cluster's CA, which may then be an intermediate CA. Default: false. */
    readonly hasOwnCa?: boolean;
    /** The ports that are forwarded to applications. Default: none. */
    readonly forwarded?: readonly ForwardedPort[];
  },
): string {
  const { intervalMs, fall, rise } = settings.check;
  const { forwarded = [] } = options;
  const apiCheck = apiHealthCheck(options.etcdTopology);
  const apiPorts = [...new Set([settings.port, settings.formerPort ?? settings.port])];
  const caFile = options.hasOwnCa === true ? haproxyTrustedCaFile : haproxyCaFile;
  const servers = backends.map(
    ({ name, address }) => `  server ${name} ${address}:${apiServerPort} check`,
  );
  // A host's name cannot have an underscore, so the suffix `_unchecked` cannot collide with another server's name.
  const unchecked = backends.map(
    ({ name, address }) => `  server ${name}_unchecked ${address}:${apiServerPort} backup`,
  );
  return `${header}
global
  # To read the log: journalctl -u haproxy
  log stdout format raw local0 info
  stats socket ${haproxySocket} user root group root mode 600 level admin expose-fd listeners
  user haproxy
  group haproxy
${connectionLimit(forwarded)}
  # After a reload, the old process keeps its connections, but no longer checks servers: end it after this time.
  hard-stop-after 15m

defaults
  mode tcp
  log global
  option tcplog
  option dontlognull
  # A failed host does not refuse connections, it does not answer: try another server before clients time out.
  timeout connect 500ms
  retries 3
  option redispatch 1
  # Watches can be idle for minutes. The API server ends them after 5 to 10 minutes.
  timeout client 15m
  timeout server 15m
  timeout check ${apiCheck.timeout}
  option clitcpka
  option srvtcpka

frontend kubernetes-frontend
${apiPorts.map((port) => `  bind *:${port}`).join("\n")}
  default_backend ${haproxyBackend}

backend ${haproxyBackend}
  balance roundrobin
  # An API server can accept connections before it is ready.
  option httpchk
  http-check connect ssl alpn http/1.1
  http-check send meth GET uri ${apiCheck.path} ver HTTP/1.1 hdr Host kubernetes
  http-check expect status 200
  default-server inter ${intervalMs}ms fastinter ${Math.ceil(intervalMs / 2)}ms fall ${fall} rise ${rise} verify required ca-file ${caFile} on-marked-down shutdown-sessions on-marked-up shutdown-backup-sessions
${servers.join("\n")}
  # If all servers are down, for example because etcd is slow, use all of them anyway: some may still answer.
  option allbackups
${unchecked.join("\n")}

# Plain HTTP: /metrics for Prometheus, /healthz for health checks of HAProxy itself.
frontend metrics
  mode http
  timeout client 10s
${metricsBinds(settings.metrics, options.metricsAddress)}
  http-request set-log-level silent
  http-request use-service prometheus-exporter if { path /metrics }
  http-request return status 200 content-type text/plain string "ok\\n" if { path /healthz }
  http-request deny deny_status 404
${forwarded.map((port) => portSection(port, settings.check)).join("")}`;
}

/** Builds the global limit: 8192 connections for the API, plus the limit of each forwarded port. Busy ports cannot take the API's share. */
function connectionLimit(forwarded: readonly ForwardedPort[]): string {
  const limit = `  maxconn ${forwarded.reduce((sum, port) => sum + port.maxConnections, 8192)}`;
  if (forwarded.length === 0) return limit;
  return `${limit}
  # Start even if the host allows too few open files for that, as some containers do.
  no strict-limits`;
}

/**
 * Builds the section that forwards one port to a port of the nodes. A node that is marked as down may finish its open connections, whereas
 * those of an API server are closed.
 */
function portSection(
  forwarded: ForwardedPort,
  { intervalMs, fall, rise }: HaproxySettings["check"],
): string {
  const { name, port, nodePort, nodes, proxyProtocol, maxConnections, clients } = forwarded;
  const httpCheck = forwarded.check;
  const serverOptions = [
    `check inter ${intervalMs}ms fastinter ${Math.ceil(intervalMs / 2)}ms fall ${fall} rise ${rise}`,
  ];
  if (httpCheck) serverOptions.push(`port ${httpCheck.port}`);
  if (proxyProtocol) serverOptions.push("send-proxy");
  const lines = [
    `bind *:${port}`,
    `maxconn ${maxConnections}`,
    `timeout client ${idleSecondsOf(forwarded)}s`,
    `timeout server ${idleSecondsOf(forwarded)}s`,
    "balance roundrobin",
    // Several nodes may be out of service at once. Such a node refuses connections, but may still pass the health check, which uses another
    // port. So there are enough retries to try every node.
    `retries ${Math.max(10, nodes.length)}`,
    "option dontlog-normal",
  ];
  if (clients) lines.push(...clientRules(clients, maxConnections));
  if (httpCheck) lines.push(`option httpchk GET ${httpCheck.path}`);
  lines.push(`default-server ${serverOptions.join(" ")}`);
  lines.push(...nodes.map((node) => `server ${node.name} ${node.address}:${nodePort}`));
  return `\nlisten port-${name}\n${lines.map((line) => `  ${line}\n`).join("")}`;
}

/** Limits each client's connections. A line of HAProxy's configuration has at most 64 words, so each exempt network gets its own line. */
function clientRules(clients: ClientLimits, maxConnections: number): string[] {
  const { connections, exempt, silentSeconds } = clients;
  return [
    // The table counts the open connections of each source address. An exempt source is accepted before it is counted.
    `stick-table type ip size ${2 * maxConnections} expire 10s store conn_cur`,
    ...exempt.map((network) => `tcp-request connection accept if { src ${network} }`),
    "tcp-request connection track-sc0 src",
    `tcp-request connection reject if { sc0_conn_cur gt ${connections} }`,
    // A connection that has sent nothing after this delay is closed.
    `tcp-request inspect-delay ${silentSeconds}s`,
    "tcp-request content accept if { req.len gt 0 }",
    "tcp-request content reject",
  ];
}

/**
 * Returns the path and the timeout of the API servers' health check.
 *
 * With external or existing etcd, every API server uses all members, so a problem of etcd is no reason to prefer another API server.
 * With stacked etcd, each API server uses only the member on its host, so the check includes etcd; its timeout is long enough for the
 * election of a new leader.
 */
export function apiHealthCheck(topology: EtcdTopology): { path: string; timeout: string } {
  return topology === "stacked"
    ? { path: "/readyz", timeout: "2s" }
    : { path: "/readyz?exclude=etcd&exclude=etcd-readiness", timeout: "1s" };
}

/** Builds the `bind` lines of the metrics. The host's own health check needs the loopback address, which 0.0.0.0 already includes. */
function metricsBinds(
  { address, port }: HaproxySettings["metrics"],
  hostAddress: string | undefined,
): string {
  const all = new Set(["127.0.0.1", address, ...(hostAddress === undefined ? [] : [hostAddress])]);
  const addresses = address === "0.0.0.0" ? [address] : [...all];
  return addresses.map((listener) => `  bind ${listener}:${port}`).join("\n");
}
