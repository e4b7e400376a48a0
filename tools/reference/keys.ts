import type { JsonSchema } from "./jsonSchema";
import { isHost, isNode } from "./words";

/** A key of the stack file. */
export interface Key {
  /** The path, such as `etcd.hosts`. */
  readonly path: string;
  readonly schema: JsonSchema;
  readonly isRequired: boolean;
  /** The kinds that have the key, such as `kind: haproxy`; empty if all have it. Inner keys have those of their parent, too. */
  readonly onlyWith: readonly string[];
}

/** All keys of an object and of the objects in it, in the order of the schema. */
export function keysBelow(path: string, schema: JsonSchema): readonly Key[] {
  return variantsOf(schema).flatMap(({ schema: object, onlyWith, isRequired, key }) => {
    const full = path === "" ? key : `${path}.${key}`;
    const inner = object.items ?? object;
    const isEntry = isHost(inner) || isNode(inner);
    const below = isEntry ? [] : keysBelow(object.items ? `${full}[]` : full, inner);
    const inherited = below.map((innerKey) => ({
      ...innerKey,
      onlyWith: [...onlyWith, ...innerKey.onlyWith],
    }));
    return [{ path: full, schema: object, isRequired, onlyWith }, ...inherited];
  });
}

interface Variant {
  readonly key: string;
  readonly schema: JsonSchema;
  readonly isRequired: boolean;
  readonly onlyWith: readonly string[];
}

/** An object's keys. For a union those of all its kinds; a key that is the same in several kinds appears once. */
function variantsOf(schema: JsonSchema): readonly Variant[] {
  const kinds = schema.oneOf ?? [schema];
  const discriminator = Object.entries(kinds[0]?.properties ?? {}).find(
    ([, one]) => one.const !== undefined,
  )?.[0];
  const found = new Map<string, { variant: Variant; names: string[] }>();
  for (const kind of kinds) {
    for (const [key, own] of Object.entries(kind.properties ?? {})) {
      const isKind = key === discriminator;
      const id = isKind ? key : `${key} ${JSON.stringify(own)}`;
      const isRequired = kind.required?.includes(key) ?? false;
      const shown = isKind ? { ...own, const: undefined, enum: namesOf(kinds, key) } : own;
      const entry = found.get(id) ?? {
        variant: { key, schema: shown, isRequired, onlyWith: [] },
        names: [],
      };
      entry.names.push(`${discriminator ?? ""}: ${kind.properties?.[discriminator ?? ""]?.const}`);
      found.set(id, entry);
    }
  }
  return [...found.values()].map(({ variant, names }) => ({
    ...variant,
    onlyWith:
      names.length === kinds.length ? [] : [names.map((name) => `\`${name}\``).join(" or ")],
  }));
}

function namesOf(kinds: readonly JsonSchema[], key: string): readonly string[] {
  return kinds.map((kind) => String(kind.properties?.[key]?.const));
}
