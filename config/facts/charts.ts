import type { ChartSpec } from "../schema/chart";
import type { Spec } from "../schema/spec";

/** A chart of the stack file, with what its entry says about it. */
export interface ChartEntry {
  /** The chart's path in the stack file, such as `addons[1].chart`. */
  readonly path: string;
  /** The name of the chart's add-on; `undefined` for the pod network. */
  readonly addon: string | undefined;
  readonly release: string;
  readonly namespace: string;
  readonly chart: ChartSpec;
}

/** The charts of a stack file, in the order in which they are applied. */
export function chartsOf({ network, addons = [] }: Partial<Spec>): ChartEntry[] {
  const cni = network?.cni.plugin === "chart" ? [network.cni] : [];
  return [
    ...cni.map(({ chart, namespace }) => ({
      path: "network.cni.chart",
      addon: undefined,
      namespace,
      chart,
      release: chart.release ?? "pod-network",
    })),
    ...addons.flatMap(({ name, namespace = "default", chart }, index) => {
      if (chart === undefined) return [];
      const path = `addons[${index}].chart`;
      return { path, addon: name, release: chart.release ?? name, namespace, chart };
    }),
  ];
}
