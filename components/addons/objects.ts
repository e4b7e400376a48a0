import { createHash } from "node:crypto";

import { isCustom, type GroupKind } from "../../config/facts/kinds";
import { isTree } from "../../config/schema/fragments/tree";
import { isClusterScoped, kindDefinedBy, objectsOf, type Addon } from "../../config/sources/addons";

/** An object that the step `apply-manifests` applies. */
export interface AppliedObject extends GroupKind {
  /** Empty if its kind is known to have no namespaces. */
  readonly namespace: string;
  readonly name: string;
  /** Its name in warnings and in `addonsMayDelete`, such as `Deployment/shop/web`. Equal titles mean the same object. */
  readonly title: string;
  /** The name of its add-on; `undefined` for an object of the setting `metricsServer`. */
  readonly addon: string | undefined;
  /** SHA-256 of its content. It covers a Secret's values, which could be guessed from it: compare it, and never show or store it. */
  readonly digest: string;
  /** The kind that a CRD defines; `undefined` for any other object. */
  readonly defines: GroupKind | undefined;
}

/** The parameters of the step `apply-manifests` that have objects. */
export type ManifestSource = Readonly<Record<"ADDONS" | "METRICS_SERVER", string>>;

/** The fields of metrics-server's manifest that depend on its certificate, which a configuration does not have. */
const certificateKeys = ["tls.crt", "tls.key", "caBundle", "kubeadm-ha/certificate"];

const dataKinds = [
  "PersistentVolumeClaim",
  "PersistentVolume",
  "CustomResourceDefinition",
  "Namespace",
];

/** The objects of metrics-server and of the add-ons, each once. An object that both have counts as the add-on's, which is applied later. */
export function manifestObjects(source: ManifestSource): AppliedObject[] {
  const [metrics, addons] = [source.METRICS_SERVER, JSON.parse(source.ADDONS) as readonly Addon[]];
  const found = [
    { addon: undefined, objects: objectsOf({ name: "", manifest: metrics }) },
    ...addons.map((addon) => ({ addon: addon.name, objects: objectsOf(addon) })),
  ];
  const all = found.flatMap(({ objects }) => objects);
  const described = found.flatMap(({ addon, objects }) =>
    objects.map((object): AppliedObject => {
      const { kind, group, name, value } = object;
      const namespace = isClusterScoped(object, all) ? "" : object.namespace;
      const type = isCustom(object) ? `${kind}.${group}` : kind;
      const title = [type, namespace, name].filter((part) => part !== "").join("/");
      const digest = digestOf(value, addon === undefined ? certificateKeys : []);
      return { kind, group, namespace, name, title, addon, digest, defines: kindDefinedBy(object) };
    }),
  );
  return [...new Map(described.map((object) => [object.title, object])).values()];
}

/** What decides about an object that has left the manifests. */
export interface PruningFacts {
  /** The objects of the last run. */
  readonly applied: readonly AppliedObject[];
  readonly wanted: readonly AppliedObject[];
  /** The wanted setting `addonsMayDelete`. */
  readonly mayDelete: readonly string[];
}

/**
 * What `components/scripts/kubernetes/prune.sh` does with an object that has left the manifests. The cluster may still keep one that is
 * called `deleted` here: if the object existed before its add-on, or if it owns a volume.
 *
 * @returns `kept` until `addonsMayDelete` has its title; `needed` for a Namespace or a CRD that stays because a wanted object needs it.
 */
export function pruningOf(
  object: AppliedObject,
  { applied, wanted, mayDelete }: PruningFacts,
): "deleted" | "kept" | "needed" {
  const isNeeded = (outer: AppliedObject): boolean =>
    wanted.some((one) => one.title === outer.title || holds(outer, one));
  if (isNeeded(object)) return "needed";
  if (!isCustom(object) && !dataKinds.includes(object.kind)) return "deleted";
  const goesWith = (outer: AppliedObject): boolean =>
    holds(outer, object) && mayDelete.includes(outer.title) && !isNeeded(outer);
  return mayDelete.includes(object.title) || applied.some(goesWith) ? "deleted" : "kept";
}

/** Whether the first is the Namespace or the CRD of the second. */
function holds({ kind, group, name, defines }: AppliedObject, inner: AppliedObject): boolean {
  if (kind === "Namespace" && group === "") return name === inner.namespace;
  return defines?.kind === inner.kind && defines.group === inner.group;
}

/** The order of keys makes no difference. */
function digestOf(value: unknown, ignoredKeys: readonly string[]): string {
  const text = JSON.stringify(value, (key, inner: unknown) => {
    if (ignoredKeys.includes(key)) return undefined;
    if (!isTree(inner)) return inner;
    return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
  return createHash("sha256").update(text).digest("hex");
}
