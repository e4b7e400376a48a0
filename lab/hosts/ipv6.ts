// IPv6 for the stacks whose nodes have an `ipv6Address`. The hosts' network is a bridge, so neither podman nor this machine takes part.
import { readFileSync } from "node:fs";
import path from "node:path";

import { ensure } from "../build/recipe";
import { radvd } from "../build/recipes/radvd";
import { lines } from "../output";
import type { Stack, WantedHost } from "../stack";
import { podman, tryPodman } from "./podman";

const script = path.join(__dirname, "ipv6.sh");
const program = "/usr/local/sbin/radvd";

/** Gives a running host its IPv6 address. The stack's router also announces itself to the other hosts of its stack, and to no others. */
export async function settleIpv6(stack: Stack, host: WantedHost, container: string): Promise<void> {
  if (host.ipv6Address === undefined) return;
  const clients = isRouter(host) ? stack.hosts.filter((one) => one.name !== host.name) : [];
  if (isRouter(host) && (await tryPodman(["exec", container, "test", "-x", program])).code !== 0) {
    const folder = (await ensure([radvd], lines())).get(radvd.name) ?? "";
    await podman(["cp", path.join(folder, "radvd"), `${container}:${program}`]);
  }
  const addresses = [host, ...clients].flatMap(({ ipv6Address }) => ipv6Address ?? []);
  await runScript(container, ["settle", ...addresses]);
}

/** Waits until a host has the default route that its stack's router announces. */
export async function awaitRouter(host: WantedHost, container: string): Promise<void> {
  if (host.ipv6Address !== undefined && !isRouter(host))
    await runScript(container, ["await_router"]);
}

/** Of the hosts that are no nodes, only the router has an IPv6 address. */
function isRouter({ role }: WantedHost): boolean {
  return role === "balancer";
}

async function runScript(container: string, args: readonly string[]): Promise<void> {
  const command = ["exec", "--interactive", container, "bash", "-s", "--", ...args];
  await podman(command, { input: readFileSync(script, "utf8"), timeout: 180 });
}
