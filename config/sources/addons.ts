// Reads the stack file's add-ons, and answers questions about their objects. An add-on is a manifest that `pulumi up` applies to the
// cluster: from a file, from the stack file itself, or rendered from a Helm chart.
//
// Helm's hooks, the objects with the annotation `helm.sh/hook`, are handled in two ways:
// - A chart's hooks are kept apart from its manifest, in `release.hooks`, and run at their events.
// - A plain manifest, such as the saved output of `helm template`, has no events. Its hooks for an installation or an upgrade are applied
//   like any other object. Those that are only for tests, deletions or rollbacks are left out, through `skippedHooks`.
import { asTree, valueAt } from "../common/tree";
import { clusterScopedKinds, isCustom, type GroupKind } from "../facts/kinds";
import type { Spec } from "../schema/spec";
import { readManifest, type ManifestObject } from "./manifest";
import { readLocalFile } from "./readLocalFile";

/** An add-on with its manifest read or rendered. The step that applies the add-ons gets them in this form. */
export interface Addon {
  readonly name: string;
  /** The manifest's text; empty if its file cannot be read. */
  readonly manifest: string;
  /** The namespace for objects that name none. Default: `default`. */
  readonly namespace?: string;
  /** For a plain manifest: objects whose annotation `helm.sh/hook` has one of these values are not applied. Default: none. */
  readonly skippedHooks?: readonly string[];
  /** Whether the add-on is only installed if it is missing, and then left to another owner. Default: false. */
  readonly bootstrap?: true;
  /** Whether the step waits until the add-on's workloads are ready. Default: false. */
  readonly wait?: true;
  /** The time limit of that wait, and of each hook. Default: the step's own limit. */
  readonly timeoutSeconds?: number;
  /** The Helm release, if the add-on is a chart. A chart's hooks are here, and not in `manifest`. */
  readonly release?: Release;
}

/** The events of Helm whose hooks run for every chart, around its installation or upgrade. */
export const changeEvents = ["pre-install", "post-install", "pre-upgrade", "post-upgrade"] as const;

/** The events of a chart's removal, whose hooks only run with {@link Release.uninstallHooks}. */
export const uninstallEvents = ["pre-delete", "post-delete"] as const;

/** The events of Helm whose hooks can run. */
export const hookEvents = [...changeEvents, ...uninstallEvents] as const;

/** One of {@link hookEvents}. */
export type HookEvent = (typeof hookEvents)[number];

/** What an add-on from a Helm chart has in addition to its manifest. */
export interface Release {
  readonly name: string;
  /**
   * A digest of the chart's objects and of its hooks for {@link changeEvents}, which tells whether the release has changed. It must never
   * be shown, because secrets could be guessed from it.
   */
  readonly revision: string;
  /** For each event, a manifest of its hooks in the order in which they run. Hooks that will not run have only a kind and a name. */
  readonly hooks: Readonly<Partial<Record<HookEvent, string>>>;
  /** Whether the hooks of {@link uninstallEvents} run when the release is removed. Default: false. */
  readonly uninstallHooks?: true;
  /** The values from the secret `chartSecrets` that went into the chart. If there are any, messages show objects only by their names. */
  readonly secrets: readonly string[];
}

/** Helm's events that are not part of an installation or an upgrade. A plain manifest's hooks for these are skipped. */
const skippedEvents = /^((pre|post)-(delete|rollback)|test(-success|-failure)?)$/i;

/**
 * The add-ons of the stack file, in its order.
 *
 * @param rendered gives an add-on's rendered chart, by the add-on's name. Without it, a chart has no objects.
 */
export function addonsOf(
  { addons }: Pick<Spec, "addons">,
  rendered: (name: string) => Addon | undefined = () => undefined,
): readonly Addon[] {
  return addons.map((entry) => {
    const { name, file, manifest: text, namespace, bootstrap, wait, timeoutSeconds } = entry;
    const manifest = (file === undefined ? text : readLocalFile(file)) ?? "";
    const skippedHooks = skippedHooksIn(manifest);
    return {
      name,
      manifest,
      ...(namespace !== undefined && { namespace }),
      ...(skippedHooks.length > 0 && { skippedHooks }),
      // For a chart, the rendering replaces the empty manifest above.
      ...rendered(name),
      ...(bootstrap === true && { bootstrap }),
      ...(wait === true && { wait }),
      ...(timeoutSeconds !== undefined && { timeoutSeconds }),
    };
  });
}

