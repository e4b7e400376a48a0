// Pulumi's state keeps only a summary of each add-on: enough for a plan, but not the manifest's text (docs/develop/design.md#add-ons).
// The state keeps the summaries as a parameter of a step.
// The CLI reads these summaries too, so this file must not load Pulumi's library.
import type { RenderedCharts } from "../../config/charts/renderCharts";
import {
  digestOf,
  cachedContents,
  type AddonContents,
  type ListedObject,
} from "../../config/sources/addonContents";
import { uninstallEvents, type Addon, type Release } from "../../config/sources/addons";
import type { StackState } from "./state";

/** An add-on in the parameter `ADDONS` of the step `apply-manifests`. */
export interface AddonSummary extends Pick<Addon, "name" | "namespace" | "bootstrap"> {
  /** Add-ons with the same digest do the same to a cluster, whatever their names. Never show it: secret values could be guessed from it. */
  readonly digest: string;
  readonly objects: readonly ListedObject[];
  /** Only for a Helm chart: its release, with a list of each event's hooks in place of their texts. */
  readonly release?: Omit<Release, "hooks"> & Pick<AddonContents, "hooks">;
}

/** The add-ons of a stack file. */
export interface WantedAddons {
  readonly addons: readonly Addon[];
  /** The rendered Helm charts among the add-ons. Default: none. */
  readonly charts?: RenderedCharts;
}

/** Returns the objects and hooks of an add-on. A rendered chart has them already. Any other manifest is parsed here, and only once. */
export function contentsOf(addon: Addon, charts?: RenderedCharts): AddonContents {
  return charts?.addons.get(addon.name)?.contents ?? cachedContents(addon);
}

/** Summarizes the add-ons of a stack file. */
export function summariesOf({ addons, charts }: WantedAddons): AddonSummary[] {
  return addons.map((addon) => {
    const { name, namespace, bootstrap, wait, release } = addon;
    const { objects, hooks } = contentsOf(addon, charts);
    // With `uninstallHooks`, the cluster stores the hooks for the chart's removal, and their time limit. So both go into the digest.
    const removalHooks = uninstallEvents.map((event) => hooks[event]);
    const storedHooks = release?.uninstallHooks && [removalHooks, addon.timeoutSeconds];
    const settings = [namespace, wait, release?.name, release?.revision, storedHooks];
    // An object's first five fields are apiVersion, kind, namespace, name and the digest of its content. The sixth, `traits`, is left out:
    // it follows from the content, which the digest covers.
    const identities = objects.map((object) => object.slice(0, 5));
    return {
      name,
      ...(namespace !== undefined && { namespace }),
      ...(bootstrap && { bootstrap }),
      digest: digestOf([settings, identities]),
      objects,
      ...(release && { release: { ...release, hooks } }),
    };
  });
}

/** The add-ons of the last run in which the step `apply-manifests` succeeded. */
export interface AppliedAddons {
  readonly summaries: readonly AddonSummary[];
  /** The add-ons with their full texts, if an older kubeadm-ha (up to version 12 of the stored format) has kept them. Otherwise empty. */
  readonly inState: readonly Addon[];
}

const cache = new WeakMap<StackState, AppliedAddons>();

/** Reads the add-ons from the parameter `ADDONS` with which `apply-manifests` last succeeded, in its old or its present format. */
export function appliedAddons(state: StackState): AppliedAddons {
  return cache.getOrInsertComputed(state, () => addonsIn(state.applied("apply-manifests")?.ADDONS));
}

function addonsIn(parameter = "[]"): AppliedAddons {
  const stored = JSON.parse(parameter) as readonly (Addon | AddonSummary)[];
  // Older versions of kubeadm-ha stored whole add-ons, which have a `manifest` and are summarized here. Newer versions store summaries.
  const inState = stored.filter((addon) => "manifest" in addon);
  const summaries = stored.filter((addon) => "digest" in addon);
  return { summaries: [...summaries, ...summariesOf({ addons: inState })], inState };
}
