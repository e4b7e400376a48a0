// Lists the Kubernetes objects of the add-ons, and predicts which of them are pruned when they leave the manifests. The plan needs that
// prediction without asking the cluster.
import { clusterScopedKinds, groupOf, isCustom, type GroupKind } from "../../../config/facts/kinds";
import { listedObjectOf, type ObjectTraits } from "../../../config/sources/addonContents";
import { readManifest } from "../../../config/sources/manifest";
import type { AddonSummary } from "../../state/addonSummaries";

/** An object that the step `apply-manifests` applies. */
export interface AppliedObject extends GroupKind, ObjectTraits {
  /** The namespace; empty if the kind is known to be cluster-scoped. */
  readonly namespace: string;
  readonly name: string;
  /** The object's name in warnings and in the setting `addonsMayDelete`, such as `Deployment/shop/web`. It identifies the object. */
  readonly title: string;
  /** The name of the object's add-on; `undefined` for an object of the setting `metricsServer`. */
  readonly addon: string | undefined;
  /** A digest of the content. A Secret's values could be guessed from it, so never show it to the user. */
  readonly digest: string;
}

/** The fields of metrics-server's manifest that depend on its certificate. The plan does not know that, so digests leave them out. */
const certificateKeys = ["tls.crt", "tls.key", "caBundle", "kubeadm-ha/certificate"];

/** The kind of the GatewayClass that the setting `ingress` creates. No add-on need have its CRD, so this file knows the kind by itself. */
const gatewayClass = { kind: "GatewayClass", group: "gateway.networking.k8s.io" };

/** The built-in kinds whose deletion can destroy data. */
const dataKinds = [
  "PersistentVolumeClaim",
  "PersistentVolume",
  "CustomResourceDefinition",
  "Namespace",
];

/**
 * Lists the objects of metrics-server and of the add-ons, each once. A shared object counts for the add-on that is applied last.
 *
 * @param metricsServer the manifest of metrics-server, which may be empty.
 */
export function manifestObjects(
  addons: readonly Pick<AddonSummary, "name" | "objects">[],
  metricsServer = "",
): AppliedObject[] {
  const metricsObjects = readManifest(metricsServer).objects;
  // metrics-server is treated as an add-on without a name.
  const sources = [
    {
      name: undefined,
      objects: metricsObjects.map((object) => listedObjectOf(object, undefined, certificateKeys)),
    },
    ...addons,
  ];
  const definedKinds = sources.flatMap(({ objects }) =>
    objects.flatMap(([, , , , , traits]) => traits?.defines ?? []),
  );
  const clusterScopedCustomKinds = [
    gatewayClass,
    ...definedKinds.filter((definition) => definition.isClusterScoped),
  ];
  const described = sources.flatMap(({ name: addon, objects }) =>
    objects.map(([apiVersion, kind, givenNamespace, name, digest, traits]): AppliedObject => {
      const type = { kind, group: groupOf(apiVersion) };
      const isClusterScoped = isCustom(type)
        ? clusterScopedCustomKinds.some((customKind) => isSameKind(customKind, type))
        : clusterScopedKinds.includes(kind);
      const namespace = isClusterScoped ? "" : givenNamespace;
      const parts = [isCustom(type) ? `${kind}.${type.group}` : kind, namespace, name];
      const title = parts.filter((part) => part !== "").join("/");
      return { ...type, namespace, name, title, addon, digest, ...traits };
    }),
  );
  return [...new Map(described.map((object) => [object.title, object])).values()];
}

/** What decides about an object that has left the manifests. */
export interface PruningFacts {
  /** The objects of the last run. */
  readonly applied: readonly AppliedObject[];
  readonly wanted: readonly AppliedObject[];
  /** The setting `addonsMayDelete`: the titles of the objects that the user allows to be deleted, even with their data. */
  readonly mayDelete: readonly string[];
}

/**
 * Predicts what `components/scripts/addons/prune.sh` does with an object that has left the manifests. The script sees more than this
 * function does. It keeps an object that is predicted as `deleted` if the object existed before its add-on, or if it owns a volume.
 *
 * @returns `kept` if the object stays until `addonsMayDelete` has its title; `needed` if the object is still wanted, or is the Namespace or
 * the CRD of a wanted object.
 */
export function pruningOf(
  object: AppliedObject,
  facts: PruningFacts,
): "deleted" | "kept" | "needed" {
  const { applied, wanted, mayDelete } = facts;
  const isNeeded = wanted.some((other) => other.title === object.title || contains(object, other));
  if (isNeeded) return "needed";

  // `isKept` also protects the object's Namespace and its CRD.
  const isProtected = ({ isKept, title }: AppliedObject): boolean =>
    isKept === true && !mayDelete.includes(title);
  const containsProtected = applied.some((inner) => contains(object, inner) && isProtected(inner));
  if (isProtected(object) || containsProtected) return "kept";

  // Any custom resource may hold data, except the GatewayClass that the setting `ingress` has created.
  const isOurGatewayClass = isSameKind(object, gatewayClass) && object.name === "traefik";
  const mayHoldData = (isCustom(object) || dataKinds.includes(object.kind)) && !isOurGatewayClass;
  if (!mayHoldData || mayDelete.includes(object.title)) return "deleted";

  // The object may hold data. It is still lost if its Namespace or its CRD is deleted.
  const goesWithNamespaceOrCrd = applied.some(
    (outer) => contains(outer, object) && pruningOf(outer, facts) === "deleted",
  );
  return goesWithNamespaceOrCrd ? "deleted" : "kept";
}

/** Whether the first object is the Namespace or the CRD of `inner`, so that deleting it would delete `inner` too. */
function contains({ kind, group, name, defines }: AppliedObject, inner: AppliedObject): boolean {
  if (kind === "Namespace" && group === "") return name === inner.namespace;
  return defines !== undefined && isSameKind(defines, inner);
}

function isSameKind(a: GroupKind, b: GroupKind): boolean {
  return a.kind === b.kind && a.group === b.group;
}
