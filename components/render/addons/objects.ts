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
  /** The object's name in warnings and in `addonsMayDelete`, such as `Deployment/shop/web`. Equal titles mean the same object. */
  readonly title: string;
  /** The name of the object's add-on; `undefined` for an object of the setting `metricsServer`. */
  readonly addon: string | undefined;
  /** A digest of the content. It covers a Secret's values, which could be guessed from it: compare it, and never show or store it. */
  readonly digest: string;
}

/** The fields of metrics-server's manifest that depend on its certificate, which is not known from the settings alone. */
const certificateKeys = ["tls.crt", "tls.key", "caBundle", "kubeadm-ha/certificate"];

/** The setting `ingress` creates a GatewayClass. That is a custom resource without data, and its CRD need not be in any add-on. */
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
  const sources = [
    {
      name: undefined,
      objects: metricsObjects.map((object) => listedObjectOf(object, undefined, certificateKeys)),
    },
    ...addons,
  ];
  // A listed object is a tuple whose sixth element has its traits. A CRD's traits say which kind it defines, and whether that kind has
  // namespaces.
  const definedKinds = sources.flatMap(({ objects }) =>
    objects.flatMap(([, , , , , traits]) => traits?.defines ?? []),
  );
  const described = sources.flatMap(({ name: addon, objects }) =>
    objects.map(([apiVersion, kind, givenNamespace, name, digest, traits]): AppliedObject => {
      const type = { kind, group: groupOf(apiVersion) };
      const isClusterScoped = isCustom(type)
        ? isSameKind(type, gatewayClass) ||
          definedKinds.some(
            (definition) => definition.isClusterScoped && isSameKind(definition, type),
          )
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
  /** The wanted setting `addonsMayDelete`. */
  readonly mayDelete: readonly string[];
}

/**
 * Predicts what `components/scripts/addons/prune.sh` does with an object that has left the manifests. The cluster may still keep an object
 * that is called `deleted` here: if it existed before its add-on, or if it owns a volume.
 *
 * @returns `kept` if the object stays until `addonsMayDelete` has its title; `needed` if the object is still wanted, or is the Namespace or
 * the CRD of a wanted object.
 */
export function pruningOf(
  object: AppliedObject,
  { applied: previousObjects, wanted, mayDelete }: PruningFacts,
): "deleted" | "kept" | "needed" {
  const isNeeded = (outer: AppliedObject): boolean =>
    wanted.some((other) => other.title === outer.title || contains(outer, other));
  // `isKept` stands for the annotation `helm.sh/resource-policy: keep`.
  const isRetained = ({ isKept, title }: AppliedObject): boolean =>
    isKept === true && !mayDelete.includes(title);
  if (isNeeded(object)) return "needed";
  if (isRetained(object)) return "kept";
  // A Namespace or a CRD stays if a retained object would be deleted with it.
  if (previousObjects.some((inner) => contains(object, inner) && isRetained(inner))) return "kept";
  // Built-in kinds without data are always pruned, and so is the GatewayClass of the setting `ingress`.
  if (!isCustom(object) && !dataKinds.includes(object.kind)) return "deleted";
  if (isSameKind(object, gatewayClass) && object.name === "traefik") return "deleted";
  // What is left may hold data. It only goes if the user allows that, or if its Namespace or its CRD goes.
  const isDeletedWith = (outer: AppliedObject): boolean =>
    contains(outer, object) &&
    pruningOf(outer, { applied: previousObjects, wanted, mayDelete }) === "deleted";
  return mayDelete.includes(object.title) || previousObjects.some(isDeletedWith)
    ? "deleted"
    : "kept";
}

/** Whether the first object is the Namespace or the CRD of `inner`, so that deleting it would delete `inner` too. */
function contains({ kind, group, name, defines }: AppliedObject, inner: AppliedObject): boolean {
  if (kind === "Namespace" && group === "") return name === inner.namespace;
  return defines !== undefined && isSameKind(defines, inner);
}

function isSameKind(a: GroupKind, b: GroupKind): boolean {
  return a.kind === b.kind && a.group === b.group;
}
