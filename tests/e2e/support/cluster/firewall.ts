import { readFileSync } from "node:fs";

import { ipv6Of } from "../../../../lab/stack";
import { read, save } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

/** A machine in the cluster's network that the stack file does not have. */
export const stranger = "stranger";

/** Creates the stranger's machine. It has an IPv6 address if the nodes have. */
export async function addStranger(suite: Suite): Promise<void> {
  const { stackFile } = suite.lab;
  const kept = read(stackFile);
  const file = read(stackFile);
  const entry = suite.hostEntry(stranger, 99);
  if (readFileSync(stackFile, "utf8").includes("ipv6Address"))
    entry["ipv6Address"] = ipv6Of(entry.address);
  file.config["kubeadm-ha:workers"].push(entry);
  save(stackFile, file);
  await suite.addHosts();
  save(stackFile, kept);
}

/** The TCP ports of an address that answer a host, also with a refusal. A firewall leaves the others without an answer. */
export async function answeringPorts(
  suite: Suite,
  from: string,
  address: string,
  ports: readonly number[],
): Promise<number[]> {
  const printed = await suite.outputOf(
    from,
    `for port in ${ports.join(" ")}; do
      { said=$(timeout 4 bash -c "exec 3<>/dev/tcp/${address}/$port" 2>&1) || [[ $said == *refused* ]]; } && echo $port &
    done; wait`,
  );
  return ports.filter((port) => printed.split("\n").includes(String(port)));
}

/** The TCP ports at which a host's programs listen for other machines, whatever the product believes. */
export async function listeningPorts(suite: Suite, host: string): Promise<number[]> {
  const printed = await suite.outputOf(
    host,
    "ss -Hltn | awk '$4 !~ /^(127\\.|\\[::1\\])/ { print $4 }'",
  );
  const ports = printed.split("\n").map((socket) => Number(socket.split(":").at(-1)));
  return [...new Set(ports)].sort((first, second) => first - second);
}

/** Whether a datagram of the stranger gets to the port of a node's VXLAN tunnel. */
export async function reachesTunnel(suite: Suite, node: string, address: string): Promise<boolean> {
  const own = suite.hostEntry(stranger, 99).address;
  const source = address.includes(":") ? "meta nfproto ipv6" : `ip saddr ${own}`;
  // No packet of a real tunnel is as short as this datagram.
  await suite.outputOf(
    node,
    "nft -f -",
    `table inet watch { chain input { type filter hook input priority 0; ${source} udp dport 8472 udp length 9 counter; }; }`,
  );
  await suite.outputOf(
    stranger,
    `for _ in 1 2 3; do echo >/dev/udp/${address}/8472; sleep 0.3; done`,
  );
  const listed = await suite.outputOf(
    node,
    "nft list table inet watch; nft delete table inet watch",
  );
  return !listed.includes("counter packets 0 ");
}

/**
 * Expects that the stranger reaches only these ports of a node, among all at which the node listens and the ingress's.
 *
 * @param address one of the node's addresses.
 */
export async function expectOnlyOpen(
  suite: Suite,
  node: string,
  address: string,
  open: readonly number[],
): Promise<void> {
  const ports = [...(await listeningPorts(suite, node)), 10080, 10081, 10443];
  expect(ports).toContain(10250);
  expect({
    node,
    address,
    ports: await answeringPorts(suite, stranger, address, ports),
    tunnel: await reachesTunnel(suite, node, address),
  }).toEqual({ node, address, ports: open, tunnel: false });
}
