// Lets a preview work with values that it does not know, such as the address of a machine that the same program has yet to create.
//
// The validation and the renderers need plain text, so a placeholder such as `198.19.0.1` or `NotKnownYet0x` stands in for each unknown
// value. When a resource is registered, each input that contains a placeholder is made unknown again. A real run has no placeholders.
import * as pulumi from "@pulumi/pulumi";

import { sha256Of } from "../../config/common/sha256";

/** Unknown Outputs, by the text that stands in for each. */
type Placeholders = Map<string, pulumi.Output<unknown>>;

const byRun = new WeakMap<object, Placeholders>();

/**
 * Returns the placeholders of the current run. Each run has its own, because one process may serve several runs, and one run's placeholder
 * may be a real address in another.
 */
function placeholders(): Placeholders {
  // The key is any object that exists once for each run, normally the stack resource. There is no such resource under Pulumi's test mocks,
  // or when kubeadm-ha runs as a Pulumi plugin. Then the key is the monitor, the SDK's connection for registering resources.
  const run = pulumi.runtime.getStackResource() ?? pulumi.runtime.getMonitor() ?? {};
  return byRun.getOrInsertComputed(run, () => new Map());
}

function mayHavePlaceholders(): boolean {
  return pulumi.runtime.isDryRun() && placeholders().size > 0;
}

/** Matches everything that may be a placeholder. It also matches real IPv4 addresses, so each match must be looked up. */
const placeholderPattern = /\d+\.\d+\.\d+\.\d+|fdff:ffff:ffff:ffff::[0-9a-f]+|NotKnownYet\d+x/g;

/** Returns a unique word that stands in for an unknown Output. The word can also stand in for a text in base64. */
export function placeholderWordFor(unknown: pulumi.Output<unknown>): string {
  return remember(`NotKnownYet${placeholders().size}x`, unknown);
}

/**
 * Returns a unique IPv4 address that stands in for an unknown Output.
 *
 * @param network the first two numbers of a /16 that the settings do not use, such as "198.19".
 */
export function placeholderAddressFor(unknown: pulumi.Output<unknown>, network: string): string {
  // The last number runs from 1 to 250, so that no address ends in 0 or 255.
  const { size } = placeholders();
  return remember(`${network}.${Math.floor(size / 250)}.${(size % 250) + 1}`, unknown);
}

/** An IPv6 address that stands in for an unknown Output. It is in canonical form, so validation leaves its text as it is. */
export function placeholderIpv6AddressFor(unknown: pulumi.Output<unknown>): string {
  return remember(`fdff:ffff:ffff:ffff::${(placeholders().size + 1).toString(16)}`, unknown);
}

function remember(text: string, unknown: pulumi.Output<unknown>): string {
  placeholders().set(text, unknown);
  return text;
}

/** Returns the unknown Output of the first placeholder in a text. */
function unknownIn(text: string): pulumi.Output<unknown> | undefined {
  if (!mayHavePlaceholders()) return undefined;
  const ofThisRun = placeholders();
  for (const [candidate] of text.matchAll(placeholderPattern)) {
    if (ofThisRun.has(candidate)) return ofThisRun.get(candidate);
  }
  return undefined;
}

/** Whether a text depends on a value that the preview does not know. */
export function hasPlaceholder(text: string): boolean {
  return unknownIn(text) !== undefined;
}

/** Replaces each placeholder with "(not known yet)", in a text for the user. */
export function withPlaceholdersNamed(text: string): string {
  return text.replaceAll(placeholderPattern, (found) =>
    hasPlaceholder(found) ? "(not known yet)" : found,
  );
}

/** Returns a value as an Output, which is unknown if the value contains a placeholder. */
export function withoutPlaceholders<T>(value: pulumi.Input<T>): pulumi.Output<T> {
  // If the callback returns an unknown Output, the whole result is unknown. `?? null` is there because `undefined` has no JSON text.
  return pulumi
    .output(value)
    .apply(
      (resolved) => unknownIn(JSON.stringify(resolved ?? null)) ?? resolved,
    ) as pulumi.Output<T>;
}

/** Makes those inputs of a resource unknown that contain a placeholder. */
export const hidePlaceholders: pulumi.ResourceTransformation = ({ props, opts }) => {
  if (!mayHavePlaceholders()) return undefined;
  const hidden = Object.entries(props).map(([key, value]: [string, unknown]) => {
    // An Asset is a file to upload, and is passed on as it is.
    const isLeftAlone = value === undefined || pulumi.asset.Asset.isInstance(value);
    return [key, isLeftAlone ? value : withoutPlaceholders(value)] as const;
  });
  return { props: Object.fromEntries(hidden), opts };
};

/**
 * Returns the SHA-256 of a text, for an input of a resource. If the text has a placeholder, its real digest is unknown too, so the result
 * is a new placeholder.
 *
 * @param digits how many of its hexadecimal digits are wanted. Default: all.
 */
export function digestOf(text: string, digits?: number): string {
  const unknown = unknownIn(text);
  if (unknown !== undefined) return placeholderWordFor(unknown);
  return sha256Of(text).slice(0, digits);
}
