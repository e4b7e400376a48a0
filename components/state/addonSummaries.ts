// What the state has of the add-ons: enough for a plan, and none of their text (docs/develop/design.md#add-ons).
// The commands read it too, so this file must not load Pulumi's library.
import type { RenderedCharts } from "../../config/charts/renderCharts";
import {
  digestOf,
  knownContents,
  type AddonContents,
  type ListedObject,
} from "../../config/sources/addonContents";
import { uninstallEvents, type Addon, type Release } from "../../config/sources/addons";
import type { StackState } from "./state";

/** An add-on in the parameter `ADDONS` of the step `apply-manifests`. */
export interface AddonSummary extends Pick<Addon, "name" | "namespace" | "bootstrap"> {
  /** Add-ons with the same digest do the same to a cluster, whatever their names. Secret values could be guessed from it. */
  readonly digest: string;
  readonly objects: readonly ListedObject[];
  readonly release?: Omit<Release, "hooks"> & Pick<AddonContents, "hooks">;
}

/** The add-ons of a stack file. */
export interface WantedAddons {
  readonly addons: readonly Addon[];
  /** Default: none. */
  readonly charts?: RenderedCharts;
}

/** The objects of one of the add-ons. Each manifest is read once, and that of a chart only when it is rendered. */
export function contentsOf(addon: Addon, charts?: RenderedCharts): AddonContents {
  return charts?.addons.get(addon.name)?.contents ?? knownContents(addon);
}

/** The summaries of the add-ons of a stack file. */
export function summariesOf({ addons, charts }: WantedAddons): AddonSummary[] {
  return addons.map((addon) => {
    const { name, namespace, bootstrap, wait, release } = addon;
    const { objects, hooks } = contentsOf(addon, charts);
    // Uninstall hooks that are asked for go into the release's record.
    const removalHooks = uninstallEvents.map((event) => hooks[event]);
    const storedHooks = release?.uninstallHooks && [removalHooks, addon.timeoutSeconds];
    const content = [namespace, wait, release?.name, release?.revision, storedHooks];
    return {
      name,
      ...(namespace !== undefined && { namespace }),
      ...(bootstrap && { bootstrap }),
      digest: digestOf([content, objects.map((object) => object.slice(0, 5))]),
      objects,
      ...(release && { release: { ...release, hooks } }),
    };
  });
}

/** The add-ons of the last run in which the step has succeeded. */
export interface AppliedAddons {
  readonly summaries: readonly AddonSummary[];
  /** Up to format 12 the state has the add-ons' whole text, and the cluster has none of it. Empty for a later state. */
  readonly inState: readonly Addon[];
}

const cache = new WeakMap<StackState, AppliedAddons>();

/** Reads the add-ons of a state of any format. */
export function appliedAddons(state: StackState): AppliedAddons {
  const addons = cache.get(state) ?? addonsIn(state.applied("apply-manifests")?.ADDONS);
  cache.set(state, addons);
  return addons;
}

function addonsIn(parameter = "[]"): AppliedAddons {
  const stored = JSON.parse(parameter) as readonly (Addon | AddonSummary)[];
  const inState = stored.filter((addon) => "manifest" in addon);
  const summaries = stored.filter((addon) => "digest" in addon);
  return { summaries: [...summaries, ...summariesOf({ addons: inState })], inState };
}
