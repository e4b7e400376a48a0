import type { Problem } from "../common/problem";
import { asTree, valueAt } from "../common/tree";
import { localPathProvisioner, traefikController } from "../constants/builtInAddons";
import { cachedContents, type AddonContents } from "../sources/addonContents";
import { addonsOf } from "../sources/addons";
import type { Settings } from "./rules/rule";

type AddonSettings = Settings<"addons" | "ingress" | "localStorage">;

/**
 * Checks that none of the user's add-ons competes with the built-in add-ons `ingress` (Traefik) and `localStorage`
 * (local-path-provisioner). An add-on competes if it installs the same controller again, or adds a second default class.
 *
 * @param contents the objects of each of the user's add-ons. Without this argument, only manifests are read, and charts count as empty.
 */
export function builtInAddonProblems(
  settings: AddonSettings,
  contents?: readonly AddonContents[],
): Problem[] {
  if (!settings.ingress?.enabled && !settings.localStorage?.enabled) return [];
  return (contents ?? addonsOf(settings).map(cachedContents)).flatMap(({ shown }, index) =>
    (shown["manifest"] ?? [])
      .flatMap((object) => conflictOf(object, settings) ?? [])
      .map((message) => ({ path: `addons[${index}]`, message })),
  );
}

/** Says how an object of an add-on conflicts with a built-in add-on, and what to do; `undefined` if there is no conflict. */
function conflictOf(object: unknown, { ingress, localStorage }: AddonSettings): string | undefined {
  const kind = valueAt(object, "kind");
  const name = String(valueAt(object, "metadata.name"));
  const isDefault = Object.entries(asTree(valueAt(object, "metadata.annotations"))).some(
    ([key, value]) => key.endsWith("/is-default-class") && value === "true",
  );
  if (kind === "IngressClass" && ingress?.enabled) {
    if (valueAt(object, "spec.controller") === traefikController)
      return `its IngressClass ${name} belongs to a second Traefik; remove the add-on, or replace \`ingress\` with loadBalancer.ports`;
    if (isDefault && ingress.defaultClass !== false)
      return `its IngressClass ${name} would be a second default, whose Ingresses Traefik would take; set \`ingress.defaultClass: false\`, or remove its annotation ingressclass.kubernetes.io/is-default-class`;
  }
  if (kind !== "StorageClass" || !localStorage?.enabled) return undefined;
  // `local-path` is the name of the built-in StorageClass.
  if (name === "local-path" || valueAt(object, "provisioner") === localPathProvisioner)
    return `its StorageClass ${name} belongs to a second local-path-provisioner; remove the add-on, or remove \`localStorage\``;
  return isDefault
    ? `its StorageClass ${name} would be a second default; remove its annotation storageclass.kubernetes.io/is-default-class, or remove \`localStorage\``
    : undefined;
}
