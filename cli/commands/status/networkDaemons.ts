import { YAMLException } from "js-yaml";

import { ignoreFailure } from "../../../config/common/failure";
import { loadYamlDocuments } from "../../../config/common/yaml";
import type { Spec } from "../../../config/schema/spec";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import type { Stack } from "../../shared/project/stack";
import { appliedIn } from "../../shared/project/state";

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

/**
 * The DaemonSets in the user's manifest or chart of the pod network. There are none with another `network.cni.plugin`. Those of a chart
 * are the ones that the last run has applied, so that no Helm is needed.
 */
export async function ownNetworkOf(
  { network: { cni } }: Spec,
  stack: Pick<Stack, "state">,
): Promise<readonly NetworkDaemon[]> {
  if (cni.plugin === "manifest") return daemonsIn(readLocalFile(cni.file) ?? "");
  if (cni.plugin !== "chart") return [];
  const state = await stack.state().catch(ignoreFailure);
  const applied = state ? appliedIn(state).applied("addons") : undefined;
  return daemonsIn(applied?.["CNI_MANIFEST"] ?? "", cni.namespace);
}

/** The DaemonSets of a manifest that select their pods by labels. @param defaultNamespace the namespace of those that name none. */
export function daemonsIn(
  manifest: string,
  defaultNamespace = "default",
): readonly NetworkDaemon[] {
  let objects: readonly (ManifestObject | null)[];
  try {
    // Like kubectl, this accepts a key that is there twice.
    objects = loadYamlDocuments(manifest, { json: true }) as (ManifestObject | null)[];
  } catch (error) {
    // No run can have applied it.
    if (error instanceof YAMLException) return [];
    throw error;
  }
  return objects.flatMap((object) => {
    const { name, namespace = defaultNamespace } = object?.metadata ?? {};
    const labels = Object.entries(object?.spec?.selector?.matchLabels ?? {});
    if (object?.kind !== "DaemonSet" || name === undefined || labels.length === 0) return [];
    return { namespace, name, selector: labels.map((label) => label.join("=")).join(",") };
  });
}
