import { readFileSync } from "node:fs";
import path from "node:path";

import type { HostImages } from "../build/artefacts";
import { Failure } from "../failure";
import type { Lab } from "../lab";
import { mirror } from "../mirror/mirror";
import type { Stack, WantedHost } from "../stack";
import { createArguments, listHosts, type HostContainer } from "./containers";
import { awaitRouter, settleIpv6 } from "./ipv6";
import { netplanOf } from "./netplan";
import { cut, cutAmong, heal, outside } from "./network";
import { podman, recordDeath, removeContainer, tryPodman } from "./podman";
import { awaitSsh, ensureKeyPair } from "./ssh";
import { updateKnownHosts, type KnownHost } from "./knownHosts";

/** Options for the creation of hosts. */
export interface HostsMade {
  readonly images: HostImages;
  /** Whether hosts have internet access, and resolve its names. Default: false. */
  readonly egress?: boolean;
}

/** How long a host may take to shut down before it is powered off, in seconds. */
const shutdown = 30;

/** The container of a stack's host on this machine, if there is one. */
export async function findHost(lab: Lab, name: string): Promise<HostContainer | undefined> {
  return (await listHosts()).find((one) => one.stack === lab.stack && one.host === name);
}

/** The same. @throws Failure if there is none, or if it belongs to another checkout. */
export async function existingHost(lab: Lab, name: string): Promise<HostContainer> {
  const found = await findHost(lab, name);
  if (found !== undefined && found.checkout !== lab.root) {
    throw new Failure(
      `${name} was created by the checkout ${found.checkout}: run the command there`,
    );
  }
  if (found !== undefined) return found;
  throw new Failure(
    `${name} of the stack ${lab.stack} does not exist: npm run lab -- up ${lab.stack}`,
  );
}

/** Creates a new machine without starting it. */
export async function createHost(lab: Lab, host: WantedHost, images: HostImages): Promise<void> {
  const image = images.get(host.system);
  if (image === undefined) throw new Failure(`there is no image of ${host.system.name}`);
  await podman(createArguments(lab, host, image));
}

/** Starts or continues a host, whatever its state is. Does not wait until it answers. */
export async function powerOn(host: HostContainer): Promise<void> {
  if (host.state === "running") return;
  if (host.state === "paused") return void (await podman(["unpause", host.container]));
  if (host.state === "dead") await recordDeath(host.id);
  await podman(["start", host.container]);
}

/** Shuts a host down. After 30 s it is powered off. */
export async function stopHost(host: HostContainer): Promise<void> {
  if (host.state === "stopped") return;
  if (host.state === "paused") await podman(["unpause", host.container]);
  if (host.state !== "dead") {
    await podman(["stop", "--time", String(shutdown), host.container], { timeout: shutdown + 30 });
  }
  await confirmStopped(host);
}

/**
 * Powers a host off without a shutdown. It is isolated from the network first: otherwise the kernel would close the connections of the
 * killed processes, which does not happen when a machine loses power.
 */
export async function powerOff(host: HostContainer): Promise<void> {
  if (host.state === "stopped") return;
  const cutBefore = (await cutAmong([host.address])).size > 0;
  await cut(host.address);
  try {
    // A frozen process cannot be killed.
    if (host.state === "paused") await podman(["unpause", host.container]);
    if (host.state !== "dead") {
      await podman(["kill", "--signal", "KILL", host.container]);
      await tryPodman(["wait", "--condition", "stopped", host.container], { timeout: 15 });
    }
    await confirmStopped(host);
  } finally {
    if (!cutBefore) await heal(host.address);
  }
}

/** Without the container's monitor, podman does not notice that the container has ended. */
async function confirmStopped(host: HostContainer): Promise<void> {
  const now = (await listHosts()).find((one) => one.id === host.id);
  if (now?.state === "dead") await recordDeath(host.id);
}

/** Freezes a host: its connections remain open, but it does not answer. */
export async function pauseHost(host: HostContainer): Promise<void> {
  if (host.state === "paused") return;
  if (host.state !== "running")
    throw new Failure(`${host.host} is not running: it is ${host.state}`);
  await podman(["pause", host.container]);
}

/** Continues a frozen host. */
export async function unpauseHost(host: HostContainer): Promise<void> {
  if (host.state === "paused") await podman(["unpause", host.container]);
}

/** Removes a host with all its data. */
export async function removeHost(host: HostContainer): Promise<void> {
  if (host.state === "paused") await tryPodman(["unpause", host.container]);
  if (host.state === "dead") await recordDeath(host.id);
  await removeContainer(host.id, { volumes: true });
  await heal(host.address);
}

/** The time limit for settle.sh in seconds. Hosts boot slowly when many start at the same time. */
const settling = 180;

/** resolv.conf for hosts that use the lab's server as their internet. */
const labResolver = `nameserver ${mirror.address}`;

/** resolv.conf for hosts without internet access: an unused address and a short timeout. */
const noResolver = "nameserver 192.0.2.53\noptions timeout:1 attempts:1";

/** This machine's resolv.conf without the stub resolver on the loopback address, which hosts cannot use. */
function machineResolver(): string {
  for (const file of ["/run/systemd/resolve/resolv.conf", "/etc/resolv.conf"]) {
    try {
      return readFileSync(file, "utf8").trim();
    } catch {
      // The next one.
    }
  }
  throw new Failure("this machine has no /etc/resolv.conf for its hosts");
}

/**
 * Configures running hosts like an installer (see settle.sh, ipv6.sh and cilium.sh), records their host keys, and waits until the stack's user can log in to
 * each by SSH. Does not wait for isolated hosts.
 *
 * @param all whether these are all hosts of the stack. If so, other keys are removed from known_hosts.
 */
export async function awaitHosts(
  stack: Stack,
  hosts: readonly WantedHost[],
  containers: ReadonlyMap<string, string>,
  options: { readonly all: boolean; readonly egress?: boolean },
): Promise<void> {
  const script = readFileSync(path.join(__dirname, "settle.sh"), "utf8");
  const publicKey = await ensureKeyPair(stack);
  const inside = stack.airGapped ? noResolver : labResolver;
  const resolver = options.egress === true ? machineResolver() : inside;
  const keys = await Promise.all(
    hosts.map(async (host): Promise<KnownHost> => {
      const container = containers.get(host.name);
      if (container === undefined) throw new Failure(`${host.name} does not exist`);
      const command = ["exec", "--interactive", container, "bash", "-s", "--"];
      // resolved would ask an unused address for half a minute. The host's own address refuses at once.
      const netplan = netplanOf(
        host,
        resolver === noResolver ? `nameserver ${host.address}` : resolver,
      );
      const args = [...command, stack.user, publicKey, resolver, netplan];
      if (host.secondCard) args.push(outside.gateway);
      const key = await podman(args, { input: script, timeout: settling });
      await settleIpv6(stack, host, container);
      if (stack.extras.includes("cilium")) {
        const input = readFileSync(path.join(__dirname, "cilium.sh"), "utf8");
        await podman(command, { input, timeout: settling });
      }
      return { port: host.port, key };
    }),
  );
  updateKnownHosts(stack.knownHosts, keys, { only: options.all });
  const cut = await cutAmong(hosts.map((host) => host.address));
  await Promise.all(
    hosts
      .filter((host) => !cut.has(host.address))
      .map(async (host) => {
        await awaitSsh(stack, host);
        // Otherwise the router may be switched off.
        if (options.all) await awaitRouter(host, containers.get(host.name) ?? "");
      }),
  );
}
