import { Dice } from "../../../tests/e2e/support/operator/dice";
import { definition } from "./definition";
import { controller, dashboard, hook, login } from "./templates";

/** A generated chart. */
export interface Chart {
  readonly name: string;
  /** The texts of its files, by their paths. Each template and each CRD is one object. */
  readonly files: ReadonlyMap<string, string>;
  /** The values that the stack file sets. */
  readonly values: Readonly<Record<string, string>>;
}

interface Shape {
  readonly name: string;
  /** The folder of its CRDs. */
  readonly folder: "crds" | "templates";
  /** The sizes of its large CRDs, in KB of YAML. */
  readonly large: readonly number[];
  /** The number of its other CRDs, which have 4 to 40 KB. */
  readonly small: number;
  readonly controllers: number;
  readonly dashboards?: number;
  readonly extra?: "secret" | "hook";
}

/** The entry of `chartSecrets` that the chart `monitoring` needs. */
export const secretName = "monitoring";

/** The proportions follow nine popular charts, from kube-prometheus-stack to Kyverno: 471 objects and 16 MB, 88 % of it CRDs. */
// prettier-ignore
const shapes: readonly Shape[] = [
  { name: "monitoring", folder: "crds", large: [1700, 800, 650, 500, 400], small: 5, controllers: 10, dashboards: 30, extra: "secret" },
  { name: "certificates", folder: "templates", large: [350, 350, 250], small: 3, controllers: 7 },
  { name: "addresses", folder: "templates", large: [], small: 9, controllers: 4 },
  { name: "ingress", folder: "crds", large: [200, 100], small: 23, controllers: 1, dashboards: 2 },
  { name: "volumes", folder: "templates", large: [], small: 22, controllers: 4 },
  { name: "delivery", folder: "templates", large: [1400, 400], small: 1, controllers: 8, dashboards: 2 },
  { name: "vaults", folder: "templates", large: [600, 600], small: 21, controllers: 5 },
  { name: "databases", folder: "templates", large: [600, 400], small: 8, controllers: 2, dashboards: 2 },
  { name: "policies", folder: "templates", large: [1400, 650, 300], small: 20, controllers: 9, dashboards: 2, extra: "hook" },
];

/**
 * Nine charts, which are the same in every call.
 *
 * @param set from 1. The charts of different sets share neither names nor texts, so a cluster can have several sets.
 */
export function nineCharts(set: number = 1): Chart[] {
  return shapes.map((shape) => chartOf(shape, set === 1 ? shape.name : `${shape.name}-${set}`));
}

function chartOf(shape: Shape, name: string): Chart {
  const dice = new Dice(name);
  const group = `${name}.bench.test`;
  const files = new Map([
    ["Chart.yaml", `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`],
    ["values.yaml", 'logLevel: info\npassword: ""\n'],
  ]);
  const add = (folder: string, text: string): void =>
    void files.set(`${folder}/object-${files.size}.yaml`, text);
  const small = Array.from({ length: shape.small }, () => dice.between(4, 40));
  for (const [i, kilobytes] of [...shape.large, ...small].entries())
    add(shape.folder, definition(dice, group, `Kind${i}`, kilobytes * 1000));
  for (let i = 0; i < shape.controllers; i++)
    for (const text of controller(dice, group, `controller-${i}`)) add("templates", text);
  for (let i = 0; i < (shape.dashboards ?? 0); i++)
    add("templates", dashboard(dice, `dashboard-${i}`));
  if (shape.extra !== undefined) add("templates", shape.extra === "hook" ? hook : login);
  const values: Chart["values"] =
    shape.extra === "secret" ? { password: `{{secret.${secretName}}}` } : {};
  return { name, files, values };
}
