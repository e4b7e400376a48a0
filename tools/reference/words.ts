import type { JsonSchema } from "./jsonSchema";
import type { NamedTypes } from "./namedTypes";

/** The type of a value and its limits, as a text. */
export function typeOf(schema: JsonSchema, types: NamedTypes): string {
  if (schema.const !== undefined) return code(schema.const);
  if (schema.enum !== undefined) return alternatives(schema.enum.map(code));
  if (isHost(schema)) return "[host](#hosts)";
  if (isNode(schema)) return "[node](#nodes)";
  switch (schema.type) {
    case "integer":
      return describeRange(schema);
    case "array":
      return describeList(schema, types);
    case "object":
      return schema.properties === undefined ? describeMap(schema, types) : "object";
    case "string":
      return describeText(schema, types);
    case undefined:
    default:
      return schema.type ?? (schema.patternErrorMessage ? describeText(schema, types) : "anything");
  }
}

/** Whether it is an entry of a host that is not a Kubernetes node. */
export function isHost({ properties }: JsonSchema): boolean {
  return properties?.["generation"] !== undefined && properties["taints"] === undefined;
}

/** Whether it is an entry of a control plane node or a worker. */
export function isNode({ properties }: JsonSchema): boolean {
  return properties?.["generation"] !== undefined && properties["taints"] !== undefined;
}

/** A value in YAML's flow style, as a code span. */
export function code(value: unknown): string {
  return `\`${flow(value)}\``;
}

function flow(value: unknown): string {
  if (typeof value === "string") {
    // Texts that need quotes: YAML would read them as another type, or as several values.
    const isPlain = /^[A-Za-z0-9/~.][A-Za-z0-9/~.:_ +=…-]*$/.test(value) && !/: |: *$/.test(value);
    const isOther = /^(true|false|null|yes|no|on|off|~|-?\d+(\.\d*)?)$/i.test(value);
    return isPlain && !isOther ? value : JSON.stringify(value);
  }
  if (Array.isArray(value)) return `[${value.map(flow).join(", ")}]`;
  if (typeof value !== "object" || value === null) return String(value);
  const entries = Object.entries(value).map(([key, inner]) => `${flow(key)}: ${flow(inner)}`);
  return entries.length === 0 ? "{}" : `{ ${entries.join(", ")} }`;
}

/** Joins words as in "a, b or c". */
function alternatives(words: readonly string[]): string {
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} or ${words.at(-1)}`;
}

function describeRange({ minimum = 0, maximum, multipleOf }: JsonSchema): string {
  const range =
    maximum === undefined
      ? `${minimum} or more`
      : `${minimum.toLocaleString("en")} to ${maximum.toLocaleString("en")}`;
  return multipleOf === undefined ? range : `${range}, a multiple of ${multipleOf}`;
}

function describeList({ minItems, maxItems, items = {} }: JsonSchema, types: NamedTypes): string {
  const entry = typeOf(items, types);
  if (minItems === undefined && maxItems === undefined)
    return entry === "object" ? "list" : `list of: ${entry}`;
  const count = maxItems === undefined ? `${minItems} or more` : `${minItems ?? 0} to ${maxItems}`;
  // The keys of an object have their own items.
  return entry === "object" ? `list of ${count} entries` : `list of ${count}: ${entry}`;
}

function describeMap(
  { propertyNames, additionalProperties }: JsonSchema,
  types: NamedTypes,
): string {
  const value = typeof additionalProperties === "object" ? additionalProperties : {};
  return Object.keys(value).length === 0
    ? "any object"
    : `map with keys: ${typeOf(propertyNames ?? {}, types)}; values: ${typeOf(value, types)}`;
}

function describeText(schema: JsonSchema, types: NamedTypes): string {
  const { patternErrorMessage: message, maxLength } = schema;
  const form = message?.startsWith("must be ") ? message.slice("must be ".length) : undefined;
  const parts = form === undefined ? ["text", message] : [form];
  if (maxLength !== undefined) parts.push(`at most ${maxLength.toLocaleString("en")} characters`);
  const description = parts.filter((part) => part !== undefined).join(", ");
  return types.linkFor(description) ?? withoutExample(description);
}

/** Drops "such as X" from the end of a description, because the setting's own example or default follows. */
function withoutExample(description: string): string {
  return description.replace(/,? such as \S+$/, "");
}
