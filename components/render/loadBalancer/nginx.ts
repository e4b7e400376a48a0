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
 * nginx avoids a server for 3 s after one failed connection. Waiting for more failures would affect more clients, and a longer pause would
 * prolong the outage each time that the only API server restarts.
 */
export function nginxConfig(
  { port, formerPort = port }: { readonly port: number; readonly formerPort?: number | undefined },
  backends: readonly HostAddress[],
  forwarded: readonly ForwardedPort[] = [],
): string {
  // The API gets 8192 connections, and each forwarded port its own limit. That limit is doubled, because nginx counts both sides of a
  // connection. Each worker gets the whole sum, because a single worker may get all connections.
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

/** Builds the upstream and the server of a forwarded port. The zone with the key `$server_port` counts all connections of that port. */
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

/** Counts connections by client. Exempt networks get an empty key, which nginx does not count. */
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

/** `ssl_preread` is only there for its timeout, which drops silent clients. It passes any protocol on, not just TLS. */
function clientRules(name: string, { connections, silentSeconds }: ClientLimits): string {
  return `    limit_conn clients-${name} ${connections};
    ssl_preread on;
    preread_timeout ${silentSeconds}s;
`;
}
