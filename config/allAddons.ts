// The settings `localStorage` and `ingress` become add-ons, which are planned, applied, compared and pruned like those of the user.
import { shutOutBalancersOf } from "./addons/goneBalancers";
import { ingressObjects } from "./addons/ingress";
import { localStorageObjects } from "./addons/localStorage";
import { nginxClass } from "./addons/traefikNginx";
import type { RenderedCharts } from "./charts/renderCharts";
import { ingressAddon, storageAddon } from "./constants/builtInAddons";
import type { HostEntry } from "./facts/topology";
import type { Spec } from "./schema/spec";
import { cachedContents, type AddonContents } from "./sources/addonContents";
import { addonsOf, type Addon } from "./sources/addons";

/**
 * Returns all add-ons in the order in which they are applied:
 * 1. the local storage, because the user's add-ons may need volumes;
 * 2. the user's add-ons;
 * 3. the ingress controller Traefik, because it may need CRDs and Secrets from the user's add-ons.
 *
 * @param charts the manifests that Helm has rendered for those of the user's add-ons that are charts.
 * @param rendering which of a chart's two manifests to take: `applied` has the real secrets, and `shown` has dummy values, for previews.
 * @param lostHosts the hosts with `gone: true`, which `spec` lacks.
 */
export function allAddonsOf(
  spec: Spec,
  charts: RenderedCharts | undefined,
  rendering: "applied" | "shown",
  lostHosts: readonly HostEntry[] = [],
): Addon[] {
  const { localStorage, ingress, network } = spec;
  const addons = [...addonsOf(spec, (name) => charts?.addons.get(name)?.[rendering])];
  const builtInAddon = (name: string, objects: readonly object[]): Addon => ({
    name,
    manifest: objects.map((object) => `---\n${JSON.stringify(object)}\n`).join(""),
    // A run waits for the add-on's pods, except without a pod network, where no pod starts.
    ...(network.cni.plugin !== "none" && { wait: true }),
  });
  if (ingress?.enabled) {
    // Traefik's objects depend on whether the user's add-ons bring the Gateway API's CRDs, or ingress-nginx's IngressClass.
    const contentsOf = (addon: Addon): AddonContents =>
      charts?.addons.get(addon.name)?.contents ?? cachedContents(addon);
    const hasGateways = (addon: Addon): boolean =>
      contentsOf(addon).apis.includes("gateway.networking.k8s.io/v1/Gateway");
    const hasNginxClass = (addon: Addon): boolean =>
      contentsOf(addon).objects.some(
        ([, kind, , name]) => kind === "IngressClass" && name === nginxClass,
      );
    const settings = {
      ...ingress,
      gatewayApi: ingress.gatewayApi ?? addons.some(hasGateways),
      shutOutBalancers: shutOutBalancersOf(spec, lostHosts),
    };
    const isNginxClassTaken = ingress.nginxClass !== undefined && addons.some(hasNginxClass);
    addons.push(builtInAddon(ingressAddon, ingressObjects(spec, settings, isNginxClassTaken)));
  }
  if (localStorage?.enabled)
    addons.unshift(builtInAddon(storageAddon, localStorageObjects(spec, localStorage.directory)));
  return addons;
}
