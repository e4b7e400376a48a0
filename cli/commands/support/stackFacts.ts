// Builds the files about the stack for the archive that `kubeadm-ha support` collects. They leave out all that may contain credentials.
import { yamlDocument } from "../../../components/text/yaml";
import type { ChartSpec } from "../../../config/schema/chart";
import type { StackSettings } from "../../../config/settings/stackSettings";
import type { ClusterState } from "../../shared/project/state";
import { table } from "../../shared/terminal/table";

/** Formats the settings, with their defaults, as YAML. The user's files, manifests and chart values are replaced by their lengths. */
export function settingsText({ spec, lostHosts }: StackSettings): string {
  const sizes = Object.entries(spec.kubernetes.files).map(([name, text]) => [
    name,
    `${text.length} characters`,
  ]);
  const kubernetes = { ...spec.kubernetes, files: Object.fromEntries(sizes) as object };
  const addons = spec.addons.map((addon) => ({
    ...addon,
    manifest: addon.manifest && `${addon.manifest.length} characters`,
    chart: addon.chart && withoutValues(addon.chart),
  }));
  const { cni } = spec.network;
  const network = {
    ...spec.network,
    cni: cni.plugin === "chart" ? { ...cni, chart: withoutValues(cni.chart) } : cni,
  };
  const staticPods = spec.staticPods?.map((pod) => ({
    ...pod,
    manifest: `${pod.manifest.length} characters`,
    files: pod.files.map((file) => ({ ...file, text: `${file.text.length} characters` })),
  }));
  const gone = lostHosts.map(({ host }) => host.name);
  // The round trip through JSON drops each `undefined`, which YAML cannot express.
  return yamlDocument(
    JSON.parse(JSON.stringify({ ...spec, kubernetes, network, staticPods, addons, gone })),
  );
}

function withoutValues(chart: ChartSpec): object {
  return { ...chart, values: chart.values && `${JSON.stringify(chart.values).length} characters` };
}

/** A run as `pulumi stack history --json` prints it. */
interface Run {
  readonly kind?: string;
  readonly result?: string;
  readonly startTime?: string;
  readonly endTime?: string;
  readonly resourceChanges?: Readonly<Record<string, number>>;
}

/** Formats Pulumi's last runs, without their configuration, messages and authors. */
export function runsText(history: string): string {
  const rows = (JSON.parse(history) as readonly Run[]).map((run) => [
    ...[run.startTime, run.endTime, run.kind, run.result].map((text) => text ?? "-"),
    Object.entries(run.resourceChanges ?? {})
      .map(([change, count]) => `${count} ${change}`)
      .join(", "),
  ]);
  return table([["BEGIN", "END", "KIND", "RESULT", "RESOURCES"], ...rows]);
}

/** Lists the resources in Pulumi's state, which show how far a run has come. Their inputs and outputs are left out. */
export function resourcesText({ resources }: ClusterState): string {
  return table([
    ["NAME", "TYPE"],
    ...resources.map(({ name, type }) => [name, type.replace(/.*:/, "")]),
  ]);
}
