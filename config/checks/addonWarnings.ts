import type { Objection } from "../common/failure";
import { isTree } from "../common/tree";
import type { Spec } from "../schema/spec";
import {
  addonsOf,
  hookAnnotationOf,
  isSkipped,
  hasExplicitNamespace,
  objectsOf,
} from "../sources/addons";
import { readManifest, type ManifestObject } from "../sources/manifest";

/** Warns of manifests in the stack file's `addons` that are valid, but do not do what they seem to say. Each warning has its fix. */
export function addonWarnings(spec: Pick<Spec, "addons">): Objection[] {
  const addons = addonsOf(spec).map((addon) => {
    const manifest = readManifest(addon.manifest);
    const skipped = manifest.objects.filter((object) => isSkipped(addon, object));
    return { name: addon.name, skipped, objects: objectsOf(addon, manifest) };
  });
  const accounts = addons.flatMap(({ objects }) => objects.filter(isServiceAccount));
  return addons.flatMap(({ name, skipped, objects }) => [
    ...skippedHookWarnings(name, skipped),
    ...accountWarnings(name, objects, accounts),
  ]);
}

function skippedHookWarnings(addon: string, skipped: readonly ManifestObject[]): Objection[] {
  if (skipped.length === 0) return [];
  const titles = skipped.map((hook) => `the ${hook.kind} ${hook.name} (${hookAnnotationOf(hook)})`);
  return [
    {
      problem: `The add-on ${addon} has hooks that Helm runs neither at an installation nor at an upgrade, so they are skipped: ${titles.join(", ")}.`,
      fix: "delete these objects from the manifest; to have one applied, remove its annotation helm.sh/hook",
    },
  ];
}

/**
 * Warns if a role binding names a ServiceAccount in one namespace, while the add-on creates that account in another. That happens with a
 * file that is meant for `kubectl apply -n`: its account has no namespace, but its bindings name one. One binding at most is reported.
 *
 * @param allAccounts the ServiceAccounts of all add-ons.
 */
function accountWarnings(
  addon: string,
  objects: readonly ManifestObject[],
  allAccounts: readonly ManifestObject[],
): Objection[] {
  const accountsWithoutNamespace = objects.filter(
    (object) => isServiceAccount(object) && !hasExplicitNamespace(object),
  );
  // The manifest is not validated, so `subjects` may be anything. `flat` accepts a list or a single value, and `isTree` keeps the mappings.
  const subjects = objects
    .filter(({ group }) => group === "rbac.authorization.k8s.io")
    .flatMap((binding) =>
      [binding.value["subjects"]]
        .flat()
        .filter(isTree)
        .map(({ kind, name, namespace }) => ({ binding, kind, name, namespace })),
    );
  for (const { binding, kind, name, namespace } of subjects) {
    if (kind !== "ServiceAccount" || typeof namespace !== "string" || namespace === "") continue;
    const account = accountsWithoutNamespace.find((candidate) => candidate.name === name);
    // The binding expects the account in `namespace`. The binding is right if any add-on creates an account of that name there.
    const exists = allAccounts.some(
      (candidate) => candidate.name === name && candidate.namespace === namespace,
    );
    if (account === undefined || exists) continue;
    return [
      {
        problem: `In the add-on ${addon}, the ${binding.kind} ${binding.name} names the ServiceAccount ${account.name} in the namespace ${namespace}, but that account goes to ${account.namespace}, where it lacks these rights.`,
        fix: `set \`namespace: ${namespace}\` in the add-on's entry, or correct the binding`,
      },
    ];
  }
  return [];
}

function isServiceAccount({ kind, group }: ManifestObject): boolean {
  return kind === "ServiceAccount" && group === "";
}
