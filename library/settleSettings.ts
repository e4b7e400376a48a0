// Turns the arguments of `HighlyAvailableCluster`, which may contain Pulumi Outputs, into plain values that can be validated. To "settle"
// an Output is to wait until it has a value, or is certain to stay unknown. For example, a preview does not know the address of a machine
// that has yet to be created. Such a "late" value gets a placeholder (components/engine/placeholders.ts).
import * as pulumi from "@pulumi/pulumi";
import { Netmask } from "netmask";

import {
  placeholderAddressFor,
  placeholderIpv6AddressFor,
  placeholderWordFor,
} from "../components/engine/placeholders";
import { settle } from "../components/engine/settle";
import type { Problem } from "../config/common/problem";
import { cidr } from "../config/schema/values";

/** Settings in which each Output is replaced: by its value or, in a preview, by a placeholder. */
export interface SettledSettings {
  readonly values: Readonly<Record<string, unknown>>;
  /** The Outputs that the settings had, by path, such as `workers[0].address`. */
  readonly outputs: ReadonlyMap<string, pulumi.Output<unknown>>;
  /** A problem for each Output that cannot be used, because it is unknown or secret. */
  readonly problems: readonly Problem[];
}

/** Waits for all Outputs and promises in a cluster's settings. */
export async function settleSettings(settings: object): Promise<SettledSettings> {
  // This walk only collects the Outputs.
  const outputs = new Map<string, pulumi.Output<unknown>>();
  mapLeaves(settings, (value, path) => {
    const isOutputOrPromise = pulumi.Output.isInstance(value) || value instanceof Promise;
    if (isOutputOrPromise) outputs.set(path, pulumi.output<unknown>(value));
  });
  const pending = [...outputs].map(async ([path, output]) => [path, await settle(output)] as const);
  const settled = new Map(await Promise.all(pending));
  // These are the settings without the unknown Outputs. Placeholder addresses come from a network that none of these settings uses.
  const knownSettings = mapLeaves(settings, (value, path) =>
    outputs.has(path) ? settled.get(path)?.known?.value : value,
  );

  const problems: Problem[] = [];
  const placeholderNetwork = unusedNetwork(knownSettings);
  const values = mapLeaves(settings, (value, path) => {
    const output = outputs.get(path);
    const known = settled.get(path)?.known;
    if (output === undefined) return trimmedIfHostKey(value, path);
    // A known Output may be a whole list or object, with host keys inside.
    if (known !== undefined) return mapLeaves(known.value, trimmedIfHostKey, path);
    const placeholder = pulumi.runtime.isDryRun()
      ? placeholderFor(output, path, placeholderNetwork)
      : undefined;
    if (placeholder === undefined) problems.push({ path, message: whyUnknown() });
    return placeholder;
  });
  for (const [path, { isSecret }] of settled)
    if (isSecret) problems.push({ path, message: secretMessage });
  return { values: values as SettledSettings["values"], outputs, problems };
}

const secretMessage =
  "is a secret, but would be plain text in Pulumi's state; pass it through pulumi.unsecret() if it need not be one (for secret files on control planes, use secretFiles; for a chart's values, chartSecrets)";

/**
 * Returns the message for an unknown setting that gets no placeholder. Such a setting must fail the run: if the program went on without
 * the cluster, Pulumi would delete the cluster, and so erase all hosts.
 */
function whyUnknown(): string {
  return pulumi.runtime.isDryRun()
    ? "is not known in the preview; only addresses, host keys, machine ids and secrets may be unknown, each on its own: write lists and names as plain values"
    : "is not known, because its resource has failed or was left out; run `pulumi up` without --target and --exclude";
}