/** A chart's hooks of one event, in the order in which they run; none for an add-on that is not a chart. */
export function hooksOf(addon: Addon, event: HookEvent): ManifestObject[] {
  return objectsOf({ ...addon, manifest: addon.release?.hooks[event] ?? "" });
}

/**
 * Returns the objects of an add-on that are applied. An object without a namespace gets the add-on's, unless its kind has no namespaces.
 * The second parameter is the parsed manifest, which a caller can pass to save the parsing.
 */
export function objectsOf(
  addon: Addon,
  { objects } = readManifest(addon.manifest),
): ManifestObject[] {
  const { namespace = "default" } = addon;
  return objects
    .filter((object) => !isSkipped(addon, object))
    .map((object) =>
      hasExplicitNamespace(object) || isClusterScoped(object, objects)
        ? object
        : { ...object, namespace },
    );
}

/** Whether the object is a hook of Helm's that the add-on does not apply. */
export function isSkipped({ skippedHooks = [] }: Addon, object: ManifestObject): boolean {
  return skippedHooks.includes(hookAnnotationOf(object));
}

/** Returns the annotation `helm.sh/hook`, such as `pre-install,pre-upgrade`; empty if there is none. */
export function hookAnnotationOf({ value }: ManifestObject): string {
  const hook = asTree(valueAt(value, "metadata.annotations"))["helm.sh/hook"];
  return typeof hook === "string" ? hook : "";
}

/** Whether the object's own text has a namespace. */
export function hasExplicitNamespace({ value }: ManifestObject): boolean {
  return Boolean(valueAt(value, "metadata.namespace"));
}

/** Whether a kind is known to have no namespaces. For a custom resource, that is only known if its CRD is among the objects. */
function isClusterScoped(type: GroupKind, objects: readonly ManifestObject[]): boolean {
  if (!isCustom(type)) return clusterScopedKinds.includes(type.kind);
  return objects.some((object) => {
    const defined = kindDefinedBy(object);
    const definesKind = defined?.kind === type.kind && defined.group === type.group;
    return definesKind && valueAt(object.value, "spec.scope") === "Cluster";
  });
}

/** The kind that a CRD defines; `undefined` for any other object. */
export function kindDefinedBy({ kind, name, value }: ManifestObject): GroupKind | undefined {
  if (kind !== "CustomResourceDefinition") return undefined;
  const defined = valueAt(value, "spec.names.kind");
  // A CRD's name is PLURAL.GROUP.
  const group = name.slice(name.indexOf(".") + 1);
  return typeof defined === "string" ? { kind: defined, group } : undefined;
}

/** What the CRDs among these objects serve, as `GROUP/VERSION` and `GROUP/VERSION/KIND`. */
export function apisDefinedBy(objects: readonly ManifestObject[]): string[] {
  return objects.flatMap((object) => {
    const defined = kindDefinedBy(object);
    if (defined === undefined) return [];
    return [valueAt(object.value, "spec.versions")]
      .flat()
      .filter((version) => valueAt(version, "served") === true)
      .map((version) => `${defined.group}/${String(valueAt(version, "name"))}`)
      .flatMap((api) => [api, `${api}/${defined.kind}`]);
  });
}

/**
 * Whether the object would take the metrics API away from kubeadm-ha's own metrics-server (the setting `metricsServer`). That is so if it
 * is that API's APIService, and gives one of three fields another value than ours. An object that only adds a label does no harm.
 */
export function takesMetricsApi({ kind, name, value }: ManifestObject): boolean {
  if (kind !== "APIService" || name !== "v1beta1.metrics.k8s.io") return false;
  const ourValues = {
    "spec.service.name": "metrics-server",
    "spec.service.namespace": "kube-system",
    "spec.insecureSkipTLSVerify": false,
  };
  return Object.entries(ourValues).some(
    ([path, ourValue]) => (valueAt(value, path) ?? ourValue) !== ourValue,
  );
}

/** Returns the values of `helm.sh/hook` in a manifest that name only tests, deletions or rollbacks. Such objects are not applied. */
function skippedHooksIn(manifest: string): string[] {
  // Large files take a second to parse, so a text that cannot have the annotation is not parsed.
  if (!manifest.includes("helm.sh")) return [];
  const hooks = new Set(readManifest(manifest).objects.map(hookAnnotationOf));
  return [...hooks].filter((hook) =>
    hook.split(",").every((event) => skippedEvents.test(event.trim())),
  );
}
