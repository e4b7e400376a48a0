// Gives editors the keys of kubeadm, the kubelet, kube-proxy and containerd, from the table that `validate` uses.
import type { Tree } from "../../config/common/tree";
import { choices, limitedMaps } from "../../config/schema/fragments/choices";
import {
  fragmentPaths,
  keyTable,
  type Fragment,
  type Key,
} from "../../config/schema/fragments/keyTable";

/** The JSON Schema of each fragment, with the keys of all versions. Single values have no type, because `validate` converts many. */
export function fragmentDefinitions(): Tree {
  const fragments = Object.keys(fragmentPaths) as Fragment[];
  return Object.fromEntries(
    fragments.map((fragment) => {
      const header = fragment === "containerd" ? {} : { apiVersion: {}, kind: {} };
      return [fragment, objectSchema(keyTable(fragment), header)];
    }),
  );
}

/**
 * The rules for `config:` that apply those definitions, unless `allowUnknownKeys` allows further keys.
 *
 * @param prefix what Pulumi may put before a setting's name.
 */
export function fragmentRules(prefix: string): Tree[] {
  const named = (names: string): string => `^(${prefix})?(${names})$`;
  const rule = (section: string, ofSection: Tree, ofNode: Tree): Tree => ({
    if: {
      patternProperties: {
        [named(section)]: { properties: { allowUnknownKeys: { maxItems: 0 } } },
      },
    },
    then: {
      patternProperties: {
        [named(section)]: { properties: ofSection },
        [named("controlPlanes|workers|pools")]: { items: { properties: ofNode } },
      },
    },
  });
  const ref = (fragment: Fragment): Tree => ({ $ref: `#/definitions/${fragment}` });
  const shared = { cluster: ref("cluster"), kubelet: ref("kubelet") };
  return [
    rule("kubernetes", { ...shared, kubeProxy: ref("kubeProxy") }, shared),
    rule("containerd", { settings: ref("containerd") }, { containerdSettings: ref("containerd") }),
  ];
}

function schemaOf(key: Key): Tree {
  const limited = limitedMaps[key.path];
  if (limited)
    return objectSchema(
      { ...key, children: new Map() },
      Object.fromEntries(limited.keys.map((name) => [name, {}])),
    );
  if (key.type === "arguments") return {};
  const entry = key.children.get("*");
  if (entry) return { [key.type === "list" ? "items" : "additionalProperties"]: schemaOf(entry) };
  if (key.type === "object") return objectSchema(key);
  const examples = choices[key.path];
  return examples ? { examples } : {};
}

function objectSchema({ children }: Key, more: Tree = {}): Tree {
  const known = Object.fromEntries([...children].map(([name, child]) => [name, schemaOf(child)]));
  return { properties: { ...more, ...known }, additionalProperties: false };
}
