// Validation and the renderers need plain text, but a preview does not know a new machine's address. So a text stands in for each
// unknown value, and every input that contains one is unknown again when it is registered. An update has no placeholders.
import * as pulumi from "@pulumi/pulumi";

import { sha256Of } from "../../config/common/sha256";

/** Unknown Outputs, by the text that stands in for each. */
type Placeholders = Map<string, pulumi.Output<unknown>>;

const byRun = new WeakMap<object, Placeholders>();

/**
 * The placeholders of this run. One process may serve several runs, and what stands in for a value in one may be a real address in another.
 * Pulumi's SDK knows which run is calling. In the plugin and on mocks a run has no stack resource, but a monitor of its own.
 */
function placeholders(): Placeholders {
  const run = pulumi.runtime.getStackResource() ?? pulumi.runtime.getMonitor() ?? {};
  const ofThisRun = byRun.get(run) ?? new Map<string, pulumi.Output<unknown>>();
  byRun.set(run, ofThisRun);
  return ofThisRun;
}

function mayHavePlaceholders(): boolean {
  return pulumi.runtime.isDryRun() && placeholders().size > 0;
}

/** Whatever may be a placeholder: an address, or a word of {@link wordFor}. */
const placeholderPattern = /\d+\.\d+\.\d+\.\d+|fdff:ffff:ffff:ffff::[0-9a-f]+|NotKnownYet\d+x/g;

/** A word that stands in for an unknown Output. It is also valid base64. */
export function wordFor(unknown: pulumi.Output<unknown>): string {
  return remember(`NotKnownYet${placeholders().size}x`, unknown);
}

/**
 * An address that stands in for an unknown Output, and for no other one.
 *
 * @param network the first two numbers of a /16 that the settings do not use.
 */
export function addressFor(unknown: pulumi.Output<unknown>, network: string): string {
  const { size } = placeholders();
  return remember(`${network}.${Math.floor(size / 250)}.${(size % 250) + 1}`, unknown);
}

/** An IPv6 address that stands in for an unknown Output. It is in canonical form, so validation leaves its text as it is. */
export function ipv6AddressFor(unknown: pulumi.Output<unknown>): string {
  return remember(`fdff:ffff:ffff:ffff::${(placeholders().size + 1).toString(16)}`, unknown);
}

function remember(text: string, unknown: pulumi.Output<unknown>): string {
  placeholders().set(text, unknown);
  return text;
}

/** One of the unknown Outputs that a text depends on. */
function unknownIn(text: string): pulumi.Output<unknown> | undefined {
  if (!mayHavePlaceholders()) return undefined;
  const known = placeholders();
  for (const [candidate] of text.matchAll(placeholderPattern)) {
    if (known.has(candidate)) return known.get(candidate);
  }
  return undefined;
}

/** Whether a text depends on a value that the preview does not know. */
export function hasPlaceholder(text: string): boolean {
  return unknownIn(text) !== undefined;
}

/** A text for the user, which says where a value is unknown. */
export function withPlaceholdersNamed(text: string): string {
  return text.replaceAll(placeholderPattern, (found) =>
    hasPlaceholder(found) ? "(not known yet)" : found,
  );
}

/** A value as an Output, which is unknown if the value contains a placeholder. */
export function withoutPlaceholders<T>(value: pulumi.Input<T>): pulumi.Output<T> {
  return pulumi
    .output(value)
    .apply((known) => unknownIn(JSON.stringify(known ?? null)) ?? known) as pulumi.Output<T>;
}

/** Makes those inputs of a resource unknown that contain a placeholder. */
export const hidePlaceholders: pulumi.ResourceTransformation = ({ props, opts }) => {
  if (!mayHavePlaceholders()) return undefined;
  const hidden = Object.entries(props).map(([key, value]: [string, unknown]) => {
    const isPlain = value === undefined || pulumi.asset.Asset.isInstance(value);
    return [key, isPlain ? value : withoutPlaceholders(value)] as const;
  });
  return { props: Object.fromEntries(hidden), opts };
};

/**
 * The SHA-256 of a text, for an input of a resource. That of a text with a placeholder is a placeholder, too.
 *
 * @param digits how many of its hexadecimal digits are wanted. Default: all.
 */
export function digestOf(text: string, digits?: number): string {
  const unknown = unknownIn(text);
  if (unknown !== undefined) return wordFor(unknown);
  return sha256Of(text).slice(0, digits);
}
