// The lines of a plan about the hooks of charts.
import { hooksOf, type Addon } from "../../../config/sources/addons";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import { listed } from "../words";

/**
 * The hooks of new and of changed charts. The step goes by the release's record in the cluster, which is older than the state after a
 * restore, and newer after a run that has failed at a later add-on.
 */
export function hookActions({ state, wanted: { addons, charts } }: Situation): Action[] {
  const wanted = [charts?.network?.applied ?? [], addons].flat();
  if (wanted.every(({ release }) => release === undefined)) return [];
  const network = state.applied("addons")?.["CNI_CHART"] ?? "[]";
  const applied = [network, state.applied("apply-manifests")?.["ADDONS"] ?? "[]"].flatMap(
    (text) => JSON.parse(text) as Omit<Addon, "manifest"> | Addon[],
  );
  return wanted.flatMap((addon) => {
    const { release, namespace } = addon;
    if (release === undefined) return [];
    const before = applied.find(
      (one) => one.release?.name === release.name && one.namespace === namespace,
    );
    if (before?.release?.revision === release.revision) return [];
    const change = before === undefined ? "install" : "upgrade";
    const hooks = [...hooksOf(addon, `pre-${change}`), ...hooksOf(addon, `post-${change}`)];
    // The other hooks are mostly the accounts and roles of these.
    const running = hooks.filter(({ kind }) => kind === "Job" || kind === "Pod");
    const titles = (running.length > 0 ? running : hooks).map(
      ({ kind, name }) => `${kind}/${name}`,
    );
    const text = `run the ${change} hooks of the chart ${addon.name}: ${listed([...new Set(titles)], 3)}`;
    return hooks.length === 0 ? [] : [action("change", text, [])];
  });
}
