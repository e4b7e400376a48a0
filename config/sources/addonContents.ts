// Summarizes an add-on's manifest: the identity and the digest of each object and of each Helm hook, and a copy without secrets for the
// preview. Parsing megabytes of CRDs takes seconds, so the cache of charts stores this summary.
import { sha256Of } from "../common/sha256";
import { asTree, isTree, mapValues, valueAt, type Tree } from "../common/tree";
import type { GroupKind } from "../facts/kinds";
import {
  apisDefinedBy,
  hookEvents,
  hooksOf,
  kindDefinedBy,
  hasExplicitNamespace,
  objectsOf,
  takesMetricsApi,
  type Addon,
  type HookEvent,
} from "./addons";
import { withoutSecretData, type ManifestObject } from "./manifest";

/** The properties that only some objects have. */
export interface ObjectTraits {
  /** The kind that a CRD defines. */
  readonly defines?: GroupKind & { readonly isClusterScoped: boolean };
  /** Whether the object has the annotation `helm.sh/resource-policy: keep`. */
  readonly isKept?: true;
  /** Whether the object lets a program other than the built-in metrics-server serve the metrics API, which `kubectl top` uses. */
  readonly takesMetricsApi?: true;
}

/**
 * The summary of one object, as Pulumi's state keeps it. `namespace` is the object's own namespace, or else the add-on's. It is set even
 * for a cluster-scoped kind. Never show `digest` to the user: for a Secret, the values could be guessed from it.
 */
export type ListedObject = readonly [
  apiVersion: string,
  kind: string,
  namespace: string,
  name: string,
  digest: string,
  traits?: ObjectTraits,
];

/** The objects and the hooks of an add-on. */
export interface AddonContents {
  readonly objects: readonly ListedObject[];
  /** The hooks of each event that has any, in the order in which they run. */
  readonly hooks: Readonly<Partial<Record<HookEvent, readonly ListedObject[]>>>;
  /** What the add-on's CRDs serve, as `GROUP/VERSION` and `GROUP/VERSION/KIND`. */
  readonly apis: readonly string[];
  /** What a preview shows: the objects as `manifest`, and the hooks by event, without the values of Secrets and without large schemas. */
  readonly shown: Readonly<Record<string, readonly unknown[]>>;
}

/** A CRD's schema is only shown up to this length in JSON. */
const maxShownSchemaLength = 2000;

/**
 * Reads an add-on's manifest and hooks.
 *
 * @param addonToShow the add-on for the preview. For a chart with secret values, that is a second rendering with dummies in their place.
 */
export function readContents(addon: Addon, addonToShow = addon): AddonContents {
  const parts = partsOf(addon);
  const { manifest = [], ...hooks } = mapValues(parts, (objects) =>
    objects.map((object) => listedObjectOf(object, addon.namespace)),
  );
  const shownParts = addonToShow === addon ? parts : partsOf(addonToShow);
  return {
    objects: manifest,
    hooks,
    apis: apisDefinedBy(parts["manifest"] ?? []),
    shown: mapValues(shownParts, (objects) => objects.map(previewOf)),
  };
}

/** An add-on's objects under the key `manifest`, and its Helm hooks under the name of their event, such as `pre-install`. */
type Parts = Record<string, ManifestObject[]>;

function partsOf(addon: Addon): Parts {
  const parts: Parts = { manifest: objectsOf(addon) };
  for (const event of hookEvents) {
    if (addon.release?.hooks[event] !== undefined) parts[event] = hooksOf(addon, event);
  }
  return parts;
}

const contentsByText = new Map<string, AddonContents>();

/** {@link readContents} with a cache in memory, because several parts of a run ask for the same add-on. */
export function cachedContents(addon: Addon): AddonContents {
  const { namespace, skippedHooks, manifest, release } = addon;
  const key = JSON.stringify([namespace, skippedHooks, manifest, release?.hooks]);
  return contentsByText.getOrInsertComputed(key, () => readContents(addon));
}

/**
 * Reduces an object to its {@link ListedObject}.
 *
 * @param ignoredKeys the names of keys that are left out of the digest, at any depth.
 */
export function listedObjectOf(
  object: ManifestObject,
  addonNamespace = "default",
  ignoredKeys: readonly string[] = [],
): ListedObject {
  const { kind, name, value } = object;
  const defined = kindDefinedBy(object);
  const policy = asTree(valueAt(value, "metadata.annotations"))["helm.sh/resource-policy"];
  const isClusterScoped = valueAt(value, "spec.scope") === "Cluster";
  const traits: ObjectTraits = {
    ...(defined && { defines: { ...defined, isClusterScoped } }),
    ...(String(policy).trim().toLowerCase() === "keep" && { isKept: true }),
    ...(takesMetricsApi(object) && { takesMetricsApi: true }),
  };
  const namespace = hasExplicitNamespace(object) ? object.namespace : addonNamespace;
  const digest = digestOf(value, ignoredKeys);
  const entry = [String(value["apiVersion"]), kind, namespace, name, digest] as const;
  return Object.keys(traits).length === 0 ? entry : [...entry, traits];
}

/** A digest of a value, for which the order of keys makes no difference. */
export function digestOf(value: unknown, ignoredKeys: readonly string[] = []): string {
  const text = JSON.stringify(value, (key, inner: unknown) => {
    if (ignoredKeys.includes(key)) return undefined;
    if (!isTree(inner)) return inner;
    return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
  return sha256Of(text).slice(0, 20);
}

/** Returns an object as a preview shows it: without the values of Secrets, and for a CRD with a digest in place of each long schema. */
function previewOf(object: ManifestObject): unknown {
  const { value } = object;
  const isCrd = kindDefinedBy(object) !== undefined;
  const versions = isCrd ? valueAt(value, "spec.versions") : undefined;
  if (!Array.isArray(versions)) return withoutSecretData(value);
  const shortened = versions.map((version: unknown) => {
    if (
      !isTree(version) ||
      JSON.stringify(version["schema"] ?? "").length <= maxShownSchemaLength
    ) {
      return version;
    }
    return { ...version, schema: `[too long to show; digest ${digestOf(version["schema"])}]` };
  });
  return withoutSecretData({ ...value, spec: { ...(value["spec"] as Tree), versions: shortened } });
}
