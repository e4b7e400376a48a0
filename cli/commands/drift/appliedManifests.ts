// Reads from Pulumi's state which Kubernetes manifests the stack has applied, so that `kubeadm-ha drift` can compare them with the cluster.
import { appliedAddons } from "../../../components/state/addonSummaries";
import type { StackState } from "../../../components/state/state";
import type { ListedObject } from "../../../config/sources/addonContents";
import type { Addon } from "../../../config/sources/addons";

/** A manifest in the version that was last applied successfully. */
export interface AppliedManifest {
  /** The part of the stack that the manifest belongs to. Its objects have this value in their annotation `kubeadm-ha/owner`. */
  readonly owner: "pod-network" | "metrics-server" | "addons";
  /** The add-on's name, if the owner is `addons`. */
  readonly addon?: string;
  /** The field manager with which `scripts/addons/manifests.sh` applies the manifest. */
  readonly manager: string;
  /** The step that applies the manifest, by the end of its resource's name: `addons` for `cluster-addons`. */
  readonly step: string;
  /** The manifest's text, which may have secrets; `undefined` for an add-on whose text is stored in the cluster, and not in the state. */
  readonly manifest: string | undefined;
  /** The list of an add-on's objects. The state has this list even if it lacks the manifest's text. */
  readonly objects?: readonly ListedObject[];
  /** The namespace for objects that name none. Default: `default`. */
  readonly namespace?: string;
}

/**
 * Returns the manifests of the pod network, metrics-server and the add-ons. Edits of the stack file that no run has applied do not count.
 * An add-on with `bootstrap: true` is left out, because it is only installed once, and then belongs to a program such as Flux.
 */
export function appliedManifests(state: StackState): AppliedManifest[] {
  // Despite its name, the step `addons` installs the pod network (CNI). The step `apply-manifests` installs metrics-server and the add-ons.
  const { CNI_MANIFEST = "", CNI_CHART = "{}" } = state.applied("addons") ?? {};
  // CNI_CHART describes the pod network's Helm chart in JSON, if it has one. Only the chart's namespace is needed here.
  const chart = JSON.parse(CNI_CHART) as Pick<Addon, "namespace">;
  const manifestsStep = "apply-manifests";
  const { METRICS_SERVER = "" } = state.applied(manifestsStep) ?? {};
  // The state has a summary of every add-on. `inState` has those add-ons whose whole manifest is in the state, too.
  const { summaries, inState } = appliedAddons(state);
  const all: AppliedManifest[] = [
    {
      owner: "pod-network",
      manager: "kubeadm-ha",
      step: "addons",
      manifest: CNI_MANIFEST,
      ...(chart.namespace !== undefined && { namespace: chart.namespace }),
    },
    {
      owner: "metrics-server",
      manager: "kubeadm-ha",
      step: manifestsStep,
      manifest: METRICS_SERVER,
    },
    ...summaries
      .filter(({ bootstrap }) => !bootstrap)
      .map(({ name, namespace, objects }): AppliedManifest => ({
        owner: "addons",
        addon: name,
        manager: "kubeadm-ha-addons",
        step: manifestsStep,
        objects,
        manifest: inState.find((addon) => addon.name === name)?.manifest,
        ...(namespace !== undefined && { namespace }),
      })),
  ];
  // An empty manifest means that the stack has not applied this part.
  return all.filter(({ manifest }) => manifest !== "");
}
