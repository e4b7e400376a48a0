// If the user brings a pod network as a manifest or a chart, this file finds the DaemonSets whose pods `kubeadm-ha status` checks.
import { YAMLException } from "js-yaml";

import { ignoreFailure } from "../../../config/common/failure";
import { loadYamlDocuments } from "../../../config/common/yaml";
import type { Spec } from "../../../config/schema/spec";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import type { Stack } from "../project/stack";
import { appliedIn } from "../project/state";

/** A DaemonSet of a pod network. */
export interface NetworkDaemon {
  readonly namespace: string;
  readonly name: string;
  /** The label selector of the DaemonSet's pods, such as `app=weave`. */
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
 * Returns the DaemonSets in the user's manifest or chart of the pod network; none with another `network.cni.plugin`. A chart's DaemonSets
 * are read from what the last run has applied, so that Helm is not needed.
 */
export async function customNetworkDaemonsOf(
  { network: { cni } }: Spec,
  stack: Pick<Stack, "state">,
): Promise<readonly NetworkDaemon[]> {
  if (cni.plugin === "manifest") return daemonsIn(readLocalFile(cni.file) ?? "");
  if (cni.plugin !== "chart") return [];
  const state = await stack.state().catch(ignoreFailure);
  // CNI_MANIFEST is the rendered chart. If the state cannot be read, no DaemonSets are checked.
  const applied = state ? appliedIn(state).applied("addons") : undefined;
  return daemonsIn(applied?.["CNI_MANIFEST"] ?? "", cni.namespace);
}

/** Returns the DaemonSets of a manifest that select their pods by labels. */
export function daemonsIn(
  manifest: string,
  defaultNamespace = "default",
): readonly NetworkDaemon[] {
  let objects: readonly (ManifestObject | null)[];
  try {
    // With `json: true`, the parser accepts a repeated key, as kubectl does.
    objects = loadYamlDocuments(manifest, { json: true }) as (ManifestObject | null)[];
  } catch (error) {
    // No run can have applied a manifest that is not valid YAML.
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
