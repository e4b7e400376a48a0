// A check of `kubeadm-ha adopt`: the name of the API's endpoint must not resolve to a proxy on each node's localhost. Such a proxy has a
// list of control plane nodes that nobody would keep up to date, and a new node would lack the proxy.
import { isIPv4 } from "node:net";

import { apiServerPort } from "../../../config/facts/ports";
import { forAllHosts } from "../../shared/hosts/pool";
import type { Describer } from "./description";
import { obstacle } from "./findings";
import type { FoundHost } from "./foundCluster";
import { endpointIn } from "./record";
import { isLoopback, replaceProxy } from "./refusals";

/** Whether a name or an address leads a host to itself, as a line in its /etc/hosts may do. */
export async function leadsToItself(host: FoundHost, name: string): Promise<boolean> {
  if (isLoopback(name)) return true;
  if (name === "" || isIPv4(name)) return false;
  // The script prints a line `NAME ADDRESS` for each address.
  const printed = await host.inspect("resolve-names", { NAMES: name });
  return printed.split("\n").some((line) => isLoopback(line.split(" ")[1] ?? ""));
}

/** Reports the nodes on which the endpoint's name resolves to localhost. */
export const describeLocalProxy: Describer = async ({ configuration, controlPlanes, workers }) => {
  const { host: name, port } = endpointIn(configuration);
  // refusals.ts already reports an endpoint that is literally localhost.
  if (isLoopback(name)) return { settings: {}, findings: [] };
  const nodes = [...controlPlanes, ...workers];
  // The node whose own name is the endpoint is skipped, because Debian gives a host's own name the address 127.0.1.1.
  const isLocal = await forAllHosts(
    nodes,
    async (node) => node.name !== name && (await leadsToItself(node, name)),
  );
  const local = nodes.filter((_, i) => isLocal[i]);
  // A control plane node may ask its own API server. That is usual behind a load balancer which its backends cannot reach. We assume
  // such a load balancer if the endpoint has the API server's own port, and at least one node resolves the name to another machine.
  const hasBalancer = port === apiServerPort && local.length < nodes.length;
  const proxied = local.filter(({ role }) => role === "worker" || !hasBalancer);
  const what = `the endpoint's name, ${name}, leads to the host itself (\`getent hosts ${name}\`), and so to no load balancer that a new node could use`;
  return {
    settings: {},
    findings: proxied.map((node) => obstacle(what, replaceProxy, [node.name])),
  };
};