/** Returns a stand-in that passes validation; `undefined` if a preview must know this setting. @param network from `unusedNetwork`. */
function placeholderFor(
  output: pulumi.Output<unknown>,
  path: string,
  network: string,
): string | undefined {
  switch (lateKindOf(path)) {
    case "address":
      return placeholderAddressFor(output, network);
    case "ipv6Address":
      return placeholderIpv6AddressFor(output);
    case "hostKey":
      return `ssh-ed25519 ${placeholderWordFor(output)}`;
    case "machineId":
      return placeholderWordFor(output);
    case undefined:
      return undefined;
  }
}

/** Pulumi's providers end a public key with a line break, which the setting `hostKey` must not have. */
function trimmedIfHostKey(value: unknown, path: string): unknown {
  return typeof value === "string" && lateKindOf(path) === "hostKey" ? value.trim() : value;
}

/** Returns a /16 that no setting mentions or overlaps, as its first two numbers, such as `198.19`. */
function unusedNetwork(settings: unknown): string {
  const text = JSON.stringify(settings);
  const subnets = (text.match(/[\d.]+\/\d+/g) ?? []).filter(
    (subnet) => cidr.safeParse(subnet).success,
  );
  // Subnets larger than a /8 are ignored. No cluster has one, but `monitoring.scrapers` may have 0.0.0.0/0, which would leave nothing free.
  const used = subnets.map((subnet) => new Netmask(subnet)).filter(({ bitmask }) => bitmask >= 8);
  const isUnused = (network: string): boolean =>
    !text.includes(`${network}.`) && !used.some((subnet) => subnet.contains(`${network}.0.0`));
  // Placeholders only exist in a preview, so any unused range will do.
  return ["198.19", "100.126", "172.29", "192.18"].find(isUnused) ?? "192.19";
}

/** Copies nested lists and objects, and converts each leaf. An Output is a leaf. Keys whose new value is `undefined` are left out. */
function mapLeaves(
  value: unknown,
  convert: (leaf: unknown, path: string) => unknown,
  path = "",
): unknown {
  if (Array.isArray(value))
    return value.map((item, i) => mapLeaves(item, convert, `${path}[${i}]`));
  const isLeaf =
    typeof value !== "object" ||
    value === null ||
    pulumi.Output.isInstance(value) ||
    value instanceof Promise;
  if (isLeaf) return convert(value, path);
  const entries = Object.entries(value).map(
    ([key, child]) =>
      [key, mapLeaves(child, convert, path === "" ? key : `${path}.${key}`)] as const,
  );
  return Object.fromEntries(entries.filter(([, child]) => child !== undefined));
}

/** The kinds of settings that a preview need not know: those that a new machine or load balancer only gets when it is created. */
type LateKind = "address" | "ipv6Address" | "hostKey" | "machineId";

/** Matches the path of any host's entry, such as `workers[0]`. `(l|formerL)oadBalancer` is `loadBalancer` or `formerLoadBalancer`. */
const anyHost = String.raw`(controlPlanes|workers|etcd\.hosts|(l|formerL)oadBalancer\.hosts)\[\d*\]`;

const latePaths: readonly (readonly [LateKind, RegExp])[] = [
  ["address", new RegExp(String.raw`^${anyHost}\.(address|ssh\.host)$`)],
  ["address", /^(endpoint|(l|formerL)oadBalancer\.(endpoint|virtualIp)|ssh\.bastion\.host)$/],
  ["address", /^monitoring\.scrapers\[\d*\]$/],
  ["ipv6Address", /^(controlPlanes|workers)\[\d*\]\.ipv6Address$/],
  ["hostKey", new RegExp(String.raw`^(${anyHost}\.ssh|ssh\.bastion)\.hostKey$`)],
  ["machineId", new RegExp(String.raw`^${anyHost}\.machineId$`)],
];

/**
 * Returns the kind of a setting that a preview need not know; `undefined` if a preview must know the setting.
 *
 * @param path such as `controlPlanes[0].address`, or `controlPlanes[].address` for any entry.
 */
export function lateKindOf(path: string): LateKind | undefined {
  return latePaths.find(([, pattern]) => pattern.test(path))?.[0];
}
