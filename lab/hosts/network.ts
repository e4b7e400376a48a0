import { existsSync, readFileSync } from "node:fs";

import { z } from "zod";

import { Failure } from "../failure";
import { attempt, run } from "../process";
import { podman, tryPodman } from "./podman";

/** The network of all hosts and of the mirror: its name in podman and its addresses. */
export const network = { name: "kha", subnet: "198.18.0.0/16" } as const;

/**
 * The network of hosts' second cards, which have the default route. It leads to the internet but not to other hosts, like a provider's
 * network with address translation.
 */
export const outside = { name: "kha-outside", subnet: "198.19.0.0/16", gateway: "198.19.0.1" };

/** The address of a host's second card. */
export function outsideAddress(address: string): string {
  return address.replace(/^198\.18\./, "198.19.");
}

/** Preference of the routing rule that blocks internet access: before the machine's main table. */
const preference = "100";

const networks = z.array(z.object({ network_interface: z.string().min(1) })).length(1);

/** Options of {@link ensureNetwork}. */
export interface NetworkOptions {
  /** Whether hosts have internet access. Default: false. */
  readonly egress?: boolean;
  /** Whether any host has a second card. Default: false. */
  readonly secondCards?: boolean;
}

/**
 * Creates the hosts' network if it is missing, and blocks its internet access, so that nothing depends on the internet unnoticed: packets
 * to other networks are rejected immediately. (podman's `--internal` networks cannot publish ports.) The network has no DNS. Several
 * processes may call this.
 */
export async function ensureNetwork(options: NetworkOptions = {}): Promise<void> {
  const { egress = false, secondCards = false } = options;
  const device = await createNetwork(network);
  await keepGatewayAddress(device);
  await keepPodAddresses(device);
  await setEgress(device, egress);
  if (!secondCards) return;
  await separateSecondCards();
  await setEgress(await createNetwork(outside), egress);
}

/** Creates a network in podman. @returns the name of its bridge on this machine. */
async function createNetwork({ name, subnet }: { name: string; subnet: string }): Promise<string> {
  const found = await tryPodman(["network", "exists", name]);
  if (found.code !== 0) {
    const create = ["network", "create", "--disable-dns", "--subnet", subnet, name];
    const created = await tryPodman(create);
    // Another process may have created it in the meantime.
    if (created.code !== 0 && !created.stderr.includes("already exists")) {
      throw new Failure(`the lab's network ${name} cannot be created: ${created.stderr.trim()}`);
    }
  }
  const [inspected] = networks.parse(JSON.parse(await podman(["network", "inspect", name])));
  if (inspected === undefined) throw new Failure(`podman network ${name} cannot be inspected`);
  return inspected.network_interface;
}

/**
 * Fixes the MAC address of a bridge, which exists once the mirror or a host runs. Linux otherwise gives it the lowest address of its
 * ports, so it changes when a host starts or stops, and the other hosts' answers to SSH connections are lost until their ARP entries expire.
 */
async function keepGatewayAddress(device: string): Promise<void> {
  const file = `/sys/class/net/${device}/address`;
  if (!existsSync(file)) return;
  await run("ip", ["link", "set", device, "address", readFileSync(file, "utf8").trim()]);
}

/** All second cards, which are identified by the prefix of their addresses. */
const secondCards = `${macAddress("198.19.0.0")}/ff:ff:ff:ff:00:00`;
const betweenSecondCards = ["FORWARD", "-s", secondCards, "-d", secondCards, "-j", "DROP"];

async function separateSecondCards(): Promise<void> {
  const listed = await run("ebtables-nft", ["--concurrent", "-L", "FORWARD", "--Lmac2"]);
  if (listed.stdout.includes(`-d ${secondCards} `)) return;
  await run("ebtables-nft", ["--concurrent", "-A", ...betweenSecondCards]);
}

/** Lets hosts reach each other through their second cards, too, until the next {@link ensureNetwork}. */
export async function connectSecondCards(): Promise<void> {
  await run("ebtables-nft", ["--concurrent", "-D", ...betweenSecondCards]);
}

const links = z.array(z.object({ ifname: z.string() }));

