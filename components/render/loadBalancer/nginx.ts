// Builds nginx.conf for a load balancer host. nginx passes TCP connections on to the API servers. It also serves the "forwarded ports",
// each of which leads to a NodePort of an application, such as an ingress controller.
import {
  idleSecondsOf,
  type ClientLimits,
  type ForwardedPort,
} from "../../../config/facts/forwardedPorts";
import { apiServerPort, nginxHealthPort } from "../../../config/facts/ports";
import type { HostAddress } from "../../../config/schema/spec";
import { header } from "../../text/header";

/**
 * Builds nginx's complete configuration: TCP load balancing for the API servers with the stream module, and no web server.
 *
 * The open source version has no active health checks, and only notices a connection that fails. So a separate program, the guard, makes
 * the connections to an unhealthy server fail (docs/develop/design.md#the-guards).
 *
 * `max_fails=1 fail_timeout=3s` makes nginx avoid a server for 3 s after one failed connection. Waiting for more failures would affect more
 * clients. A longer pause would prolong the outage each time that a cluster's only API server restarts.
 *
 * nginx serves the API on `port`. While the cluster moves to another endpoint, it is also served on the previous endpoint's `formerPort`.
 *
 * @param backends the control plane nodes.
 */
export function nginxConfig(
  { port, formerPort = port }: { readonly port: number; readonly formerPort?: number | undefined },
  backends: readonly HostAddress[],
  forwarded: readonly ForwardedPort[] = [],
): string {
  // Each nginx worker process gets this limit: 8192 connections for the API, plus the limits of all forwarded ports. Those are doubled,
  // because nginx counts both sides of a connection. The sum is not divided among the processes, because one may get all connections.
  const connections = forwarded.reduce((sum, { maxConnections }) => sum + 2 * maxConnections, 8192);
  const servers = backends.map(
    ({ name, address }) =>
      `    server ${address}:${apiServerPort} max_fails=1 fail_timeout=3s; # ${name}`,
  );
  return `${header}
user www-data;
worker_processes auto;
worker_rlimit_nofile ${connections + 8192};
# After a reload, the old workers keep their connections, but have the old list of servers: end them after this time.
worker_shutdown_timeout 15m;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
include /etc/nginx/modules-enabled/*.conf;

events {
  worker_connections ${connections};
}

stream {
  log_format kubernetes '$time_iso8601 $remote_addr:$remote_port $status "$upstream_addr" "$upstream_connect_time" '
    '$session_time in $bytes_received out $bytes_sent';
  access_log /var/log/nginx/kubernetes.log kubernetes;

  upstream kubernetes {
    # The workers share the state of the servers.
    zone kubernetes 64k;
    # After a failed connection, a server gets none for three seconds.
${servers.join("\n")}
  }

  server {
${[...new Set([port, formerPort])].map((listenPort) => `    listen ${listenPort} so_keepalive=30s:10s:3;`).join("\n")}
    proxy_pass kubernetes;
    # A failed host does not refuse connections, it does not answer: try another server before clients time out.
    proxy_connect_timeout 500ms;
    proxy_next_upstream on;
    proxy_next_upstream_tries 4;
    proxy_next_upstream_timeout 3s;
    # Watches can be idle for minutes. The API server ends them after 5 to 10 minutes.
    proxy_timeout 15m;
    proxy_socket_keepalive on;
  }

  # For health checks of nginx itself.
  server {
    listen 127.0.0.1:${nginxHealthPort};
    access_log off;
    return "ok\\n";
  }
${forwarded.map(portBlocks).join("")}}
`;
}

/**
 * Builds the `upstream` and `server` blocks of a forwarded port. Its connections have the same `$server_port`, so the zone with that key
 * enforces `maxConnections` for the whole port. `clients`, if set, adds limits for each single client.
 */
function portBlocks(forwarded: ForwardedPort): string {
  const { name, port, nodePort, nodes, proxyProtocol, maxConnections, clients } = forwarded;
  const servers = nodes.map(
    (node) =>
      `    server ${node.address}:${nodePort} max_fails=1 fail_timeout=3s; # node ${node.name}`,
  );
  // nginx accepts no upstream without a server, so a port without nodes gets a dummy that is marked as down.
  return `
  limit_conn_zone $server_port zone=connections-${name}:512k;
${clients ? clientZone(name, clients) : ""}
  upstream port-${name} {
    zone port-${name} 2m;
${servers.join("\n") || `    server 127.0.0.1:${nodePort} down;`}
  }

  server {
    listen ${port} so_keepalive=30s:10s:3;
${clients ? clientRules(name, clients) : ""}    limit_conn connections-${name} ${maxConnections};
    access_log off;
    proxy_pass port-${name};
    proxy_protocol ${proxyProtocol ? "on" : "off"};
    proxy_connect_timeout 500ms;
    proxy_next_upstream_timeout 3s;
    proxy_timeout ${idleSecondsOf(forwarded)}s;
    proxy_socket_keepalive on;
  }
`;
}

/**
 * Builds the zone that counts a port's connections by client address. `geo` gives 1 for an address in an `exempt` network, such as a
 * proxy's. `map` turns that 1 into an empty key, which nginx does not count.
 */
function clientZone(name: string, { exempt }: ClientLimits): string {
  return `  geo $is_proxy_${name} {
    default 0;
${exempt.map((network) => `    ${network} 1;\n`).join("")}  }
  map $is_proxy_${name} $client_${name} {
    0 $binary_remote_addr;
    1 "";
  }
  limit_conn_zone $client_${name} zone=clients-${name}:8m;
`;
}

/**
 * Builds the lines of a `server` block that limit each client's connections, and drop a client that sends nothing for `silentSeconds`.
 * `ssl_preread` is only on because that timeout needs it. It passes any protocol on, not just TLS.
 */
function clientRules(name: string, { connections, silentSeconds }: ClientLimits): string {
  return `    limit_conn clients-${name} ${connections};
    ssl_preread on;
    preread_timeout ${silentSeconds}s;
`;
}
