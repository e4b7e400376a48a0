import { nodeNeeds } from "../../../../config/schema/nodeNeeds";
import type { Description } from "../description";
import { note } from "../findings";
import { reservedPortsFile, type Inventory } from "./inventory";

const sysctl = "net.ipv4.ip_local_reserved_ports";

/**
 * Carries the nodes' reserved ports into the stack file of `kubeadm-ha adopt`. kubespray sets this sysctl to keep outgoing connections off
 * the node ports. If all nodes have the same value, new nodes get it too. Otherwise, each node that has a value gets a note.
 */
export function describeReservedPorts(nodes: readonly Inventory[]): Description {
  const portsOf = ({ files }: Inventory): string => files.get(reservedPortsFile)?.trim() ?? "";
  const reserving = nodes.filter((node) => portsOf(node) !== "");
  const [first] = reserving;
  if (first === undefined) return { settings: {}, findings: [] };
  const needs = { sysctls: { [sysctl]: portsOf(first) } };
  const isShared = nodes.every((node) => portsOf(node) === portsOf(first));
  if (isShared && nodeNeeds.safeParse(needs).success)
    return { settings: { nodes: needs }, findings: [] };
  const findings = reserving.map((node) =>
    note(
      `the sysctl ${sysctl} is ${portsOf(node)}, which a new node does not get`,
      "add it to `nodes.sysctls`, or to the `sysctls` of a pool",
      [node.host.name],
    ),
  );
  return { settings: {}, findings };
}
