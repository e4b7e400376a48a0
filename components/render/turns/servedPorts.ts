import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import type { Spec } from "../../../config/schema/spec";

/** The parameter names only a few other nodes. If it named all, each new node would run the updates of all others again. */
const mostPeers = 3;

/**
 * Builds the parameter with which a node stops serving the load balancers' forwarded ports before it is disturbed. It has a line for each
 * port that the node serves: the node's address, its port, and the addresses of some other nodes that serve the same port.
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
