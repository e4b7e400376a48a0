import { existsSync } from "node:fs";
import path from "node:path";

import { Failure } from "../failure";
import type { Lab } from "../lab";
import type { Note } from "../output";
import type { Stack, WantedHost } from "../stack";
import { containerName, listHosts, type HostContainer } from "./containers";
import { awaitHosts, createHost, powerOn, removeHost, type HostsMade } from "./machine";
import { raiseMachineLimits } from "./machineLimits";
import { cutAmong, ensureNetwork, heal } from "./network";

/** Options of {@link ensureHosts}. */
export interface FleetOptions extends HostsMade {
  /** Whether to replace hosts of this stack that another checkout has created. Default: false. */
  readonly takeOver?: boolean;
}

/**
 * Creates and starts the hosts of the stack file, waits until SSH answers, and writes their host keys into the stack's known_hosts.
 * Hosts that are not in the stack file any more are not changed: see {@link surplusHosts}.
 *
 * @returns the names of created hosts, which are new machines with new host keys.
 * @throws Failure if hosts of another checkout or stack use the same names, addresses or ports.
 */
export async function ensureHosts(
  lab: Lab,
  stack: Stack,
  options: FleetOptions,
  note: Note,
): Promise<readonly string[]> {
  raiseMachineLimits();
  const secondCards = stack.hosts.some((host) => host.secondCard);
  await ensureNetwork({ egress: options.egress ?? false, secondCards });
  const present = await claim(lab, stack, options.takeOver ?? false, note);
  const cut = await cutAmong(stack.hosts.map((host) => host.address));
  const created: string[] = [];
  await Promise.all(
    stack.hosts.map(async (host) => {
      const found = present.get(host.name);
      if (found === undefined) {
        await createHost(lab, host, options.images);
        created.push(host.name);
      } else if (found.state !== "running" || cut.has(host.address)) {
        const was = found.state === "running" ? "isolated" : found.state;
        note(`${host.name} was ${was}: started again`);
      }
      if (cut.has(host.address)) await heal(host.address);
      await powerOn(found ?? newlyMade(lab, host));
    }),
  );
  const containers = new Map(stack.hosts.map((h) => [h.name, containerName(lab.stack, h.name)]));
  await awaitHosts(stack, stack.hosts, containers, { all: true, egress: options.egress ?? false });
  return created;
}

function newlyMade(lab: Lab, host: WantedHost): HostContainer {
  const container = containerName(lab.stack, host.name);
  const { address, port, name } = host;
  const common = { id: container, container, host: name, stack: lab.stack, checkout: lab.root };
  return { ...common, address, port, system: host.system.name, state: "stopped" };
}

/** The stack's hosts on this machine, by name. Removes hosts of other checkouts, or throws. */
async function claim(
  lab: Lab,
  stack: Stack,
  takeOver: boolean,
  note: Note,
): Promise<Map<string, HostContainer>> {
  const all = await listHosts();
  const own = new Map<string, HostContainer>();
  for (const host of all.filter((one) => one.stack === lab.stack)) {
    if (host.checkout === lab.root) own.set(host.host, host);
    else await takeAway(host, takeOver, note);
  }
  for (const wanted of stack.hosts) {
    const found = own.get(wanted.name);
    if (found && (found.address !== wanted.address || found.port !== wanted.port)) {
      throw new Failure(
        `${wanted.name} runs at ${found.address}, port ${found.port}; the stack file now has ${wanted.address}, ` +
          `port ${wanted.port}. To create a new machine there: npm run lab -- wipe ${wanted.name} --stack ${lab.stack}`,
      );
    }
    if (found && found.system !== wanted.system.name) {
      throw new Failure(
        `${wanted.name} runs ${found.system}, and should now run ${wanted.system.name}. To keep it, name its system in machines.yaml. ` +
          `To create a new machine: npm run lab -- wipe ${wanted.name} --stack ${lab.stack}`,
      );
    }
    const rival = all.find(
      (one) =>
        one.stack !== lab.stack && (one.address === wanted.address || one.port === wanted.port),
    );
    if (rival !== undefined) {
      throw new Failure(
        `${wanted.name}: ${wanted.address} or port ${wanted.port} belongs to ${rival.host} of the stack ${rival.stack} ` +
          `(created by ${rival.checkout}). Use others, or remove that stack there: npm run lab -- down ${rival.stack}`,
      );
    }
  }
  return own;
}

async function takeAway(host: HostContainer, takeOver: boolean, note: Note): Promise<void> {
  const abandoned = !existsSync(path.join(host.checkout, "Pulumi.yaml"));
  if (!abandoned && !takeOver) {
    throw new Failure(
      `the hosts of the stack ${host.stack} on this machine were created by the checkout ${host.checkout}. Use them ` +
        `there, remove them there (npm run lab -- down ${host.stack}), or remove them from here: --take-over`,
    );
  }
  const why = abandoned ? "that checkout does not exist any more" : "--take-over";
  note(`removing ${host.host}, created by ${host.checkout}: ${why}`);
  await removeHost(host);
}

/** Starts a host and waits until SSH answers. */
export async function switchOn(
  stack: Stack,
  wanted: WantedHost,
  found: HostContainer,
  options: { readonly egress: boolean },
): Promise<void> {
  await ensureNetwork({ ...options, secondCards: wanted.secondCard });
  await powerOn(found);
  const containers = new Map([[wanted.name, found.container]]);
  await awaitHosts(stack, [wanted], containers, { all: false, ...options });
}

/** Existing hosts of this stack and checkout that are not in the stack file. */
export async function surplusHosts(lab: Lab, stack: Stack): Promise<HostContainer[]> {
  const wanted = new Set(stack.hosts.map((host) => host.name));
  return (await listHosts()).filter(
    (one) => one.stack === lab.stack && one.checkout === lab.root && !wanted.has(one.host),
  );
}

/**
 * Removes all hosts of a stack.
 *
 * @param takeOver also those that another existing checkout has created.
 * @returns the names of the removed hosts.
 */
export async function removeHosts(lab: Lab, takeOver: boolean, note: Note): Promise<string[]> {
  const hosts = (await listHosts()).filter((one) => one.stack === lab.stack);
  for (const host of hosts.filter((one) => one.checkout !== lab.root)) {
    await takeAway(host, takeOver, note);
  }
  const own = hosts.filter((one) => one.checkout === lab.root);
  await Promise.all(own.map(removeHost));
  return own.map((one) => one.host);
}

/**
 * Replaces a host by a new machine with the same name, with an empty disk and new host keys. An isolated host is reconnected.
 */
export async function wipeHost(
  lab: Lab,
  stack: Stack,
  host: WantedHost,
  options: HostsMade,
  note: Note,
): Promise<void> {
  const { images, egress = false } = options;
  await ensureNetwork({ egress, secondCards: host.secondCard });
  const before = (await listHosts()).find(
    (one) => one.stack === lab.stack && one.host === host.name,
  );
  if (before !== undefined && before.checkout !== lab.root) await takeAway(before, false, note);
  else if (before !== undefined) await removeHost(before);
  await createHost(lab, host, images);
  const made = newlyMade(lab, host);
  await powerOn(made);
  await awaitHosts(stack, [host], new Map([[host.name, made.container]]), {
    all: false,
    egress,
  });
}