/** Turns the network of the second cards off or on, like a switch: all its hosts lose the link. */
export async function turnSecondNetwork(state: "on" | "off"): Promise<void> {
  const bridge = await createNetwork(outside);
  const ports = await run("ip", ["-json", "link", "show", "master", bridge]);
  for (const { ifname } of links.parse(JSON.parse(ports.stdout))) {
    await run("ip", ["link", "set", ifname, state === "on" ? "up" : "down"]);
  }
}

/**
 * Excludes packets between hosts from this machine's address translation. If the kernel passes bridged packets to iptables, podman's
 * rules would translate pod addresses, and flannel's host-gw would not work.
 */
async function keepPodAddresses(device: string): Promise<void> {
  const rule = [
    "POSTROUTING",
    "-o",
    device,
    "-m",
    "physdev",
    "--physdev-is-bridged",
    "-j",
    "ACCEPT",
  ];
  const nat = (verb: string): string[] => ["--wait", "10", "-t", "nat", verb, ...rule];
  if ((await attempt("iptables", nat("-C"))).code === 0) return;
  const added = await attempt("iptables", nat("-I"));
  if (added.code !== 0) {
    throw new Failure(
      `pod addresses cannot be excluded from address translation: iptables: ${added.tail}`,
    );
  }
}

async function setEgress(device: string, allowed: boolean): Promise<void> {
  const rule = ["pref", preference, "iif", device, "prohibit"];
  const present = async (): Promise<boolean> => {
    const rules = (await run("ip", ["rule", "show", "pref", preference])).stdout;
    return rules.split("\n").some((line) => line.includes(`iif ${device} `));
  };
  if (allowed) {
    while (await present()) await run("ip", ["rule", "del", ...rule]);
  } else if (!(await present())) {
    const added = await attempt("ip", ["rule", "add", ...rule]);
    if (added.code !== 0 && !(await present())) {
      throw new Failure(`the hosts' internet access cannot be blocked: ip rule: ${added.tail}`);
    }
  }
}

/** The MAC address of a host's network card. It depends on the IP address, so ARP entries remain valid after a restart. */
export function macAddress(address: string): string {
  const bytes = address.split(".").map((part) => Number(part).toString(16).padStart(2, "0"));
  return ["02", "00", ...bytes].join(":");
}

/** The rules that isolate a host: the chain, and whether they match the sender or the receiver. */
const directions = [
  ["FORWARD", "-s"],
  ["FORWARD", "-d"],
  ["INPUT", "-s"],
  ["OUTPUT", "-d"],
] as const;

/**
 * Isolates a host from the network: all frames from it and to it are silently dropped, also after it is restarted. Only `podman exec`
 * still reaches it.
 */
export async function cut(address: string): Promise<void> {
  const card = macAddress(address);
  const before = await cutCards();
  if (before.has(card)) return;
  for (const [chain, side] of directions) {
    await run("ebtables-nft", ["--concurrent", "-A", chain, side, card, "-j", "DROP"]);
  }
}

/** Ends a host's isolation, if it is isolated. */
export async function heal(address: string): Promise<void> {
  const card = macAddress(address);
  for (const [chain, side] of directions) {
    const rule = [chain, side, card, "-j", "DROP"];
    // Repeated until it fails, because the rule may exist several times.
    while ((await attempt("ebtables-nft", ["--concurrent", "-D", ...rule])).code === 0);
  }
}

/** Those of the given addresses whose hosts are isolated. */
export async function cutAmong(addresses: readonly string[]): Promise<Set<string>> {
  // Before the lab's first `up`, ebtables may be missing.
  if (addresses.length === 0) return new Set();
  const cards = await cutCards();
  return new Set(addresses.filter((address) => cards.has(macAddress(address))));
}

/** The MAC addresses in this machine's bridge rules, with two digits per byte. */
async function cutCards(): Promise<Set<string>> {
  const listed = await attempt("ebtables-nft", ["--concurrent", "-L", "FORWARD", "--Lmac2"]);
  if (listed.code !== 0) return new Set();
  return new Set([...listed.stdout.matchAll(/-s ([0-9a-f:]{17}) -j DROP/g)].map((m) => m[1] ?? ""));
}
