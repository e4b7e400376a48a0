// Pulumi's state keeps only a summary of each add-on: enough for a plan, but not the manifest's text (docs/develop/design.md#add-ons).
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
  readonly release?: Omit<Release, "hooks"> & Pick<AddonContents, "hooks">;
}

/** The add-ons of a stack file. */
export interface WantedAddons {
  readonly addons: readonly Addon[];
  /** The rendered Helm charts among the add-ons. Default: none. */
  readonly charts?: RenderedCharts;
}

/** Returns the objects of an add-on. A manifest is parsed only once, and a chart's manifest only when the chart is rendered. */
export function contentsOf(addon: Addon, charts?: RenderedCharts): AddonContents {
  return charts?.addons.get(addon.name)?.contents ?? cachedContents(addon);
}

/** Summarizes the add-ons of a stack file. */
export function summariesOf({ addons, charts }: WantedAddons): AddonSummary[] {
  return addons.map((addon) => {
    const { name, namespace, bootstrap, wait, release } = addon;
    const { objects, hooks } = contentsOf(addon, charts);
    // With `uninstallHooks`, the cluster stores those hooks for the removal, so a change of them must change the digest.
    const removalHooks = uninstallEvents.map((event) => hooks[event]);
    const storedHooks = release?.uninstallHooks && [removalHooks, addon.timeoutSeconds];
    const settings = [namespace, wait, release?.name, release?.revision, storedHooks];
    // The first five fields are apiVersion, kind, namespace, name and digest. The sixth follows from the object's content, like the digest.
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
  /** The complete add-ons, if an older release (`storedFormat` up to 12) has kept their texts in Pulumi's state. Otherwise empty. */
  readonly inState: readonly Addon[];
}

const cache = new WeakMap<StackState, AppliedAddons>();

/** Reads the add-ons from the parameter `ADDONS` with which `apply-manifests` last succeeded, whichever release has written it. */
export function appliedAddons(state: StackState): AppliedAddons {
  const addons = cache.get(state) ?? addonsIn(state.applied("apply-manifests")?.ADDONS);
  cache.set(state, addons);
  return addons;
}

function addonsIn(parameter = "[]"): AppliedAddons {
  const stored = JSON.parse(parameter) as readonly (Addon | AddonSummary)[];
  // Older releases have stored whole add-ons, which are summarized here. Later releases store summaries.
  const inState = stored.filter((addon) => "manifest" in addon);
  const summaries = stored.filter((addon) => "digest" in addon);
  return { summaries: [...summaries, ...summariesOf({ addons: inState })], inState };
}
