import { YAMLException, loadAll } from "js-yaml";

import { readLocalFile } from "../../config/sources/readLocalFile";
import type { Spec } from "../../config/schema/spec";

/** A DaemonSet of a pod network. */
export interface NetworkDaemon {
  readonly namespace: string;
  readonly name: string;
  /** Selects its pods by their labels. */
  readonly selector: string;
}

/** What is needed of an object in a manifest. */
interface ManifestObject {
  readonly kind?: string;
  readonly metadata?: { readonly name?: string; readonly namespace?: string };
  readonly spec?: {
    readonly selector?: { readonly matchLabels?: Readonly<Record<string, string>> };
  };
}

/** The DaemonSets in the user's manifest of the pod network. There are none with another `network.cni.plugin`. */
export function ownNetworkOf({ network: { cni } }: Spec): readonly NetworkDaemon[] {
  return cni.plugin === "manifest" ? daemonsIn(readLocalFile(cni.file) ?? "") : [];
}

/** The DaemonSets of a manifest that select their pods by labels. */
export function daemonsIn(manifest: string): readonly NetworkDaemon[] {
  let objects: readonly (ManifestObject | null)[];
  try {
    // Like kubectl, this accepts a key that is there twice.
    objects = loadAll(manifest, null, { json: true }) as (ManifestObject | null)[];
  } catch (error) {
    // No run can have applied it.
    if (error instanceof YAMLException) return [];
    throw error;
  }
  return objects.flatMap((object) => {
    const { name, namespace = "default" } = object?.metadata ?? {};
    const labels = Object.entries(object?.spec?.selector?.matchLabels ?? {});
    if (object?.kind !== "DaemonSet" || name === undefined || labels.length === 0) return [];
    return { namespace, name, selector: labels.map((label) => label.join("=")).join(",") };
  });
}
