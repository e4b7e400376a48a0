import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import type { Spec } from "../../../config/schema/spec";

/** SERVED_PORTS lists only a few other nodes. If it listed all, adding a node would change it everywhere, and rerun each node's update. */
const mostPeers = 3;

/**
 * Builds SERVED_PORTS for the node `name`. Before it is disturbed, a node closes the ports that the load balancers forward to it, so that
 * new connections go to other nodes. The parameter has a line for each port, such as `10.0.0.21 30080 10.0.0.22 10.0.0.23`: the node's
 * address, the port, and the addresses of some other nodes that serve the same port.
 */
export function servedPortsParameter(spec: Spec, name: string): { readonly SERVED_PORTS?: string } {
  const lines = forwardedPortsOf(spec).flatMap(({ nodes, nodePort }) => {
    const servingNode = nodes.find((node) => node.name === name);
    const peers = nodes.filter((node) => node !== servingNode).slice(0, mostPeers);
    // A node that serves a port alone keeps serving it, because no other node could take its connections.
    if (servingNode === undefined || peers.length === 0) return [];
    return [servingNode.address, nodePort, ...peers.map((peer) => peer.address)].join(" ");
  });
  return lines.length === 0 ? {} : { SERVED_PORTS: lines.join("\n") };
}
