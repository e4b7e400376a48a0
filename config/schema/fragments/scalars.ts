// Converts single values of the user's settings for kubeadm, the kubelet, kube-proxy and containerd to those programs' types.

/** A converted value, or the reason why it cannot be converted. */
export type Reading = { readonly value: unknown } | { readonly problem: string };

/** Advice for a key without a value. In `{ a: x,y }`, YAML ends the value at the comma, and `y` becomes such a key. */
export const commaAdvice = "if it belongs to a value with a comma, put the value in quotes";

/** kubeadm reads these words in YAML as true and false. Pulumi passes most of them to us as text, so we convert them. */
const booleans = { true: /^(true|yes|on|y)$/i, false: /^(false|no|off|n)$/i };

const secondsOfUnit: Readonly<Record<string, number>> = {
  h: 3600,
  m: 60,
  s: 1,
  ms: 1e-3,
  us: 1e-6,
  µs: 1e-6,
  ns: 1e-9,
};
const durationPart = /(\d+(?:\.\d*)?|\.\d+)(h|ms|m|s|us|µs|ns)/g;

/** The seconds of a duration in Go's notation, such as `1h30m`; `undefined` for anything else. */
export function secondsOf(value: unknown): number | undefined {
  if (value === "0") return 0;
  if (typeof value !== "string" || value.length > 100) return undefined;
  const parts = [...value.matchAll(durationPart)];
  // Besides its parts, such as `1h` and `30m`, the text may only have a sign.
  if (parts.length === 0 || !/^[+-]?$/.test(value.replace(durationPart, ""))) return undefined;
  const seconds = parts.map(([, count, unit = ""]) => Number(count) * (secondsOfUnit[unit] ?? 0));
  return seconds.reduce((sum, part) => sum + part) * (value.startsWith("-") ? -1 : 1);
}

/** Whether a value is an amount of a resource in Kubernetes' notation, such as `500m` or `1Gi`. */
export function isQuantity(value: unknown): boolean {
  const quantity = /^[+-]?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?$/;
  return typeof value === "number" || (typeof value === "string" && quantity.test(value));
}

/** Reads a value that a program takes as text and parses itself. A number, true or false is converted to text. */
export function readText(value: unknown): Reading {
  if (typeof value === "string") return { value };
  if (value === null) return { problem: `has no value; ${commaAdvice}` };
  if (typeof value !== "number" && typeof value !== "boolean") return wrongType("text", value);
  // A huge number has already lost digits, and a tiny one would be written with an exponent, such as 1e-7. Neither is what the user wrote.
  const isInexact =
    typeof value === "number" &&
    (Math.abs(value) > Number.MAX_SAFE_INTEGER || /e/.test(`${value}`));
  return isInexact ? { problem: "put the value in quotes" } : { value: String(value) };
}

/**
 * Converts a value to the type that its key has in keyTable.ts, such as "yes" to true for a `boolean`. A value of a type that is not
 * named here passes unchanged.
 */
export function readScalar(type: string, value: unknown): Reading {
  switch (type) {
    case "text":
      // YAML has read 3.10 as 3.1, and True as true. The user's spelling is lost, so such a value cannot be turned back into text.
      if (typeof value === "boolean" || (typeof value === "number" && !Number.isInteger(value))) {
        return { problem: "must be text; put the value in quotes" };
      }
      return readText(value);
    case "boolean":
      if (typeof value === "boolean") return { value };
      if (typeof value === "string" && booleans.true.test(value)) return { value: true };
      if (typeof value === "string" && booleans.false.test(value)) return { value: false };
      return wrongType("true or false", value);
    case "integer":
      return Number.isInteger(numberOf(value))
        ? { value: numberOf(value) }
        : wrongType("a whole number", value);
    case "number":
      return numberOf(value) === undefined
        ? wrongType("a number", value)
        : { value: numberOf(value) };
    case "duration":
      if (value === 0) return { value: "0s" };
      return secondsOf(value) === undefined
        ? wrongType("a duration such as 90s or 2h", value)
        : { value };
    case "quantity":
      return isQuantity(value) ? { value } : wrongType("an amount such as 500m or 1Gi", value);
    default:
      return { value };
  }
}

/** Returns the problem for a value of the wrong type. @param wanted the right type in words, such as "a number". */
export function wrongType(wanted: string, value: unknown): { readonly problem: string } {
  if (value === null) return { problem: `has no value; must be ${wanted}` };
  if (typeof value !== "object") return { problem: `must be ${wanted}` };
  return { problem: `must be ${wanted}, not ${Array.isArray(value) ? "a list" : "a map"}` };
}

/** Reads a number, or a text with a decimal number. More than 15 digits could lose precision, and a leading zero could mean octal. */
function numberOf(value: unknown): number | undefined {
  if (typeof value === "number") return value;
  return typeof value === "string" && /^-?(0|[1-9]\d{0,14})(\.\d+)?$/.test(value)
    ? Number(value)
    : undefined;
}
